/* Writes Caddy's site from deploy/setup.caddy.in, for the cluster's current members. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/json.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "cli/diagnosis.h"
#include "config/settings.h"
#include "setup/addresses.h"
#include "setup/certificates.h"
#include "setup/setup.h"

#define CADDYFILE   "/etc/caddy/Caddyfile"
#define SITE_FOLDER "/etc/caddy/livetea"
#define SITE_FILE   SITE_FOLDER "/site.caddy"
/* With a pattern, Caddy still starts after the folder is deleted. */
#define IMPORT_LINE "import " SITE_FOLDER "/*.caddy"

/* ---- members ---- */

/* The name and the address go into files that root reads, so both are checked again. */
static bool read_member(struct peer *peer, const struct json *member)
{
    struct slice address = json_text(member, "address");
    return setting_address_problem(address) == NULL &&
           peer_make(peer, json_text(member, "name"), address);
}

/* A node that replays the log may list its own predecessor beside itself. A list with a name or an
 * address twice would keep the node from starting. */
static bool is_listed(const struct setup *setup, const struct peer *peer)
{
    for (size_t i = 0; i < setup->members_count; i++) {
        const struct peer *other = &setup->members[i];
        if (!strcmp(other->name, peer->name) || !strcmp(other->address, peer->address)) return true;
    }
    return false;
}

static void read_names(struct setup *setup, const struct json *members)
{
    LOCAL_BUF(names, sizeof setup->names);
    for (size_t i = 0; i < json_count(members) && i < MEMBERS_MAX; i++) {
        struct slice name = json_text(json_at(members, i), "http");
        if (slice_take(&name, "https://") && setup_is_name(name) &&
            !slice_has_word(buf_slice(&names), name))
            buf_printf(&names, " %.*s", (int)name.len, name.at);
    }
    text_copy(setup->names, sizeof setup->names, buf_slice(&names));
}

void caddy_read_former(struct setup *setup)
{
    LOCAL_BUF(text, SETUP_FILE_MAX);
    (void)file_load(SETUP_FORMER_FILE, &text, NULL);
    struct slice lines = buf_slice(&text), rest = slice_cut(&lines, '\n');
    struct slice name = slice_cut(&rest, ' ');
    bool is_usable = setup_is_name(name) && !slice_is(name, setup_name(setup));
    text_copy(setup->former, sizeof setup->former, is_usable ? name : slice_of(""));
    setup->former_redirects = slice_is(rest, "redirects");
}

bool caddy_read_members(struct setup *setup)
{
    struct errmsg errmsg;
    LOCAL_RESPONSE(response);
    const struct json *status = diagnosis_fetch_status(&setup->admin.client, &response, &errmsg);
    const struct json *members = json_get(status, "members");
    uint64_t voters = cli_number(json_get(status, "cluster"), "voters");
    setup->members_count = 0;
    for (size_t i = 0; voters > 0 && i < json_count(members) && i < MEMBERS_MAX; i++) {
        struct peer peer;
        if (read_member(&peer, json_at(members, i)) && !is_listed(setup, &peer))
            setup->members[setup->members_count++] = peer;
    }
    read_names(setup, members);
    caddy_read_former(setup);
    qsort(setup->members, setup->members_count, sizeof *setup->members, peer_compare);
    return setup->members_count > 0;
}

void caddy_site_tag(char out[SITE_TAG_SIZE], const struct setup *setup)
{
    uint8_t cluster[SHA256_SIZE], members[SHA256_SIZE];
    struct slice parts[1 + MEMBERS_MAX] = {slice_of("site tag")};
    for (size_t i = 0; i < setup->members_count; i++)
        parts[1 + i] = slice_from(setup->members[i].address);
    crypto_hmac(cluster, secret_slice(&setup->secret, 0), parts, 1);
    crypto_hmac(members, secret_slice(&setup->secret, 0), parts, 1 + setup->members_count);
    LOCAL_BUF(text, SITE_TAG_SIZE);
    buf_add_hex(&text, cluster, SITE_TAG_CLUSTER_LEN / 2);
    buf_add_hex(&text, members, 4);
    snprintf(out, SITE_TAG_SIZE, "%.*s", (int)text.len, text.at);
}

