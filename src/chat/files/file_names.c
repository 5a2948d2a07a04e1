#include "chat/files/file_names.h"

#include "base/words.h"

void file_names_add(struct buf *out, struct slice list)
{
    struct file_info file;
    while (file_list_next(&list, &file)) {
        if (file.is_preview) continue;
        if (out->len > 0) buf_add_char(out, '\n');
        buf_add(out, file.name);
    }
}

uint8_t file_names_first(struct slice *name, struct slice list)
{
    struct file_info file;
    uint8_t more = 0;
    *name = file_list_next(&list, &file) ? file.name : slice_of("");
    while (file_list_next(&list, &file))
        if (!file.is_preview) more++;
    return more;
}

void file_names_add_first(struct buf *out, struct slice name, uint8_t more, uint8_t language)
{
    /* Translators: the name of a file, and the number of other files. */
    const char *sentence = trn(language, "%s and %s more", "%s and %s more", more);
    words_text(out, more == 0 ? "%s" : sentence, WORD_TEXT(name), WORD_NUMBER(more));
}

void file_names_add_summary(struct buf *out, struct slice list, uint8_t language)
{
    struct slice name;
    uint8_t more = file_names_first(&name, list);
    file_names_add_first(out, name, more, language);
}
