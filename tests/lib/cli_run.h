/* Runs a command of the program in this process, as `livetea WORDS` with LIVETEA_NODE set to a fake
 * node that gives prepared answers. Kari is the user, and there are two secrets.
 *
 *   expect(ANSWERS(OK("{...}")), WORDS("status"), 0, "what it prints", NULL, "GET /status");
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cli/cli.h"
#include "fake_node.h"

struct run {
    struct cli cli;
    struct fake_node node;
    char *out, *err;
    size_t out_len, err_len;
    int code;
};

#define WORDS(...)                   \
    (const char *const[])            \
    {                                \
        "livetea", __VA_ARGS__, NULL \
    }
#define ANSWERS(...)      \
    (const char *const[]) \
    {                     \
        __VA_ARGS__, NULL \
    }
#define NOTHING           \
    (const char *const[]) \
    {                     \
        NULL              \
    }
#define OK(body) "HTTP/1.1 200 OK\r\n\r\n" body

/* Runs it until the node has given all answers. */
void run(struct run *run, const char *const *responses, const char *const *words);
void run_with(struct run *run, const struct fake_answer *responses, size_t answers_count,
              const char *const *words);
void run_close(struct run *run);

void assert_has(const char *text, const char *words);
/* `out` is the whole output. `err` and `heard` are parts of the messages and of the requests. Each
 * may be NULL. */
void expect(const char *const *responses, const char *const *words, int code, const char *out,
            const char *err, const char *heard);
/* Finds the next signature in the requests that a node heard, and moves `heard` there. Fails unless
 * it is for this request, made with this line of the secret. */
void assert_signed(const char **heard, uint8_t line, const char *method, const char *target,
                   const char *body, const char *nonce);
