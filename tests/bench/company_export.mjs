// The Slack export of an invented company, the same in every run.
//
// Each person brings 1.5 rooms and 20 direct conversations, so a sidebar has about 65 rows. Sizes
// and traffic follow Zipf's law. 40 % of the messages are direct, 30 % are replies, 12 % have a
// reaction and 9 % a mention.
import { deflated, reaction, room, start, ts, user } from '../lib/slack_export.mjs';
import { loginOf } from './team.mjs';

const DAYS = 10, DAY_S = 86400;
export const slackId = number => `U${String(number).padStart(8, '0')}`;

export function randomFrom(seed) {
  let state = seed;
  const share = () => (state = state * 48271 % 0x7fffffff) / 0x7fffffff;
  return { share, below: count => Math.floor(share() * count), zipf: count => Math.floor((count + 1) ** share()) - 1 };
}

/* Rooms and direct conversations with their members, by falling traffic. Room 0 has everybody. */
export function planCompany(people) {
  const { below } = randomFrom(1), pairs = new Map();
  const rooms = Array.from({ length: Math.round(1.5 * people) }, (_, number) => {
    const size = Math.min(people, Math.max(3, Math.round(3.2 * people / (number + 1)))), members = new Set();
    while (members.size < size) members.add(size === people ? members.size : below(people));
    return { name: number === 0 ? 'general' : `room-${number}`, members: [...members] };
  });
  while (pairs.size < Math.min(20 * people, people * (people - 1) / 4)) {
    const members = [below(people), below(people)].sort((a, b) => a - b);
    if (members[0] !== members[1]) pairs.set(members.join(), members);
  }
  return { rooms, directs: [...pairs.values()].map((members, number) => ({ name: `D${number}`, members })) };
}

/* Draws one message of everyday traffic. */
export function drawMessage({ rooms, directs }, { share, below, zipf }) {
  const place = share() < 0.4 ? directs[zipf(directs.length)] : rooms[zipf(rooms.length)];
  const member = () => place.members[below(place.members.length)];
  return { place, from: member(), isReply: share() < 0.3, reactor: share() < 0.12 ? member() : undefined,
    mentioned: share() < 0.09 ? member() : undefined, text: 'some words about tea '.repeat(1 + below(6)).trim() };
}

/* For writeEntries. */
export function* companyEntries(company, people, count) {
  const random = randomFrom(2), perDay = Math.ceil(count / DAYS), midnight = DAY_S - start % DAY_S;
  const listed = ({ name, members }, id, title) => room(id ?? name, title, members.map(slackId), title === 'general' ? { is_general: true } : {});
  yield ['users.json', deflated(Array.from({ length: people }, (_, number) =>
    user(slackId(number), loginOf(number), { is_admin: number === 0, profile: { real_name: `Person Number${number}` } })))];
  yield ['channels.json', deflated(company.rooms.map((one, number) => listed(one, `C${number}`, one.name)))];
  yield ['dms.json', deflated(company.directs.map(one => listed(one)))];
  for (let day = 0; day < DAYS; day++) {
    const files = new Map(), date = new Date((start + midnight + day * DAY_S) * 1000).toISOString().slice(0, 10);
    for (let i = 0; i < perDay; i++) {
      const { place, from, isReply, reactor, mentioned, text } = drawMessage(company, random);
      if (!files.has(place)) files.set(place, { messages: [], firsts: [] });
      const { messages, firsts } = files.get(place), at = ts(midnight + day * DAY_S + Math.floor(i * DAY_S / perDay), i % 1_000_000);
      const thread = isReply ? firsts.at(-1 - random.zipf(Math.min(firsts.length, 20))) : undefined;
      if (thread === undefined) firsts.push(at);
      messages.push({ type: 'message', user: slackId(from), ts: at, thread_ts: thread,
        text: mentioned === undefined ? text : `<@${slackId(mentioned)}> ${text}`,
        reactions: reactor === undefined ? undefined : [reaction('+1', slackId(reactor))] });
    }
    for (const [{ name }, { messages }] of files) yield [`${name}/${date}.json`, deflated(Buffer.from(JSON.stringify(messages)))];
  }
}
