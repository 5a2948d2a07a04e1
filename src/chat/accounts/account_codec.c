/* The stored form of an account: its properties from FORMAT_PROPERTIES on, the members in the order
 * of walk_account, then those of each membership and each credential. Numbers are little-endian.
 *
 *   the items    ITEMS_TAG u8 | count u32 | the members of each; before all else, if there are any
 *   the grants   GRANTS_TAG u8 | count u32 | the members of each; next, if there are any
 *   schedules    SCHEDULES_TAG u8 | count u32 | the members of each; next, if there are any
 *   a property   PROPERTY_TAG u8 | kind u16 | its event's number u64 | its fields
 *   a field      a number u64, or a text after its length u16
 *   an addressee ADDRESSEE_TAG u8 | its event's number u64 | room 16 | address 254; before its link
 *
 * Properties are in the order of their kinds. The other members are as released: their texts are
 * padded with zeros, and one function describes the layout for both directions. */
#include "base/little_endian.h"
#include "base/wire.h"
#include "chat/body.h"

enum { MEMBERSHIP_SIZE = 41, CREDENTIAL_SIZE = 111 }; /* bytes */
enum { ITEM_SIZE = 2 + 8 + sizeof(struct sender_id) + sizeof(struct digest) + ITEM_NAME_MAX };
enum { GRANT_SIZE = 8 + 1 + NAME_MAX_BYTES + 1 + GRANT_ROOMS_MAX * sizeof(struct room_id) };
enum { SCHEDULE_SIZE = 6 * 8 + CLUSTER_TAG_SIZE + 2 * 16 + 3 * 4 + ZONE_NAME_MAX - 1 + 3 };
enum { PROPERTY_TAG = 0xff }; /* differs from each role, with which the other members begin */
enum { ITEMS_TAG = 0xfe, GRANTS_TAG = 0xfd, SCHEDULES_TAG = 0xfc }; /* differ from those, too */
enum { ADDRESSEE_TAG = 0xff }; /* differs from each kind, with which a credential begins */
/* All but the first need data format 4. */
enum {
    HAS_PUSH_KEY = 1,
    HAS_TEAM = 2,
    HAS_STATUS = 4,
    HAS_CHOICES_NUMBER = 8,
    HAS_RULE = 16,
    HAS_FACTOR = 32,
    IS_COVERED = 64,
    IS_IMPORTED = 128 /* it has a Slack id or a contact */
};

struct codec {
    struct buf *out; /* NULL: it reads from `in` */
    struct wire in;
};

static void bytes(struct codec *codec, void *at, size_t size)
{
    if (codec->out != NULL)
        buf_append(codec->out, at, size);
    else
        wire_copy(&codec->in, at, size);
}

/* Writes `value` and returns it, or returns what it reads. */
static uint64_t number(struct codec *codec, uint64_t value, size_t size)
{
    char little[8];
    little_store(little, value, size);
    bytes(codec, little, size);
    return little_load(little, size);
}

static unsigned choice(struct codec *codec, unsigned value, unsigned count)
{
    value = (unsigned)number(codec, value, 1);
    codec->in.failed |= value >= count;
    return value < count ? value : 0;
}

static int64_t moment(struct codec *codec, int64_t ms)
{
    return (int64_t)number(codec, (uint64_t)ms, 8);
}

static bool is_at_tag(const struct wire *in, uint8_t tag)
{
    return !in->failed && in->rest.len > 0 && (uint8_t)in->rest.at[0] == tag;
}

static void walk_addressee(struct codec *codec, struct addressee *addressee)
{
    (void)number(codec, ADDRESSEE_TAG, 1);
    addressee->number = number(codec, addressee->number, 8);
    bytes(codec, &addressee->room, sizeof addressee->room);
    bytes(codec, addressee->address, EMAIL_MAX);
    codec->in.failed |= addressee->number == 0;
}

static void walk_credential(struct codec *codec, struct credential *credential)
{
    if (credential->addressee.number != 0 || is_at_tag(&codec->in, ADDRESSEE_TAG))
        walk_addressee(codec, &credential->addressee);
    credential->kind = choice(codec, credential->kind, CREDENTIAL_NAMED_TOKEN + 1);
    credential->number = number(codec, credential->number, 8);
    bytes(codec, credential->digest, sizeof credential->digest);
    bytes(codec, credential->cluster, sizeof credential->cluster);
    credential->made_ms = moment(codec, credential->made_ms);
    credential->ends_ms = moment(codec, credential->ends_ms);
    if (credential->kind == CREDENTIAL_TOKEN)
        credential->scope = choice(codec, credential->scope, SCOPES);
    else if (credential->kind == CREDENTIAL_RESET_LINK)
        credential->sees_refusals = choice(codec, credential->sees_refusals, 2);
    else
        credential->way = choice(codec, credential->way, WAYS);
    bytes(codec, credential->client, sizeof credential->client);
    credential->client[CLIENT_MAX] = '\0';
    credential->role = choice(codec, credential->role, ROLES);
    credential->uses_left = (uint32_t)number(codec, credential->uses_left, 4);
    credential->subscription = number(codec, credential->subscription, 8);
}

