/* The list on the page People: /-/people?q=WORDS&page=2. A guest sees only the people of their
 * rooms. rooms.c has the page.
 */
#pragma once
#include "pages/paging.h"
#include "pages/people/person.h"

enum { PEOPLE_ROWS_MAX = 100 };

struct people_list { /* a part of the page's model */
    struct sender_id ids[PEOPLE_ROWS_MAX];
    size_t count;
    bool has_more;
};

struct people_view { /* the fields of people.heex */
    struct person_card *rows;
    size_t rows_count;
};

/* Chooses the people of the route's page, sorted by name. */
void people_choose(struct people_list *people, const struct live *live);
/* Leaves out those who have since been deactivated, or hidden from the reader. */
void people_fill(struct people_view *view, const struct people_list *people,
                 const struct live *live, struct arena *arena);
