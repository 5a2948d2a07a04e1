// The attacks that docs/security.md describes, each with its key and its tests. Prints the list, or
// fails if an attack has no test, or if the list and that page differ:
//
//   node tests/attack_list.mjs
//
// Tests in attacks.mjs, limits.mjs and smuggling.mjs are found by the number in their names.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';

const tests = path.dirname(process.argv[1]);
const live = (...names) => names.map(name => ['e2e/pages/conformance.mjs', name]);
const port = (...names) => names.map(name => ['e2e/cluster/cluster_port.mjs', name]);
const signed = (...names) => names.map(name => ['e2e/security/signed.mjs', name]);
const frames = (...names) => names.map(name => ['e2e/security/ws_cases.mjs', name]);
const badClients = ['e2e/security/bad_clients.mjs', 'bad clients cost less'];
const unit = (module, ...names) => names.map(name => [`unit/test_${module}.c`, name]);

const attackList = [
  ['S-1', 'foreign, missing or null Origin', live('a foreign Origin is refused')],
  ['S-2', 'an upgrade without the right csrf token', live('an upgrade without a good csrf token is refused')],
  ['S-3', 'a cookie that was changed', [['e2e/pages/plain_pages.mjs', '(S-3)'], ...unit('token', 'one_wrong_bit_anywhere_is_noticed', 'no_part_of_a_token_is_valid', 'tokens_expire'), ...unit('cookie', 'a_cookie_ends_a_year')]],
  ['S-4', 'attributes of the cookie; a saved page', [['e2e/pages/plain_pages.mjs', '(S-4, S-9)'], ['e2e/accounts/page_tokens.mjs', '(S-4)']]],
  ['S-5', 'a join with a session that is not one\'s own', [...live('a session token with one wrong byte is stale', 'both tokens are valid on every node', 'cookies are ignored: the session token has the identity', 'a session of another person than the csrf token'), ...unit('token', 'tokens_expire')]],
  ['S-6', 'a topic that was not rendered', live('an unknown topic is unmatched', 'an event of an earlier join has no effect')],
  ['S-7', 'a name or a room in the payload', []],
  ['S-8', 'scripts in messages and names', [['e2e/pages/plain_pages.mjs', '(S-8)'], ...live('messages are text'), ['e2e/pages/browser.mjs', 'messages and names are text: no script runs'], ...unit('markup', 'every_text_stays_readable_in_order', 'only_harmless_schemes_become_links'), ['fuzz/fuzz_markup.c', '']]],
  ['S-9', 'headers of answers', [['e2e/pages/plain_pages.mjs', '(S-4, S-9)']]],
  ['S-10', 'texts of no or of too many characters', [...live('blank text is refused', 'the longest text is accepted', 'invalid text is never stored'), ['e2e/programs/api.mjs', 'bad input gets a clear error'], ...unit('chat', 'texts_that_cannot_be_shown_are_rejected')]],
  ['S-11', 'heads that are too large', [['e2e/security/http.mjs', '(S-11)'], ...unit('http', 'requests_that_are_too_large_are_rejected_early')]],
  ['S-12', 'requests that two readers read differently', [...unit('http', 'requests_that_the_rfc_forbids_are_rejected'), ...unit('conn_http', 'an_invalid_request_gets_one_answer_and_the_connection_ends'), ['fuzz/fuzz_http.c', '']]],
  ['S-13', 'invalid upgrades', [['e2e/security/http.mjs', '(S-13, S-19)'], ...unit('conn_websocket', 'invalid_handshakes_are_rejected')]],
  ['S-14', 'paths that lead out', [['e2e/pages/plain_pages.mjs', '(S-14)']]],
  ['S-15', 'other methods', [['e2e/programs/api.mjs', '(S-15)']]],
  ['S-16', 'frames that break the protocol', [['e2e/security/http.mjs', '(S-16, S-17, S-18)'], ...frames('(S-16, S-17)'), ...unit('ws', 'errors_end_with_their_code'), ['fuzz/fuzz_ws.c', '']]],
  ['S-17', 'messages too long', [['e2e/security/http.mjs', '(S-16, S-17, S-18)'], ...frames('(S-16, S-17)'), ...unit('ws', 'endless_empty_fragments_cost_nothing'), badClients]],
  ['S-18', 'floods of control frames, joins and pushes', [['e2e/security/http.mjs', '(S-16, S-17, S-18)'], ...unit('ws', 'too_many_control_frames_in_a_second_are_an_error'), ...unit('conn_websocket', 'a_ping_flood_is_stopped', 'many_messages_do_not_delay_other_clients'), ...unit('channel', 'too_many_joins_and_patches_close_the_connection', 'too_many_refused_joins_close_the_connection'), ...unit('say', 'too_many_frames_have_to_wait'), badClients]],
  ['S-19', 'compression that explodes', [['e2e/security/http.mjs', '(S-13, S-19)']]],
  ['S-20', 'odd JSON', [...live('the node closes or ignores them'), ...unit('json', 'invalid_texts_are_rejected_with_the_position', 'the_depth_is_checked_before_parsing'), ['fuzz/fuzz_channel.c', ''], badClients]],
  ['S-21', 'clients that say too little', [['e2e/security/http.mjs', 'a head that arrives too slowly'], ['e2e/security/http.mjs', 'a socket that never joins'], ...unit('conn_deadlines', 'requests_and_answers_have_deadlines', 'joins_and_silence_have_deadlines'), badClients]],
  ['S-22', 'clients that do not read', [...live('P8: a page that does not read is closed with 4000'), ...unit('conn_deadlines', 'a_page_that_does_not_read_is_closed_with_4000', 'a_page_that_stalls_is_closed', 'a_client_that_reads_its_answer_too_slowly_is_closed', 'with_too_many_slow_readers_the_slowest_is_closed', 'a_deadline_does_not_end_a_queued_answer'), badClients]],
  ['S-23', 'too many connections', [['e2e/security/limits.mjs', '(S-23)'], ...unit('conn_limits', 'too_many_busy_connections_get_503', 'the_connection_idle_longest_makes_room', 'one_address_gets_no_more_than_its_limit', 'an_ipv6_network_counts_as_one_address'), ...unit('listener', 'accepting_pauses_while_descriptors_are_missing'), ...unit('ip_counts', 'limits_count_an_ipv6_network_as_one_address')]],
  ['S-24', 'too many messages', [['e2e/security/limits.mjs', '(S-24)'], ['e2e/security/limits.mjs', 'the API has a limit for each name'], ...unit('chat', 'fast_writers_wait_and_have_a_reserve_for_retries')]],
  ['S-25', 'clients that are silent', [...unit('conn_deadlines', 'joins_and_silence_have_deadlines'), ['e2e/pages/heartbeat.mjs', 'two tabs stay for']]],
  ['S-26', 'other protocols, and connections that break off', [...port('S-26 '), ...unit('conn_close', 'a_client_can_leave_after_any_byte')]],
  ['S-27', 'orders for a terminal, in a log', [['e2e/programs/api.mjs', '(S-27, S-28)'], ...unit('log', 'no_value_breaks_the_json', 'quoted_text_fits_and_is_closed')]],
  ['S-28', 'what errors tell', [['e2e/programs/api.mjs', '(S-27, S-28)']]],
  ['S-29', 'the API as somebody else; forms of other sites', [['e2e/pages/plain_pages.mjs', '(S-29)'], ['e2e/programs/api.mjs', 'bad input gets a clear error']]],
  ['S-30', 'what is the administrator\'s', [['e2e/programs/api.mjs', '(S-30, S-31)'], ['e2e/programs/api.mjs', '(S-30)']]],
  ['S-31', 'invalid tokens', [['e2e/programs/api.mjs', '(S-30, S-31)'], ...unit('admin', 'other_tokens_are_rejected')]],
  ['S-32', 'messages with too much markup', [...unit('renderings', 'a_page_full_of_any_markup', 'time_zones_share', 'readers_in_all_zones'), ...unit('markup', 'no_message_is_longer_than_the_limit', 'a_text_with_too_much_markup_is_shown_as_written'), ...unit('page_lists', 'lists_of_the_longest_names_fit')]],
  ['S-33', 'rooms without end', unit('chat', 'only_listed_rooms_keep_their_last_message')],
  ['S-35', 'names that look the same', [...unit('text', 'invisible_characters_make_no_other_name'), ...unit('chat', 'no_new_room_looks_like_another_one'), ...unit('token', 'a_name_that_is_no_longer_valid_is_dropped'), ...unit('room_page', 'a_similar_sender_id_is_not_shown_as_ones_own')]],
  ['S-37', 'names that a stranger points here', [['e2e/pages/plain_pages.mjs', '(S-37)'], ...unit('origin', 'names_of_this_node', 'only_browsers_must_use_a_name')]],
  ['S-38', 'what describes the inside', [...unit('trusted_networks', 'this_machine_and_listed_addresses_are_inside', 'in_a_container_its_own_address_is_not_inside'), ...unit('ip', 'loopback_and_equal', 'addresses_and_networks'), ...unit('api', 'strangers_learn'), ...unit('overview', 'addresses_of_the_cluster_can')]],
  ['S-34', 'signed requests again, changed or late', [...signed('S-34 '), ...unit('signed', 'a_signature_fits_no_other_request', 'a_nonce_is_valid_once_for_a_time_at_one_node', 'a_used_nonce_stays_used')]],
  ['S-36', 'ids and names of programs, used first', [['e2e/cluster/promises.mjs', 'programs and strangers'], ...unit('ids', 'no_client_can_choose_a_derived_id'), ...unit('submit', 'a_text_id_used_by_somebody_else_is_replaced', 'only_the_store_knows_who_used_a_text_id'), ...unit('chat', 'a_name_has_a_rate_limit_at_each_address')]],
  ['S-39', 'the name of a program', [['e2e/programs/programs.mjs', 'S-39 '], ...unit('bots', 'only_the_program_can_use_its_name', 'a_name_that_looks_like_a_programs_is_taken')]],
  ['S-63', 'readers without end', unit('read_markers', 'invented_ids_push_out_each_other')],
  ['S-64', 'a login that no proxy sent', [['e2e/accounts/login.mjs', 'S-64 '], ...unit('proxy_login', 'only_the_proxy_is_believed')]],
  ['S-65', 'another name than that of the login', [['e2e/accounts/login.mjs', 'S-65 ']]],
  ['S-66', 'a token in place of the login', [['e2e/accounts/access.mjs', 'S-66 ']]],
  ['S-67', 'access that was revoked', [['e2e/accounts/access.mjs', 'S-67 '], ...unit('conn_deadlines', 'a_page_is_closed_at_the_end_of_its_lifetime')]],
  ['S-68', 'secrets guessed from compressed lengths', [['e2e/pages/page_weight.mjs', '(S-68)'], ['e2e/pages/offline.mjs', '(S-68)']]],
  ['S-69', 'drafts that another site plants', [['e2e/pages/offline.mjs', '(S-69)']]],
  ['S-70', 'guessed passwords and codes', [['e2e/accounts/team_api.mjs', 'guessing is slowed'], ['e2e/accounts/team_api.mjs', 'an unknown login get the same answer'], ['e2e/accounts/second_factor.mjs', 'after ten wrong codes']]],
  ['S-71', 'a used, expired or revoked invitation', [['e2e/accounts/team_api.mjs', 'an expired or revoked invitation fails'], ['e2e/accounts/team_api.mjs', 'simultaneous uses of a single-use link']]],
  ['S-72', 'a forged sign-in at the provider', [['e2e/accounts/oidc.mjs', 'the way back needs the state'], ['e2e/accounts/oidc.mjs', 'an invalid ID token'], ['e2e/accounts/oidc.mjs', 'takes over no account']]],
  ['S-73', 'an outsider at a private room', [['e2e/rooms/hidden_room.mjs', 'shows a hidden room'], ['e2e/rooms/rooms_api.mjs', 'private and missing rooms look alike']]],
  ['S-74', 'a push URL that leads inside', [['e2e/unread/push.mjs', 'an internal address is never contacted'], ['e2e/unread/push.mjs', 'no redirect is followed']]],
  ['S-75', 'scheduled messages of a thief', [['e2e/messages/scheduled_api.mjs', 'a reset and a purge pause all schedules'], ...unit('scheduling', 'nothing_from_before_a_pause_is_sent_after_it')]],
  ['S-76', 'the bot of a former administrator', unit('account_history', 'a_token_reads_until_its_maker_is_no_administrator')],
  ['S-40', 'a stranger on the cluster port', [...port('S-40 '), ...unit('rpc', 'who_does_not_know_the_secret_is_closed'), ['fuzz/fuzz_link.c', '']]],
  ['S-41', 'a node of another cluster', [...port('S-41 '), ...unit('rpc', 'who_is_no_member_of_this_cluster')]],
  ['S-42', 'frames of impossible lengths', [...port('S-42 '), ...unit('rpc', 'frames_of_impossible_lengths', 'a_frame_cut_at_any_byte'), ['fuzz/fuzz_node.c', ''], ['fuzz/fuzz_wire.c', '']]],
  ['S-43', 'a session that was recorded', [...port('S-43 '), ...unit('rpc', 'a_recorded_session_cannot_be_played_again')]],
  ['S-44', 'a node that was removed', [...port('S-44 '), ...unit('membership', 'the_verdict_follows_from_the_list_alone'), ['sim/test_members.c', 'a_removed_node_that_was_away_is_told_and_stays_away']]],
  ['S-45', 'commands that another node should not have let pass', [...port('S-45 '), ...unit('propose', 'commands_of_peers_are_judged_again'), ...unit('command', 'a_changed_command_is_rejected_or_within_limits')]],
  ['S-46', 'a relay between two nodes', [['e2e/cluster/relay.mjs', 'S-46 '], ...unit('cipher', 'one_wrong_bit_anywhere_is_noticed', 'records_open_in_their_own_places_only'), ['fuzz/fuzz_link.c', '']]],
  ['S-47', 'a join token that is used, expired or altered', [['e2e/cluster/join_token.mjs', 'S-47 ']]],
  ['S-48', 'somebody between a new node and the cluster', [['e2e/cluster/join_token.mjs', 'S-48 ']]],
  ['S-60', 'a token that goes astray', unit('client', 'an_invalid_address_is_rejected_with_the_reason', 'a_bare_number_is_a_port', 'redirects_are_not_followed')],
  ['S-61', 'somebody between a command and a proxy', unit('client', 'nothing_is_sent_to_a_server_with_an_invalid_certificate')],
  ['S-62', 'what a listener hears from a command', [...signed('S-62 '), ...unit('signed', 'a_request_for_another_node_is_rejected')]],
  ['S-50', 'secrets', unit('config', 'a_cluster_needs_a_secret_that_others_cannot_read')],
  ['S-51', 'the data directory', unit('data_dir', 'a_directory_that_others_can_read_is_rejected', 'two_processes_cannot_use_it', 'another_nodes_directory_is_rejected')],
  ['S-52', 'privileges', []],
  ['S-53', 'the systemd unit', []],
  ['S-54', 'how it is compiled', [['../scripts/check-hardening.sh', ''], ['../scripts/check-words.sh', '']]],
  ['S-55', 'a change of the secret', unit('token', 'an_old_secret_is_accepted_until_it_is_removed')],
  ['S-56', 'links and files in root\'s way', [...unit('data_dir', 'files_that_root_makes_belong_to_the_owner_of_the_directory'), ...unit('secret', 'a_secret_that_root_makes_belongs_to_the_owner_of_the_directory'), ...unit('new_file', 'an_old_file_is_replaced_not_reused', 'a_link_is_replaced_not_followed')]],
];

