/* The file in the data directory that says whose account each imported one is. `import slack`
 * writes it, and `accounts invite --imported` reads it.
 *
 * After a heading, a line has an account's id in hex, the full name, Slack's id and the email
 * address, with tabs between them. The node removes the lines of erased accounts.
 */
#pragma once

#define OWNERS_FILE_NAME "slack-owners.tsv"

enum { OWNERS_FILE_MAX = 64 * 1024 * 1024 }; /* bytes */
