/* Prints a table for people: columns as wide as their longest cell, two spaces apart.
 *
 * Cells are copied. Characters that could control a terminal are printed as '?'. One thread.
 */
#pragma once
#include "base/buf.h"

enum { TABLE_COLUMNS_MAX = 16, TABLE_CELL_MAX = 256 };

struct table_column {
    const char *title;
    int width_min;
    bool is_right; /* for numbers */
};

struct table {
    const struct table_column *columns;
    size_t columns_count, rows_count;
    char *(*cells)[TABLE_COLUMNS_MAX];
};

void table_init(struct table *table, const struct table_column *columns, size_t columns_count);
void table_close(struct table *table);
/* Adds a row of "-". */
void table_row(struct table *table);
/* Sets a cell of the last row. An empty text leaves "-". */
void table_set(struct table *table, size_t column, struct slice text);
struct json;
/* The same with a JSON number. Anything but a whole number leaves "-". */
void table_set_number(struct table *table, size_t column, const struct json *value);
void table_print(const struct table *table, struct buf *out);

/* "41s", "11m", "3h 5m", "6d 4h" */
void table_add_age(struct buf *out, uint64_t seconds);
/* "212 MB" */
void table_add_bytes(struct buf *out, uint64_t bytes);