/* The first words of each row in the tables of attacks in docs/security.md, and its keys. */
const manualRows = [
  ['guessing a password', 'S-70'],
  ['a used, expired or revoked invitation', 'S-71'],
  ['a forged return from the provider', 'S-72'],
  ['an outsider requests', 'S-73'],
  ['a push URL', 'S-74'],
  ['a forged or stolen cookie', 'S-3', 'S-4'],
  ['a page that was saved', 'S-4'],
  ['a guessed token', 'S-30', 'S-31'],
  ['a signed request', 'S-34'],
  ['a stranger reads', 'S-38'],
  ['a forged login header', 'S-64', 'S-66'],
  ['a revoked login', 'S-67'],
  ['a thief schedules', 'S-75'],
  ['a former administrator', 'S-76'],
  ['another site opens', 'S-1', 'S-2', 'S-69'],
  ['another person\'s session', 'S-5', 'S-6'],
  ['a forged sender', 'S-7', 'S-29', 'S-39', 'S-65'],
  ['a name that imitates', 'S-35'],
  ['a stranger takes', 'S-36'],
  ['HTML', 'S-8', 'S-9', 'S-10'],
  ['a request line', 'S-11'],
  ['request smuggling', 'S-12', 'S-13', 'S-14', 'S-15', 'S-26'],
  ['invalid frames', 'S-16', 'S-17', 'S-19', 'S-20'],
  ['floods', 'S-18', 'S-24'],
  ['slow or silent clients', 'S-21', 'S-25'],
  ['clients that do not read', 'S-22'],
  ['thousands of connections', 'S-23'],
  ['much markup', 'S-32', 'S-33', 'S-63'],
  ['control codes', 'S-27', 'S-28'],
  ['DNS rebinding', 'S-37'],
  ['guessing secrets', 'S-68'],
  ['a stranger, another', 'S-40', 'S-41', 'S-43'],
  ['impossible lengths', 'S-42', 'S-45'],
  ['a removed node', 'S-44'],
  ['a relay', 'S-46'],
  ['a used, expired or altered join token', 'S-47', 'S-48'],
  ['a wrong `-n`', 'S-60', 'S-61', 'S-62'],
  ['other users', 'S-50', 'S-51'],
  ['a bug in the node', 'S-52', 'S-53', 'S-54'],
  ['the secret has leaked', 'S-55'],
  ['a symbolic link', 'S-56'],
];

