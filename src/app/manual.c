/* livetea_manual DIR: writes the manual pages and completions into DIR. Part of the build. */
#include "app/manual.h"

#include <errno.h>
#include <string.h>

static bool write_file(const char *dir, const char *name, void (*print)(FILE *out))
{
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *out = fopen(path, "we");
    bool is_written = false;
    if (out != NULL) {
        print(out);
        is_written = !ferror(out);
        is_written = fclose(out) == 0 && is_written;
    }
    if (!is_written) fprintf(stderr, "livetea_manual: %s: %s\n", path, strerror(errno));
    return is_written;
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fprintf(stderr, "usage: livetea_manual DIR\n");
        return CLI_USAGE;
    }
    bool all = write_file(argv[1], "livetea.1", manual_commands_page) &&
               write_file(argv[1], "livetea.conf.5", manual_settings_page) &&
               write_file(argv[1], "livetea", manual_bash) &&
               write_file(argv[1], "_livetea", manual_zsh) &&
               write_file(argv[1], "livetea.fish", manual_fish);
    return all ? CLI_DONE : CLI_REJECTED;
}