/* ---- the site ---- */

/* Lists the machines after this one, in a ring that ends here. */
static void add_ring(struct buf *out, const struct setup *setup, int port)
{
    size_t next = 0;
    while (next < setup->members_count &&
           strcmp(setup->members[next].name, setup->config.node.name) <= 0)
        next++;
    for (size_t i = 0; i < setup->members_count; i++) {
        const struct peer *member = &setup->members[(next + i) % setup->members_count];
        struct slice host = address_host(member->address);
        if (strcmp(member->name, setup->config.node.name) != 0)
            buf_printf(out, "%.*s:%d ", (int)host.len, host.at, port);
    }
    buf_printf(out, "127.0.0.1:%d", port);
}

/* While the name changes, every machine passes on the challenges for all its members' names. */
static void add_other_names(struct buf *out, const struct setup *setup)
{
    if (setup->former[0] != '\0') buf_printf(out, " http://%s", setup->former);
    for (struct slice rest = slice_from(setup->names); rest.len > 0;) {
        struct slice name = slice_cut(&rest, ' ');
        if (name.len > 0 && !slice_is(name, setup_name(setup)) && !slice_is(name, setup->former))
            buf_printf(out, " http://%.*s", (int)name.len, name.at);
    }
}

static void add_former(struct buf *out, const struct setup *setup, struct slice name)
{
    bool has_one = setup->former[0] != '\0', serves = has_one && !setup->former_redirects;
    if (slice_is(name, "OTHER_NAMES")) add_other_names(out, setup);
    if (slice_is(name, "FORMER")) buf_add(out, slice_from(setup->former));
    if (slice_is(name, "FORMER_SERVED") && serves) buf_printf(out, " %s", setup->former);
    if (slice_is(name, "FORMER_SITE"))
        buf_add(out, slice_from(has_one && !serves ? "redirect" : "no_redirect"));
    if (!slice_is(name, "FORMER_PATTERN")) return;
    for (const char *c = serves ? setup->former : setup_name(setup); *c != '\0'; c++)
        buf_add(out, *c == '.' ? slice_of("[.]") : slice_make(c, 1));
}

static void add_variable(struct buf *out, const struct setup *setup, struct slice name)
{
    const struct config *config = &setup->config;
    char tag[SITE_TAG_SIZE];
    caddy_site_tag(tag, setup);
    add_former(out, setup, name);
    if (slice_is(name, "NAME")) buf_add(out, slice_from(setup_name(setup)));
    if (slice_is(name, "SELF")) buf_add(out, slice_from(config->node.name));
    if (slice_is(name, "NODE")) buf_add(out, slice_from(config->http.listen));
    if (slice_is(name, "TRUSTED")) buf_add(out, slice_from(config->http.trusted_proxies));
    if (slice_is(name, "USER_HEADER"))
        buf_add(out, slice_from(config->http.user_header[0] == '\0' ? "X-Remote-User"
                                                                    : config->http.user_header));
    if (slice_is(name, "TAG")) buf_add(out, slice_from(tag));
    if (slice_is(name, "RING_80")) add_ring(out, setup, 80);
    if (slice_is(name, "RING_443")) add_ring(out, setup, 443);
    if (slice_is(name, "WRITE_WAIT"))
        buf_add(out, slice_from(setup->members_count > 1 ? "0s" : "10s"));
    if (slice_is(name, "ACME_URL")) buf_add(out, slice_from(config->caddy.acme_url));
    if (slice_is(name, "NAMES"))
        buf_add(out, slice_from(config->caddy.machine_names ? "machines" : "one"));
    if (slice_is(name, "CERTIFICATE"))
        buf_add(out, slice_from(config->caddy.certificate_file[0] == '\0' ? "acme" : "own"));
}