/* Finds the tests in a file below tests/ whose names contain `words`, as "file: name". Without
 * words, returns the file itself. */
function findTests(file, words) {
  const where = path.join(tests, file);
  if (!fs.existsSync(where)) return [];
  const shown = file.startsWith('../') ? file.slice(3) : `tests/${file}`;
  if (words === '') return [shown];
  const text = fs.readFileSync(where, 'utf8');
  const names = file.endsWith('.c')
    ? [...text.matchAll(/^static void (\w+)\(void \*\*state\)/gm)].map(([, name]) => name)
    : [...text.matchAll(/\b(?:test|describe)\(\s*(['`])((?:\\.|(?!\1).)*)\1/g)].map(([, , name]) => name.replaceAll("\\'", "'"));
  const starts = /^S-\d+ $/.test(words);
  return names.filter(name => (starts ? name.startsWith(words) : name.includes(words))).map(name => `${shown}: ${name}`);
}

const rows = attackList.map(([item, what, where]) => {
  const own = ['attacks', 'limits', 'smuggling'].flatMap(file => findTests(`e2e/security/${file}.mjs`, `${item} `));
  const named = where.flatMap(([file, name]) => {
    const found = findTests(file, name);
    assert.ok(found.length > 0, `${item}: there is no test "${name}" in tests/${file}`);
    return found;
  });
  assert.ok(own.length + named.length > 0, `${item} has no test`);
  return [item, what, ...own, ...named];
});
const items = rows.map(([item]) => item);
const itemsOf = (file, pattern) => [...new Set(fs.readFileSync(path.join(tests, file), 'utf8').match(pattern))];
assert.deepEqual(itemsOf('mutations/access.txt', /^S-\d+/gm).filter(item => !items.includes(item)), [], 'mutations of unknown attacks');
const described = itemsOf('../docs/security.md', /(?<=^\| attack \|.*\n.*\n)(?:\|.*\n)+/gm).join('').trimEnd().split('\n');
const keysOf = row => manualRows.find(([words]) => row.startsWith(`| ${words}`))?.slice(1) ?? assert.fail(`docs/security.md has a row without a key: ${row}`);
assert.deepEqual([...new Set(described.flatMap(keysOf))].sort(), [...items].sort(), 'the keys of the rows in docs/security.md');
for (const [item, what, ...found] of rows) console.log([`${item.padEnd(5)} ${what}`, ...found].join('\n        '));
