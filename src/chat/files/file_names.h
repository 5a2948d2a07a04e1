/* The names of a message's files as text: for search, and for a message without text. Pure. */
#pragma once
#include "chat/files/files.h"

enum { FILE_NAMES_MAX = FILES_MAX * (FILE_NAME_MAX + 1), FILE_SUMMARY_MAX = FILE_NAME_MAX + 128 };

/* Appends the names, each on a line of its own. */
void file_names_add(struct buf *out, struct slice list);
/* Finds the first file's name, and returns the number of the other files. */
uint8_t file_names_first(struct slice *name, struct slice list);
void file_names_add_first(struct buf *out, struct slice name, uint8_t more, uint8_t language);
/* Appends "photo.jpg" or "photo.jpg and 2 more", or nothing if the list is empty. */
void file_names_add_summary(struct buf *out, struct slice list, uint8_t language);