static void walk_membership(struct codec *codec, struct membership *membership)
{
    bytes(codec, &membership->room, sizeof membership->room);
    membership->since = number(codec, membership->since, 8);
    membership->joined_at = number(codec, membership->joined_at, 8);
    membership->hidden_at = number(codec, membership->hidden_at, 8);
    membership->flags = choice(codec, membership->flags, 2 * MEMBERSHIP_MANAGER);
}

static void walk_choices(struct codec *codec, struct notify_choices *choices)
{
    choices->quiet_from = (uint16_t)number(codec, choices->quiet_from, 2);
    choices->quiet_until = (uint16_t)number(codec, choices->quiet_until, 2);
    choices->hides_text = choice(codec, choices->hides_text, 2);
    bytes(codec, choices->zone, ZONE_NAME_MAX - 1);
}

static unsigned parts_of(const struct account *account)
{
    bool is_imported = account->slack_id[0] != '\0' || account->contact_number != 0;
    return (account->has_push_key ? HAS_PUSH_KEY : 0u) |
           (account->team[0] != '\0' ? HAS_TEAM : 0u) |
           (account->status_number != 0 ? HAS_STATUS : 0u) |
           (account->choices_number != 0 ? HAS_CHOICES_NUMBER : 0u) |
           (account->rule_number != 0 ? HAS_RULE : 0u) |
           (account->factor_number != 0 ? HAS_FACTOR : 0u) |
           (account->is_covered ? IS_COVERED : 0u) | (is_imported ? IS_IMPORTED : 0u);
}

/* The members that only some accounts have, after a byte that says which. */
static void walk_parts(struct codec *codec, struct account *account)
{
    unsigned parts = (unsigned)number(codec, parts_of(account), 1);
    account->has_push_key = (parts & HAS_PUSH_KEY) != 0;
    if (account->has_push_key) bytes(codec, account->push_key, sizeof account->push_key);
    if ((parts & HAS_TEAM) != 0) bytes(codec, account->team, NAME_MAX_BYTES);
    if ((parts & HAS_STATUS) != 0) {
        account->status_number = number(codec, account->status_number, 8);
        account->status_ends_ms = moment(codec, account->status_ends_ms);
        bytes(codec, account->status, PERSON_STATUS_MAX);
    }
    if ((parts & HAS_CHOICES_NUMBER) != 0)
        account->choices_number = number(codec, account->choices_number, 8);
    if ((parts & HAS_RULE) != 0) {
        account->rule_number = number(codec, account->rule_number, 8);
        account->rule = choice(codec, account->rule, SIGN_IN_RULES);
    }
    if ((parts & HAS_FACTOR) != 0) {
        account->factor_number = number(codec, account->factor_number, 8);
        account->code_step = number(codec, account->code_step, 8);
        account->has_factor = choice(codec, account->has_factor, 2);
        bytes(codec, account->factor_seed, FACTOR_SEED_SIZE);
    }
    account->is_covered = (parts & IS_COVERED) != 0;
    if ((parts & IS_IMPORTED) != 0) {
        bytes(codec, account->slack_id, SLACK_ID_MAX);
        account->contact_number = number(codec, account->contact_number, 8);
        bytes(codec, account->email, EMAIL_MAX);
        bytes(codec, account->full_name, NAME_MAX_BYTES);
    }
    codec->in.failed |= parts != parts_of(account);
}

static void walk_account(struct codec *codec, struct account *account)
{
    account->role = choice(codec, account->role, ROLES);
    account->is_active = choice(codec, account->is_active, 2);
    account->is_erased = choice(codec, account->is_erased, 2);
    account->is_admitted = choice(codec, account->is_admitted, 2);
    account->is_locked = choice(codec, account->is_locked, 2);
    account->has_identity = choice(codec, account->has_identity, 2);
    account->created_ms = moment(codec, account->created_ms);
    account->signed_in_ms = moment(codec, account->signed_in_ms);
    account->invitation = number(codec, account->invitation, 8);
    account->login_number = number(codec, account->login_number, 8);
    account->name_number = number(codec, account->name_number, 8);
    account->proof_number = number(codec, account->proof_number, 8);
    account->picture_number = number(codec, account->picture_number, 8);
    bytes(codec, account->login, LOGIN_MAX);
    bytes(codec, account->name, NAME_MAX_BYTES);
    bytes(codec, account->proof, PASSWORD_HASH_MAX);
    account->reset_ms = moment(codec, account->reset_ms);
    bytes(codec, &account->reset_by, sizeof account->reset_by);
    walk_choices(codec, &account->choices);
    walk_parts(codec, account);
    account->memberships_count = (size_t)number(codec, account->memberships_count, 4);
}

