/* Blocks, the holes in them, and the expressions that fill the holes. */
#include <ctype.h>

#include "tools/heexc.h"

const char *const scope_names[SCOPE_NONE] = {"RENDER_ITEM", "RENDER_PRIVATE", "RENDER_SHARED"};

struct block *block(void)
{
    return &c.blocks[c.blocks_count - 1];
}

struct element *element(void)
{
    return c.elements_count == 0 ? NULL : &c.elements[c.elements_count - 1];
}

static void finish_static(void)
{
    if (c.pieces_count == PIECES_MAX) fail(c.source->place, "too many holes");
    c.pieces[c.pieces_count].fragment = block()->fragment;
    c.pieces[c.pieces_count].start = c.piece_start;
    c.pieces[c.pieces_count++].len = c.text_len - c.piece_start;
    c.piece_start = c.text_len;
}

void begin_hole(void)
{
    finish_static();
    block()->holes++;
}

struct block *push_block(enum block_kind kind, enum scope scope, struct place place)
{
    if (c.blocks_count == BLOCKS_MAX)
        fail(place, "blocks are nested more than %d levels deep", BLOCKS_MAX);
    if (c.fragments_count == FRAGMENTS_MAX) fail(place, "too many blocks");
    struct block *outer = c.blocks_count == 0 ? NULL : block();
    struct block *inner = &c.blocks[c.blocks_count++];
    bool is_loop = kind == BLOCK_LIST || kind == BLOCK_STREAM;
    *inner = (struct block){.kind = kind,
                            .scope = scope,
                            .in_loop = is_loop || (outer != NULL && outer->in_loop),
                            .fragment = c.fragments_count++};
    return inner;
}

void pop_block(void)
{
    finish_static();
    struct block *done = block();
    c.fragments[done->fragment].holes = done->holes;
    c.blocks_count--;
    if (done->kind == BLOCK_IF || done->kind == BLOCK_PART) {
        add_code("    render_close(r);\n    }\n");
        c.fragments[done->fragment].code_end = c.code_len;
    } else if (done->kind == BLOCK_LIST) {
        add_code("    }\n    render_list_end(r);\n    }\n");
    } else if (done->kind == BLOCK_STREAM) {
        unsigned loop = c.loops - 1;
        add_code("    }\n    if (render_inserts(r))\n");
        add_line(done->expression.line);
        add_code("        for (size_t i%u = 0; i%u < %s_count; i%u++) render_insert(r, %s);\n\1",
                 loop, loop, done->list, loop, done->id_c);
        add_code("    render_stream_end(r);\n    }\n");
    }
    if (done->kind == BLOCK_LIST || done->kind == BLOCK_STREAM) c.loops--;
}

const struct block *find_item(struct slice name)
{
    for (unsigned i = c.blocks_count; i > 0; i--) {
        const struct block *loop = &c.blocks[i - 1];
        if (loop->item.len > 0 && slice_equal(loop->item, name)) return loop;
    }
    return NULL;
}

struct expression read_expression(struct slice text, struct place place)
{
    struct expression made = {.line = place.line};
    struct slice whole = text;
    if (text.len > 0 && text.at[0] == '!') {
        made.negated = true;
        text = slice_skip(text, 1);
    }
    bool is_field = text.len > 0 && text.at[0] == '@';
    if (is_field) text = slice_skip(text, 1);
    for (size_t i = 0; i < text.len; i++) {
        bool starts = i == 0 || text.at[i - 1] == '.';
        bool good = starts ? isalpha((unsigned char)text.at[i]) || text.at[i] == '_'
                           : is_name(text.at[i]) || text.at[i] == '.';
        if (!good) text.len = 0; /* reported below */
    }
    if (text.len == 0 || text.at[text.len - 1] == '.')
        fail(place, "{%.*s}: not @field, @shared.field or a loop's item", (int)whole.len, whole.at);

    struct slice tail = text;
    struct slice first = slice_cut(&tail, '.');
    if (is_field && slice_is(first, "shared")) {
        if (tail.len == 0) fail(place, "{@shared}: name a field, as in {@shared.field}");
        made.scope = SCOPE_SHARED;
        put(made.c, place, "shared->%.*s", (int)tail.len, tail.at);
    } else if (is_field) {
        made.scope = SCOPE_PRIVATE;
        put(made.c, place, "page->%.*s", (int)text.len, text.at);
    } else {
        const struct block *loop = find_item(first);
        if (loop == NULL) fail(place, "no loop has an item named %.*s", (int)first.len, first.at);
        made.scope = SCOPE_ITEM;
        put(made.c, place, "%s%s%.*s", loop->item_c, tail.len > 0 ? "." : "", (int)tail.len,
            tail.at);
    }
    return made;
}

void check_scope(const struct expression *expression, struct place place)
{
    if (expression->scope == SCOPE_ITEM) return;
    c.uses[expression->scope] = true;
    for (unsigned i = 0; i < c.blocks_count; i++)
        if (c.blocks[i].kind == BLOCK_STREAM)
            fail(place, "a stream can only show values of its item, because it is sent once");
    if (block()->scope == SCOPE_PRIVATE && expression->scope == SCOPE_SHARED)
        fail(place, "a shared value inside a private block");
    if (block()->scope == SCOPE_SHARED && expression->scope == SCOPE_PRIVATE)
        fail(place, "a private value inside a shared block");
}

void add_hole(const struct expression *expression)
{
    enum scope scope = block()->in_loop ? SCOPE_ITEM : expression->scope;
    begin_hole();
    unsigned slot = scope == SCOPE_ITEM ? 0 : c.slots[scope]++;
    add_code("    if (render_hole(r, %s, %u)", scope_names[scope], slot);
}

void add_value(struct slice inside, struct place place, struct slice attribute)
{
    struct expression value = read_expression(inside, place);
    if (value.negated) fail(place, "! is only allowed in :if");
    check_scope(&value, place);
    add_hole(&value);
    add_code(")\n");
    add_line(value.line);
    if (attribute.len > 0)
        add_code("        render_attribute(r, \"%.*s\", %s);\n\1", (int)attribute.len, attribute.at,
                 value.c);
    else
        add_code("        render_value(r, %s);\n\1", value.c);
}
