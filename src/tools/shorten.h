/* Removes comments and needless white space from our own scripts and stylesheets. Names stay, so
 * errors in a browser's console can still be read. plain_pages.mjs and choosers.mjs in tests/e2e
 * check that the results mean the same.
 *
 * Both functions work in place on a text that ends with a NUL, and return its new length.
 */
#pragma once
#include <stddef.h>

size_t shorten_script(char *script);
size_t shorten_style(char *style);