/* The list also has kinds that keep only their newest number. */
static bool is_listed(enum event_kind kind)
{
    if (kind == EVENT_LOGIN_CHANGED) return false; /* its members are those of login_set */
    bool is_new = event_kinds[kind].format >= FORMAT_PROPERTIES || kind == EVENT_PROVIDER_REFUSED ||
                  kind == EVENT_ACCOUNT_ACTIVATED;
    return is_new && event_kinds[kind].body->newest.size != 0;
}

static void walk_property(struct codec *codec, struct account *account, const struct body *body)
{
    uint64_t newest = number(codec, member_number(account, body->newest), 8);
    member_set_number(account, body->newest, newest);
    codec->in.failed |= newest == 0;
    FOR_FIELDS(field, body) {
        if (field->kept.size == 0) continue;
        bool is_number = body_field_is_number(field);
        uint64_t value = is_number ? number(codec, member_number(account, field->kept), 8)
                                   : number(codec, member_text(account, field->kept).len, 2);
        if (value > field->most)
            codec->in.failed = true;
        else if (is_number)
            member_set_number(account, field->kept, value);
        else
            bytes(codec, (char *)account + field->kept.offset, (size_t)value);
    }
}

static void write_properties(struct codec *codec, struct account *account)
{
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        const struct body *body = event_kinds[kind].body;
        if (!is_listed(kind) || member_number(account, body->newest) == 0) continue;
        (void)number(codec, PROPERTY_TAG, 1);
        (void)number(codec, kind, 2);
        walk_property(codec, account, body);
    }
}

static void read_properties(struct codec *codec, struct account *account)
{
    struct wire *in = &codec->in;
    uint64_t previous = 0;
    while (is_at_tag(in, PROPERTY_TAG)) {
        (void)number(codec, 0, 1);
        uint64_t kind = number(codec, 0, 2);
        if (kind <= previous || kind >= EVENT_KINDS || !is_listed((enum event_kind)kind))
            in->failed = true;
        else
            walk_property(codec, account, event_kinds[kind].body);
        previous = kind;
    }
}

static void walk_item(struct codec *codec, struct item *item)
{
    uint64_t kind = number(codec, item->kind, 2);
    codec->in.failed |= kind >= EVENT_KINDS || !is_item_kind((enum event_kind)kind);
    item->kind = (enum event_kind)kind;
    item->number = number(codec, item->number, 8);
    bytes(codec, &item->by, sizeof item->by);
    bytes(codec, &item->file, sizeof item->file);
    bytes(codec, item->name, ITEM_NAME_MAX);
}

static void walk_grant(struct codec *codec, struct grant *grant)
{
    grant->token = number(codec, grant->token, 8);
    grant->access = choice(codec, grant->access, ACCESS_LEVELS);
    bytes(codec, grant->name, NAME_MAX_BYTES);
    grant->rooms_count = choice(codec, (unsigned)grant->rooms_count, GRANT_ROOMS_MAX + 1);
    bytes(codec, grant->rooms, sizeof grant->rooms);
}

static void walk_schedule(struct codec *codec, struct scheduled *schedule)
{
    schedule->id = number(codec, schedule->id, 8);
    schedule->request = number(codec, schedule->request, 8);
    bytes(codec, schedule->cluster, sizeof schedule->cluster);
    bytes(codec, &schedule->room, sizeof schedule->room);
    schedule->thread = number(codec, schedule->thread, 8);
    schedule->due_ms = moment(codec, schedule->due_ms);
    schedule->days = (uint32_t)number(codec, schedule->days, 4);
    schedule->minute = (uint32_t)number(codec, schedule->minute, 4);
    bytes(codec, schedule->zone, ZONE_NAME_MAX - 1);
    schedule->number = number(codec, schedule->number, 8);
    bytes(codec, &schedule->origin, sizeof schedule->origin);
    schedule->is_now = choice(codec, schedule->is_now, 2);
    schedule->was_member = choice(codec, schedule->was_member, 2);
    schedule->passed_ms = moment(codec, schedule->passed_ms);
    schedule->failure = (uint32_t)number(codec, schedule->failure, 4);
    schedule->is_told = choice(codec, schedule->is_told, 2);
    codec->in.failed |= schedule->days >= 1u << WEEK_DAYS || schedule->minute >= DAY_MINUTES;
}

static void begin_list(struct codec *codec, uint8_t tag, size_t count)
{
    if (count == 0) return;
    (void)number(codec, tag, 1);
    (void)number(codec, count, 4);
}

