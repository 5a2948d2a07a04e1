/* Files in a data directory that a person or a faulty disk has changed. Byte 0:
 *
 *   'V' 'v'   VERSION. 'v' adds its checksum
 *   'B' 'R'   BOOT and REJOIN, without their checksums
 *   'U'       RESCUE, without its checksum
 *   'E'       MEMBERS, without its checksum
 *   't'       the file `clock`
 *   's' 'S'   a segment of raft's log. 'S' corrects its checksums, because random inputs would
 *             never have valid ones
 *   'd' 'D'   raft's directory: files with name, newline, length u16, bytes. 'D' corrects checksums
 *   'p' 'P'   the checkpoint of the projections. 'P' corrects its version and checksum
 *   'm' 'M'   history/log-mark. 'M' corrects its checksum
 *   'c'       the result of a service's checks
 *
 * Reading must change nothing, give the same result twice, and report an error in one line of text.
 */
#include <ctype.h>

#include "base/checksum.h"
#include "base/file.h"
#include "base/little_endian.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "cluster/health/checks.h"
#include "cluster/raft/log_check.h"
#include "cluster/recovery/boot_file.h"
#include "cluster/recovery/peer_progress.h"
#include "cluster/recovery/rescue_file.h"
#include "folder.h"
#include "projections/checkpoint.h"
#include "store/data_dir.h"
#include "store/event_store.h"
#include "store/trusted_date.h"

enum { RAFT_FILES_MAX = 16, NAME_LEN_MAX = 64, PREAMBLE = 8, ENTRY_HEAD = 16, MANIFEST_SUM = 4 };
enum { CHECK_LINE_MAX = 32 };

static void check_words(const struct errmsg *errmsg)
{
    struct slice words = slice_from(errmsg->text);
    FUZZ_HOLDS(words.len > 0 && text_valid(words) && !text_has_controls(words));
}

/* ---- VERSION ---- */