static void add_site(struct buf *out, const struct setup *setup)
{
    for (struct slice rest = setup_built_in("setup.caddy.in"); rest.len > 0;) {
        buf_add(out, slice_cut(&rest, '%'));
        add_variable(out, setup, slice_cut(&rest, '%'));
    }
}

static bool put_certificates(struct setup *setup)
{
    const struct config *config = &setup->config;
    struct errmsg errmsg = {{0}};
    LOCAL_BUF(certificate, SETUP_FILE_MAX);
    LOCAL_BUF(key, SETUP_FILE_MAX);
    certificates_add_internal(&certificate, &key, secret_slice(&setup->secret, 0));
    bool is_done =
        setup_put(setup, SITE_FOLDER "/internal.pem", buf_slice(&certificate), READ_BY_CADDY) &&
        setup_put(setup, SITE_FOLDER "/internal.key", buf_slice(&key), READ_BY_CADDY);
    buf_reset(&certificate);
    buf_reset(&key);
    if (is_done && config->caddy.certificate_file[0] != '\0') {
        /* While the operator replaces the two files, Caddy keeps the old pair. */
        if (caddy_load_own(setup, &certificate, &key, &errmsg)) {
            is_done =
                setup_put(setup, SITE_FOLDER "/own.pem", buf_slice(&certificate), READ_BY_CADDY) &&
                setup_put(setup, SITE_FOLDER "/own.key", buf_slice(&key), READ_BY_CADDY);
        } else {
            setup->own_problem = errmsg;
        }
    }
    return is_done;
}

bool caddy_load_own(const struct setup *setup, struct buf *certificate, struct buf *key,
                    struct errmsg *errmsg)
{
    const char *file = setup->config.caddy.certificate_file;
    if (saved_text_load(certificate, file, NULL, errmsg) != 0 ||
        saved_text_load(key, setup->config.caddy.key_file, NULL, errmsg) != 0)
        return false;
    char machine[MACHINE_HOST_SIZE];
    const char *name = setup_name(setup);
    const char *problem = certificates_problem(buf_slice(certificate), buf_slice(key), name);
    if (problem == NULL && setup->config.caddy.machine_names) {
        name = setup_machine_name(machine, setup);
        problem = certificates_problem(buf_slice(certificate), buf_slice(key), name);
    }
    if (problem != NULL) errmsg_set(errmsg, "%s does not suit %s: %s", file, name, problem);
    return problem == NULL;
}

/* Caddy would ask an authority for a name that the operator's certificate lacks. */
static bool may_keep_former(const struct setup *setup)
{
    LOCAL_BUF(certificate, SETUP_FILE_MAX);
    LOCAL_BUF(key, SETUP_FILE_MAX);
    return setup->config.caddy.certificate_file[0] == '\0' ||
           (file_load(SITE_FOLDER "/own.pem", &certificate, NULL) == 0 &&
            file_load(SITE_FOLDER "/own.key", &key, NULL) == 0 &&
            certificates_problem(buf_slice(&certificate), buf_slice(&key), setup->former) == NULL);
}

/* ---- the operator's Caddyfile ---- */

static bool has_line(struct slice text, const char *start)
{
    while (text.len > 0)
        if (slice_starts(slice_trim(slice_cut(&text, '\n')), slice_from(start))) return true;
    return false;
}

static bool add_import(struct setup *setup)
{
    setup->changes++;
    if (!setup_step(setup, "add the line '" IMPORT_LINE "' to " CADDYFILE)) return true;
    int fd = open(CADDYFILE, O_WRONLY | O_APPEND | O_CLOEXEC);
    bool is_added =
        fd >= 0 && file_write(fd, slice_of("\n" IMPORT_LINE "\n")) == 0 && fsync(fd) == 0;
    if (!is_added) setup_fail(setup, CADDYFILE ": %s.", strerror(errno));
    if (fd >= 0) close(fd);
    return is_added;
}