static void write_lists(struct codec *codec, const struct account *account)
{
    begin_list(codec, ITEMS_TAG, account->items_count);
    for (size_t i = 0; i < account->items_count; i++) {
        struct item item = account->items[i];
        walk_item(codec, &item);
    }
    begin_list(codec, GRANTS_TAG, account->grants_count);
    for (size_t i = 0; i < account->grants_count; i++) {
        struct grant grant = account->grants[i];
        walk_grant(codec, &grant);
    }
    begin_list(codec, SCHEDULES_TAG, account->schedules_count);
    for (size_t i = 0; i < account->schedules_count; i++) {
        struct scheduled schedule = account->schedules[i];
        walk_schedule(codec, &schedule);
    }
}

/* Returns its bytes, because the account that has space for the list is made later. */
static struct slice skip_list(struct codec *codec, uint8_t tag, size_t size_of_one)
{
    struct wire *in = &codec->in;
    if (!is_at_tag(in, tag)) return slice_of("");
    (void)number(codec, 0, 1);
    size_t size = (size_t)number(codec, 0, 4) * size_of_one;
    struct slice list = slice_first(in->rest, size);
    in->failed |= size == 0 || list.len != size;
    in->rest = slice_skip(in->rest, list.len);
    return list;
}

/* A named token without its grant would have no limits. */
static bool has_its_grants(const struct account *account)
{
    size_t count = 0;
    for (size_t i = 0; i < account->credentials_count; i++) {
        const struct credential *token = &account->credentials[i];
        if (token->kind != CREDENTIAL_NAMED_TOKEN) continue;
        if (count == account->grants_count || account->grants[count++].token != token->number)
            return false;
    }
    return count == account->grants_count;
}

void account_encode(struct buf *out, const struct account *account)
{
    struct codec codec = {.out = out};
    struct account copy = *account;
    write_lists(&codec, account);
    write_properties(&codec, &copy);
    walk_account(&codec, &copy);
    for (size_t i = 0; i < account->memberships_count; i++) {
        struct membership membership = account->memberships[i];
        walk_membership(&codec, &membership);
    }
    for (size_t i = 0; i < account->credentials_count; i++) {
        struct credential credential = account->credentials[i];
        walk_credential(&codec, &credential);
    }
}

struct shared *account_decode(const struct sender_id *id, struct slice value)
{
    struct codec codec = {.in = wire_of(value)};
    struct account head = {.id = *id};
    struct codec items = {.in = wire_of(skip_list(&codec, ITEMS_TAG, ITEM_SIZE))};
    struct codec grants = {.in = wire_of(skip_list(&codec, GRANTS_TAG, GRANT_SIZE))};
    struct codec schedules = {.in = wire_of(skip_list(&codec, SCHEDULES_TAG, SCHEDULE_SIZE))};
    head.schedules_count = schedules.in.rest.len / SCHEDULE_SIZE;
    head.items_count = items.in.rest.len / ITEM_SIZE;
    head.grants_count = grants.in.rest.len / GRANT_SIZE;
    read_properties(&codec, &head);
    walk_account(&codec, &head);
    size_t size = head.memberships_count * MEMBERSHIP_SIZE;
    if (codec.in.failed || size > codec.in.rest.len || head.schedules_count > SCHEDULES_MAX)
        return NULL;
    size_t most = (codec.in.rest.len - size) / CREDENTIAL_SIZE;
    struct shared *shared = account_new((struct account_space){
        most, head.memberships_count, head.items_count, head.grants_count, head.schedules_count});
    struct account *account = (void *)shared->bytes;
    head.memberships = account->memberships;
    head.items = account->items;
    head.grants = account->grants;
    head.schedules = account->schedules;
    *account = head;
    for (size_t i = 0; i < head.schedules_count; i++) {
        account->schedules[i] = (struct scheduled){.id = 0};
        walk_schedule(&schedules, &account->schedules[i]);
    }
    for (size_t i = 0; i < head.grants_count; i++) {
        account->grants[i] = (struct grant){.token = 0};
        walk_grant(&grants, &account->grants[i]);
    }
    for (size_t i = 0; i < head.items_count; i++) {
        account->items[i] = (struct item){.number = 0};
        walk_item(&items, &account->items[i]);
    }
    for (size_t i = 0; i < head.memberships_count; i++) {
        account->memberships[i] = (struct membership){.flags = 0};
        walk_membership(&codec, &account->memberships[i]);
    }
    while (account->credentials_count < most && codec.in.rest.len > 0) {
        struct credential *credential = &account->credentials[account->credentials_count++];
        *credential = (struct credential){.number = 0};
        walk_credential(&codec, credential);
    }
    bool has_failed = items.in.failed || grants.in.failed || schedules.in.failed || codec.in.failed;
    if (!has_failed && codec.in.rest.len == 0 && has_its_grants(account)) return shared;
    shared_unref(shared);
    return NULL;
}