static void read_version(struct slice text)
{
    struct data_dir dir, again;
    struct errmsg errmsg = {""};
    char path[FOLDER_PATH_MAX], version[FOLDER_PATH_MAX];
    folder_path(path, "data");
    (void)mkdir(path, 0700);
    folder_path(version, "data/VERSION");
    folder_write(version, text);
    if (data_dir_open(&dir, path, NULL, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    struct slice node = slice_from(dir.node);
    FUZZ_HOLDS(dir.state != DATA_DIR_EMPTY && node.len > 0);
    FUZZ_HOLDS(text_valid(node) && !text_has_controls(node));
    if (dir.raft_id != 0) { /* a decoded file can be written and read again */
        FUZZ_HOLDS(data_dir_mark(&dir, dir.state, &errmsg) == 0);
        data_dir_close(&dir);
        FUZZ_HOLDS(data_dir_open(&again, path, dir.node, &errmsg) == 0);
        FUZZ_HOLDS(again.state == dir.state && again.raft_id == dir.raft_id);
        FUZZ_HOLDS(again.joined == dir.joined && again.has_begun == dir.has_begun);
        FUZZ_HOLDS(memcmp(again.cluster, dir.cluster, sizeof dir.cluster) == 0);
        data_dir_close(&again);
    }
    data_dir_close(&dir);
}

/* ---- checksums put right ---- */

static void read_checked_version(struct slice rest)
{
    LOCAL_BUF(text, rest.len + CHECK_LINE_MAX);
    buf_printf(&text, "check %08x\n", crc32c(rest));
    buf_add(&text, rest);
    read_version(buf_slice(&text));
}

static uint32_t crc32(const char *at, size_t len)
{
    uint32_t crc = 0;
    for (size_t i = 0; i < len; i++) {
        crc ^= (uint32_t)(unsigned char)at[i] << 24;
        for (int bit = 0; bit < 8; bit++)
            crc = (crc & 0x80000000u) != 0 ? crc << 1 ^ 0x04c11db7u : crc << 1;
    }
    return crc;
}

/* Corrects the checksums of all complete batches. */
static void mend_segment(char *at, size_t len)
{
    for (size_t place = 8; place + PREAMBLE + 8 <= len;) {
        size_t left = len - place - PREAMBLE, data = 0;
        char *head = at + place + PREAMBLE;
        uint64_t count = little_load(head, 8);
        if (count == 0 || count > left / ENTRY_HEAD || 8 + count * ENTRY_HEAD > left) return;
        size_t header = 8 + (size_t)count * ENTRY_HEAD;
        for (uint64_t i = 0; i < count; i++)
            data += ((size_t)little_load(head + 8 + i * ENTRY_HEAD + 12, 4) + 7) / 8 * 8;
        if (data > left - header) return;
        little_store(at + place, crc32(head, header), 4);
        little_store(at + place + 4, crc32(head + header, data), 4);
        place += PREAMBLE + header + data;
    }
}

static void mend_file(const char *name, char *at, size_t len)
{
    struct slice rest = slice_from(name);
    if (!slice_starts(rest, slice_of("snapshot-")) && !slice_is(rest, "vote-mark")) {
        mend_segment(at, len);
    } else if (strstr(name, ".meta") != NULL && len >= 32) {
        little_store(at + 24, len - 32, 8);
        little_store(at + 8, crc32(at + 16, len - 16), 8);
    } else if (strstr(name, ".meta") == NULL && len >= MANIFEST_SUM) {
        little_store(at + len - MANIFEST_SUM, crc32c(slice_make(at, len - MANIFEST_SUM)),
                     MANIFEST_SUM);
    }
}

/* ---- raft's files ---- */

static void read_segment(struct slice bytes, bool is_mended)
{
    struct errmsg errmsg = {""};
    if (is_mended) mend_segment((char *)(uintptr_t)bytes.at, bytes.len);
    if (log_check_segment(bytes, &errmsg) != 0) check_words(&errmsg);
}

/* Accepts only names in raft's form, so that each file has one name. */
static bool is_file_name(struct slice name)
{
    size_t digits = 0;
    for (size_t i = 0; i < name.len; i++) {
        unsigned char c = (unsigned char)name.at[i];
        if (!islower(c) && !isdigit(c) && c != '-' && (c != '.' || i == 0)) return false;
        if (c == '0' && digits == 0 && name.len != 33) return false;
        digits = isdigit(c) ? digits + 1 : 0;
        if (name.len == 33 && (i == 16 ? c != '-' : !isdigit(c))) return false;
    }
    bool is_closed = name.len > 0 && isdigit((unsigned char)name.at[0]);
    return name.len > 0 && name.len <= NAME_LEN_MAX && (!is_closed || name.len == 33);
}

static void write_files(struct slice rest, bool is_mended)
{
    for (unsigned files = 0; rest.len > 2 && files < RAFT_FILES_MAX; files++) {
        char path[FOLDER_PATH_MAX], name[NAME_LEN_MAX + 8];
        struct slice said = slice_cut(&rest, '\n');
        if (!is_file_name(said) || rest.len < 2) return;
        size_t len = (size_t)little_load(rest.at, 2);
        struct slice bytes = slice_first(slice_skip(rest, 2), len);
        rest = slice_skip(rest, 2 + bytes.len);
        snprintf(name, sizeof name, "raft/%.*s", (int)said.len, said.at);
        folder_path(path, name);
        char *copy = mem_copy(bytes.at, bytes.len);
        if (is_mended) mend_file(name + 5, copy, bytes.len);
        folder_write(path, slice_make(copy, bytes.len));
        mem_free(copy);
    }
}

static int on_entry(void *owner, uint64_t index, struct slice bytes)
{
    uint64_t *before = owner;
    uint8_t sum = 0;
    FUZZ_HOLDS(index > *before);
    for (size_t i = 0; i < bytes.len; i++)
        sum = (uint8_t)(sum + (uint8_t)bytes.at[i]);
    *before = index;
    return sum == 0xa5 ? ERR_FORMAT : 0; /* rejects some */
}

static int look(const char *path, enum log_check_depth depth, struct log_check_found *found)
{
    struct errmsg errmsg = {""};
    int rv = log_check_raft_dir(found, path, depth, &errmsg);
    if (rv != 0) check_words(&errmsg);
    FUZZ_HOLDS(rv != 0 || found->segments == 0 || found->first <= found->last + 1);
    return rv;
}

static void read_directory(struct slice bytes, bool is_mended)
{
    struct log_check_found found, again;
    struct errmsg errmsg = {""};
    char path[FOLDER_PATH_MAX];
    uint64_t last = 0, given = 0;
    folder_path(path, "raft");
    FUZZ_HOLDS(mkdir(path, 0700) == 0);
    write_files(bytes, is_mended);
    int rv = look(path, LOG_CHECK_ALL, &found);
    FUZZ_HOLDS(rv == 0 || rv == ERR_DATA || rv == ERR_TOO_LARGE);
    FUZZ_HOLDS(look(path, LOG_CHECK_ALL, &again) == rv && found.last == again.last);
    (void)look(path, LOG_CHECK_START, &again);
    (void)log_check_entries(path, 0, on_entry, &given, &last, &errmsg);
    FUZZ_HOLDS(given <= last);
    FUZZ_HOLDS(log_check_clear(path, &errmsg) == 0);
    FUZZ_HOLDS(log_check_clear(path, &errmsg) == 0);
    FUZZ_HOLDS(rv != 0 || look(path, LOG_CHECK_ALL, &again) == 0); /* a valid log stays valid */
    FUZZ_HOLDS(log_check_forget_beginning(path, &errmsg) == 0);
    folder_remove(path);
}

/* ---- small files and caches ---- */

/* A loaded checkpoint can be saved and loaded again. */
static void read_checkpoint(char *at, size_t len, bool is_mended)
{
    struct projections loaded, again;
    struct errmsg errmsg = {""};
    char path[FOLDER_PATH_MAX];
    if (is_mended && len >= 24) {
        little_store(at + 8, PROJECTIONS_VERSION, 8);
        little_store(at + len - 8, crc32c(slice_make(at, len - 8)), 8);
    }
    folder_path(path, CHECKPOINT_FILE);
    folder_write(path, slice_make(at, len));
    projections_init(&loaded);
    projections_init(&again);
    if (checkpoint_load(&loaded, path, &errmsg) == 0) {
        FUZZ_HOLDS(checkpoint_bytes(&loaded) <= len);
        FUZZ_HOLDS(checkpoint_save(path, &loaded, &errmsg) == 0);
        FUZZ_HOLDS(checkpoint_load(&again, path, &errmsg) == 0);
    } else {
        check_words(&errmsg);
    }
    FUZZ_HOLDS(checkpoint_checksum(&loaded) == checkpoint_checksum(&again));
    projections_close(&again);
    projections_close(&loaded);
}

/* The store always opens, and takes only a complete mark of its own cluster, whose id is 0. */
static void read_log_mark(char *at, size_t len, bool is_mended)
{
    enum { MARK_AT = 16, CRC_AT = 24, MARK_BYTES = 28 };
    static const char cluster[MARK_AT];
    char history[FOLDER_PATH_MAX], path[FOLDER_PATH_MAX];
    struct event_store *store;
    struct event_meta meta;
    bool is_ours = len >= MARK_BYTES && memcmp(at, cluster, MARK_AT) == 0;
    uint32_t sum = is_ours ? crc32c(slice_make(at, CRC_AT)) : 0;
    if (is_ours && is_mended) little_store(at + CRC_AT, sum, 4);
    folder_path(history, "history");
    folder_path(path, "history/log-mark");
    (void)mkdir(history, 0700);
    folder_write(path, slice_make(at, len));
    struct event_store_options options = {.dir = history, .is_offline = true};
    FUZZ_HOLDS(event_store_open(&store, &options, NULL) == 0);
    event_store_meta(store, &meta);
    bool counts = is_ours && little_load_u32(at + CRC_AT) == sum;
    FUZZ_HOLDS(meta.raft_durable == (counts ? little_load(at + MARK_AT, 8) : 0));
    event_store_close(store);
}

static void read_checks(struct slice text)
{
    char path[FOLDER_PATH_MAX];
    folder_path(path, CHECK_HTTPS_FILE);
    folder_write(path, text);
    FUZZ_HOLDS(checks_of_services(folder_root, 0) == 0 || isdigit((unsigned char)text.at[0]));
}

static void read_date(struct slice text)
{
    char path[FOLDER_PATH_MAX];
    folder_path(path, TRUSTED_DATE_FILE);
    folder_write(path, text);
    FUZZ_HOLDS(trusted_date_load(folder_root, 0).ahead_ms >= 0);
}

/* ---- the files of healing ---- */

/* Makes a directory that has only this file. */
static void make_dir_with(char path[FOLDER_PATH_MAX], const char *name, struct slice content)
{
    LOCAL_BUF(bytes, content.len + sizeof(uint32_t));
    buf_add(&bytes, content);
    folder_path(path, "healing");
    folder_remove(path);
    FUZZ_HOLDS(mkdir(path, 0700) == 0 && file_save_checked(path, name, &bytes, NULL) == 0);
}

static void read_boot(struct slice content)
{
    struct data_dir dir = {.raft_id = 1};
    struct boot_file file, again;
    make_dir_with(dir.path, "BOOT", content);
    if (boot_file_load(&file, &dir) != 0) return;
    FUZZ_HOLDS(boot_file_save(&file, dir.path) && boot_file_load(&again, &dir) == 0);
    FUZZ_HOLDS(again.is_old == file.is_old && strcmp(again.address, file.address) == 0);
}

/* VERSION is lost, so the node begins to heal, or resumes at the file's step. */
static void read_rejoin(struct slice content)
{
    struct data_dir dir;
    struct errmsg errmsg = {""};
    char path[FOLDER_PATH_MAX];
    make_dir_with(path, "REJOIN", content);
    struct rejoin_options options = {.path = path, .node = "tea-1", .may_heal = true};
    if (rejoin_open(&dir, &options, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    FUZZ_HOLDS(dir.rejoin.step == REJOIN_ASKS || dir.rejoin.step == REJOIN_FETCHES);
    data_dir_close(&dir);
}

/* A loaded file can be saved and loaded again. */
static void read_rescue(struct slice content)
{
    struct rescue_file file = {0}, again = {0};
    struct errmsg errmsg = {""};
    char path[FOLDER_PATH_MAX];
    make_dir_with(path, "RESCUE", content);
    if (rescue_file_load(&file, path, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    FUZZ_HOLDS(rescue_file_save(&file, path, NULL) == 0);
    FUZZ_HOLDS(rescue_file_load(&again, path, NULL) == 0);
    FUZZ_HOLDS(again.parts_count == file.parts_count && again.left.count == file.left.count);
    rescue_file_close(&again);
    rescue_file_close(&file);
}

static void read_members(struct slice lines)
{
    static const uint8_t cluster[16];
    struct peer_progress progress;
    struct file_identity file;
    LOCAL_BUF(text, lines.len + CHECK_LINE_MAX);
    buf_add(&text, lines);
    buf_printf(&text, "crc %08x\n", crc32c(lines));
    bool is_valid = peer_progress_decode(&progress, buf_slice(&text), cluster, &file);
    FUZZ_HOLDS(is_valid || progress.count == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct log_options quiet = {.level = LOG_ERROR};
    if (size < 1) return 0;
    log_open(&quiet);
    char *copy = mem_copy(data + 1, size - 1);
    struct slice rest = slice_make(copy, size - 1);
    switch (data[0]) {
    case 'V': read_version(rest); break;
    case 'v': read_checked_version(rest); break;
    case 'B': read_boot(rest); break;
    case 'R': read_rejoin(rest); break;
    case 'U': read_rescue(rest); break;
    case 'E': read_members(rest); break;
    case 't': read_date(rest); break;
    case 's':
    case 'S': read_segment(rest, data[0] == 'S'); break;
    case 'd':
    case 'D': read_directory(rest, data[0] == 'D'); break;
    case 'p':
    case 'P': read_checkpoint(copy, rest.len, data[0] == 'P'); break;
    case 'm':
    case 'M': read_log_mark(copy, rest.len, data[0] == 'M'); break;
    case 'c': read_checks(rest); break;
    default: break;
    }
    mem_free(copy);
    return 0;
}