static bool is_accepted(const struct setup *setup)
{
    LOCAL_BUF(output, SETUP_FILE_MAX);
    bool is_valid = setup_run("caddy adapt --config " CADDYFILE, &output) == 0;
    struct slice rest = buf_slice(&output), last = slice_of("");
    while (rest.len > 0)
        last = slice_cut(&rest, '\n');
    if (!is_valid) {
        setup_fail(setup,
                   "Caddy rejects " CADDYFILE " together with Live Tea's site. "
                   "Each site there needs braces, and none may be for %s. Caddy says: %.*s",
                   setup_name(setup), (int)last.len, last.at);
    }
    return is_valid;
}

/* ---- all or nothing ---- */

static const char *const site_files[] = {SITE_FILE, SITE_FOLDER "/internal.pem",
                                         SITE_FOLDER "/internal.key", SITE_FOLDER "/own.pem",
                                         SITE_FOLDER "/own.key"};
enum { SITE_FILES = sizeof site_files / sizeof *site_files };

struct before {
    struct buf caddyfile, files[SITE_FILES]; /* empty: it did not exist */
    bool lacks_import;
};

static void put_back(struct setup *setup, const struct before *before)
{
    setup_note(setup, "Putting Caddy's files back as they were.");
    if (before->lacks_import) (void)!truncate(CADDYFILE, (off_t)before->caddyfile.len);
    for (size_t i = 0; i < SITE_FILES; i++) {
        if (before->files[i].len == 0)
            (void)unlink(site_files[i]);
        else
            (void)setup_put(setup, site_files[i], buf_slice(&before->files[i]), READ_BY_CADDY);
    }
}

static bool write_and_reload(struct setup *setup, const struct before *before, enum caddy_mode mode)
{
    bool is_first = mode != CADDY_FOLLOW;
    if (!setup->is_dry_run && mkdir(SITE_FOLDER, 0755) == 0) (void)chmod(SITE_FOLDER, 0755);
    LOCAL_BUF(site, SETUP_FILE_MAX);
    setup->changes = 0;
    if (!put_certificates(setup)) return false;
    if (setup->former[0] != '\0' && !may_keep_former(setup)) setup->former[0] = '\0';
    if (!setup->is_dry_run) add_site(&site, setup);
    bool is_written = setup_put(setup, SITE_FILE, buf_slice(&site), READ_BY_CADDY) &&
                      (!before->lacks_import || add_import(setup));
    if (!is_written) return false;
    if (setup->changes == 0 && mode != CADDY_RETRY) return true;
    const char *reload = is_first ? "reload-or-restart caddy" : "try-reload-or-restart caddy";
    /* A reload needs Caddy's administration port. */
    if (has_line(buf_slice(&before->caddyfile), "admin off"))
        reload = is_first ? "restart caddy" : "try-restart caddy";
    return (setup->is_dry_run || is_accepted(setup)) && setup_systemctl(setup, reload);
}

/* A file that Caddy rejects would stop the operator's other sites at its next start. */
bool caddy_apply(struct setup *setup, enum caddy_mode mode)
{
    struct before before;
    buf_init(&before.caddyfile, SETUP_FILE_MAX);
    before.lacks_import = file_load(CADDYFILE, &before.caddyfile, NULL) == 0 &&
                          mode != CADDY_FOLLOW &&
                          !has_line(buf_slice(&before.caddyfile), IMPORT_LINE);
    for (size_t i = 0; i < SITE_FILES; i++) {
        buf_init(&before.files[i], SETUP_FILE_MAX);
        (void)file_load(site_files[i], &before.files[i], NULL);
    }
    bool is_done = write_and_reload(setup, &before, mode);
    if (!is_done && !setup->is_dry_run && setup->changes > 0) put_back(setup, &before);
    for (size_t i = 0; i < SITE_FILES; i++)
        buf_close(&before.files[i]);
    buf_close(&before.caddyfile);
    return is_done;
}
