// A model of the access rules for guests. It never asks a node.
//
// Each name, status and message is a unique word, which belongs to a room or a person. So a test
// can check any response, frame or push without knowing its format.
import assert from 'node:assert/strict';

const isOfGuests = room => room.isDirect && [...room.members].every(({ role }) => role === 'guest');

export class GuestModel {
  people = [];
  rooms = []; // the first is the default room
  messages = [];
  log = []; // the requests so far, to explain a failure
  #owners = new Map(); // for each word, { room } or { person }
  #count = 0;

  seesRoom(who, room) {
    return room.members.has(who) || (who.role !== 'guest' && !room.isPrivate);
  }

  seesPerson(who, other) {
    return (
      who.role !== 'guest' ||
      who === other ||
      this.rooms.some(room => !isOfGuests(room) && room.members.has(who) && room.members.has(other))
    );
  }

  /* A conversation of guests takes no message once they share no room. */
  isParted(room) {
    const [one, other = one] = room.members;
    return isOfGuests(room) && !this.seesPerson(one, other);
  }

  messagesOf(who) {
    return this.messages.filter(({ room }) => this.seesRoom(who, room));
  }

  /* A room's history still names the people who have left it or were mentioned in it. It does not
   * show their status. */
  #seesWord(who, word) {
    const { room, person, isReplaced } = this.#owners.get(word);
    if (isReplaced && who.role === 'guest') return false;
    if (room) return this.seesRoom(who, room);
    return (
      this.seesPerson(who, person) ||
      (!word.startsWith('status') &&
        this.rooms.some(one => one.named.has(person) && this.seesRoom(who, one)))
    );
  }

  /* Runs after each change that lets somebody see more. */
  #learn() {
    for (const who of this.people)
      for (const word of this.#owners.keys()) if (this.#seesWord(who, word)) who.known.add(word);
  }

  watch(word, owner) {
    this.#owners.set(word, owner);
    this.#learn();
    return word;
  }

  addWord(kind, owner) {
    return this.watch(`${kind}${++this.#count}xq`, owner);
  }

  addPerson(fields) {
    this.people.push({ ...fields, known: new Set(), slipped: new Set() });
    return this.people.at(-1);
  }

  /* A direct conversation names its people only through its messages. */
  addRoom(fields, members) {
    const named = new Set(fields.isDirect ? [] : members);
    this.rooms.push({ ...fields, members: new Set(members), named });
    this.#learn();
    return this.rooms.at(-1);
  }

  /* A mention shows a whole name only if its writer sees that person. */
  addMessage(who, room, mentioned, thread) {
    room.named.add(who);
    for (const other of mentioned) if (this.seesPerson(who, other)) room.named.add(other);
    this.messages.push({ who, room, thread, word: this.addWord('text', { room }) });
    return this.messages.at(-1);
  }

  /* Only members can still read the former text, in the event feed. */
  edit(message) {
    this.#owners.get(message.word).isReplaced = true;
    message.word = this.addWord('text', { room: message.room });
  }

  /* The line "added NAME" goes away with a guest, and customers are always guests. */
  enter(who, room) {
    room.members.add(who);
    if (!who.customer) room.named.add(who);
    this.#learn();
  }

  setRole(who, role) {
    who.role = role;
    if (role === 'guest') this.rooms[0].members.delete(who);
    this.#learn();
  }

  /* Puts a guest into a rival's room, and notes what everybody learns by that. */
  slip(who, room) {
    const before = this.people.map(({ known }) => new Set(known));
    this.enter(who, room);
    for (const [i, { known, slipped }] of this.people.entries())
      for (const word of known) if (!before[i].has(word)) slipped.add(word);
  }

  /* The customers of whose rooms or people this person was ever allowed to see a word, except
   * during a slip. */
  customersKnownTo(who) {
    const owners = [...who.known]
      .filter(word => !who.slipped.has(word))
      .map(word => this.#owners.get(word));
    return [
      ...new Set(owners.map(({ room, person }) => (room ?? person).customer).filter(Boolean)),
    ];
  }

  #assertOnly(isAllowed, who, what, text) {
    for (const word of this.#owners.keys()) {
      const at = isAllowed(word) ? -1 : text.indexOf(word);
      if (at >= 0)
        assert.fail(
          `${what} shows ${word} to ${who.login}: ${text.slice(Math.max(0, at - 120), at + 80)}`,
        );
    }
  }

  /* The text has only words that the person may see now. */
  assertIsAllowed(who, what, text) {
    this.#assertOnly(word => this.#seesWord(who, word), who, what, text);
  }

  /* The text has only words that the person was allowed to see at some time. */
  assertWasAllowed(who, what, text) {
    this.#assertOnly(word => who.known.has(word), who, what, text);
  }
}
