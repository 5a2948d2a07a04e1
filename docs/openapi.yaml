openapi: 3.0.3
info:
  title: Live Tea
  version: 0.8.0
  license: {name: MIT}
  description: |
    Every address of a node. [http-api.md](http-api.md) shows how to send and follow messages, when to send
    something again, and how to use tokens.

    Later releases may add fields to answers, but never change the meaning of a field. A request
    with an unknown parameter or field is an error.

    Any request with a wrong or revoked token gets 401. Through a proxy's login, a read with a token
    that may only write gets 403 `write_only`. A node that does not know a token first catches up
    with the leader, so a new token works everywhere at once. If it cannot, it responds with 503.

    The routes for pushes, notifications and unread counts also accept a page's cookie, with its
    `Origin`.

    If a client reads a response very slowly, the node closes the connection in the middle of it.

    With accounts, each request of the chat needs a person's or a bot's token, or gets 401. A private
    room of others gets the same 404 `no_room` as a missing one, and lists leave it out.
externalDocs: {url: http-api.md}
servers:
  - url: http://127.0.0.1:4000
security: [{}, {person: []}, {program: []}]
tags:
  - {name: Chat}
  - {name: Rooms, description: 'These need accounts, or get 409 `accounts_off`. Bots cannot change rooms.'}
  - name: Accounts
    description: |
      accounts.md has the rules. `/api/sessions` and `/api/me` need a person. The others need a person
      with the role `admin`, or the cluster's secret.
  - name: Deleting
    description: |
      deleting.md has the rules. These need a person with the role `admin`, or the cluster's secret,
      which also works in an open cluster. Without `"confirm": true` a request only counts.
      Errors: 404 `no_room` and `no_messages`, 409 `too_many_purges`, 422 `invalid_retention`.
  - {name: Files, description: files.md has the limits.}
  - name: Emoji
    description: |
      emoji.md has the rules. Changes need a member's token or the cluster's secret.
  - {name: Health}
  - name: Administration
    description: |
      If `http.admin_listen` is set, these addresses exist only there. Any node accepts a change of
      the cluster and passes it to the leader, which makes one change at a time.
  - {name: Pages, description: 'For browsers; internals/liveview.md describes them.'}
  - {name: Account pages, description: Plain forms for browsers.}

paths:
  /api/rooms:
    get:
      tags: [Chat]
      operationId: listRooms
      summary: The 200 rooms with the newest messages
      description: |
        With accounts, all rooms that the caller may read, including empty ones, in pages of 1,000.
        A room that gets a message between two requests moves to the first page.
        The order, `messages` and `last` may be a second old.
      parameters: [{name: after, in: query, description: '`next` of the last answer. Needs accounts', schema: {type: string}}]
      responses:
        '200':
          description: The rooms, the latest message first
          content: {application/json: {schema: {$ref: '#/components/schemas/Rooms'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Rooms]
      operationId: createRoom
      summary: Create a public or a private room
      description: Guests get 403 `forbidden`. So do members, if `chat.create_rooms` is `admins`.
      security: &person [{person: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string, description: 'A public name, or a private title of 1 to 64 characters'}
                private: {type: boolean, default: false}
                members: {type: array, maxItems: 400, items: {type: string}, description: Logins or bots' names}
      responses:
        '201': {$ref: '#/components/responses/Key'}
        '404': {$ref: '#/components/responses/NoMember'}
        '409': {$ref: '#/components/responses/RoomRefused'}
        '422': {$ref: '#/components/responses/RoomInvalid'}
        default: {$ref: '#/components/responses/Error'}

  /api/direct:
    post:
      tags: [Rooms]
      operationId: openDirect
      summary: Find or start a direct conversation
      description: |
        The same people always get the same key. One person and one bot can have a conversation.
        It gets a new key when the bot is added again.
      security: [{person: []}, {program: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [with]
              properties:
                with: {type: array, items: {type: string}, description: 'Logins; up to 8 people including you'}
      responses:
        '200': {$ref: '#/components/responses/Key'}
        '404': {$ref: '#/components/responses/NoMember'}
        '422': {$ref: '#/components/responses/RoomInvalid'}
        default: {$ref: '#/components/responses/Error'}

  /api/rooms/{room}:
    parameters: [&room {$ref: '#/components/parameters/room'}]
    patch:
      tags: [Chat]
      operationId: describeRoom
      summary: Change the description or the settings of a room
      security: [{}, {person: []}, {program: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {anyOf: [{$ref: '#/components/schemas/Description'}, {$ref: '#/components/schemas/RoomSettings'}]}
      responses: &changed
        '200':
          description: |
            The change is in the history, perhaps since an earlier try with the same id. `number` is
            that of the change. A change of a room's settings returns the room's key instead
          content:
            application/json:
              schema: {oneOf: [{$ref: '#/components/schemas/Sent'}, {$ref: '#/components/schemas/Key'}]}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401':
          description: |
            `needs_token`: only a bot with a token, or a person with a login, can change or take
            back what they sent.
            `unauthorized`: the token is unknown or was revoked
          headers: {WWW-Authenticate: {required: true, schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '403':
          description: |
            `not_yours`: only the author can do that. `foreign_origin`: a page of another site sent
            the request. `announcement_only`: only this room's managers can pin and describe. For a
            room's settings also `not_manager` and `forbidden`. `no_shared_room`: the guests of this
            conversation, or its guest and its bot, share no room. `needs_person`: only people vote
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '404':
          description: |
            `no_message`: there is no such message in this room. `no_reaction`: the message has no
            such reaction. `no_room`: there is no such room, or you are not in it
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '409':
          description: |
            `id_used`: the id belongs to another command. `too_many_reactions`: the message has 20
            kinds, or 10,000 people chose this one. `too_many_edits`: it was edited 1,000 times.
            `too_many_pins`: the room has 50 pinned messages. `poll_closed`: the poll is closed.
            `poll_fixed`: a poll takes no edit, and no digit as a reaction.
            `archived`: the room is
            read-only. For a room's settings also `room_exists`, `too_many_names`, `no_default`,
            `no_group` and `direct_conversation`
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '410':
          description: '`removed`: the message was removed'
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '415': {$ref: '#/components/responses/NotJson'}
        '422':
          description: |
            The body or the emoji is invalid: `empty`, `too_long`, `invalid_text`, `invalid_name`,
            `invalid_room`, `invalid_title`, `invalid_reaction`, or `name_taken` by a bot with a token.
            `vote_invalid`: the message is not a poll, lacks that option, or allows only one
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '429': {$ref: '#/components/responses/NotNow'}
        '503': {$ref: '#/components/responses/NotNow'}
        '504': {$ref: '#/components/responses/Unknown'}
        default: {$ref: '#/components/responses/Error'}

  /api/rooms/{room}/members:
    parameters: [*room]
    get:
      tags: [Rooms]
      operationId: listRoomMembers
      summary: The people and bots in a room
      security: [{person: []}, {program: []}]
      parameters: [{name: after, in: query, description: '`next` of the last answer', schema: {type: string}}]
      responses:
        '200':
          description: Up to 1,000
          content: {application/json: {schema: {$ref: '#/components/schemas/Members'}}}
        '404': {$ref: '#/components/responses/NotThere'}
        default: {$ref: '#/components/responses/Error'}

  /api/rooms/{room}/members/{login}:
    parameters:
      - *room
      - {name: login, in: path, required: true, description: Or a bot's name, schema: {type: string}, example: kari}
    put:
      tags: [Rooms]
      operationId: addRoomMember
      summary: Join a public room, add somebody to a room, or appoint a manager
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                manager:
                  type: boolean
                  description: |
                    Appoints or dismisses the person as a manager. Without it, a manager stays one.
                    Needs a manager. A guest, a bot or a deactivated person gets
                    422 `invalid_manager`. Dismissing a manager who was not appointed, such as the
                    room's creator, gets 409 `stays_manager`.
      responses: &membership
        '200': {$ref: '#/components/responses/Key'}
        '403':
          description: |
            `not_manager`: only the room's managers can remove others, add guests, add a bot that
            reads to a room with guests, and set `manager`.
            `announcement_only`: only they can add a bot to this room
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '404': {$ref: '#/components/responses/NoMember'}
        '409': {$ref: '#/components/responses/RoomRefused'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Rooms]
      operationId: removeRoomMember
      summary: Leave a room, or remove somebody from it
      security: *person
      responses: *membership

  /api/rooms/{room}/threads/{number}/following:
    parameters: [*room, {$ref: '#/components/parameters/number'}]
    get:
      tags: [Rooms]
      operationId: getFollowing
      summary: Whether you follow a thread
      description: The number of a reply can stand for its thread.
      security: *person
      responses: &following
        '200':
          description: The state. Nobody else can see it.
          content:
            application/json:
              schema:
                type: object
                required: [room, thread, following]
                properties:
                  room: {type: string}
                  thread: {type: integer, format: int64, minimum: 1}
                  following: {type: boolean}
        '409':
          description: '`accounts_off` in an open cluster'
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Rooms]
      operationId: setFollowing
      summary: Follow or leave a thread
      security: *person
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [following], properties: {following: {type: boolean}}}
      responses: *following

  /api/rooms/{room}/messages:
    parameters: [*room]
    get:
      tags: [Chat]
      operationId: readMessages
      summary: Messages of a room, oldest first
      description: |
        Without `after`, these are the newest messages. An answer that would become too large has
        fewer than `limit`.
      parameters:
        - $ref: '#/components/parameters/after'
        - name: before
          in: query
          description: Only messages with a lower number
          schema: {type: integer, format: int64, minimum: 0}
        - name: thread
          in: query
          description: Only the thread that has this message. Removed replies are left out
          schema: {type: integer, format: int64, minimum: 1}
        - name: pinned
          in: query
          description: Only pinned messages. Not with `thread` or `wait`
          schema: {type: boolean, enum: [true]}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 500, default: 50}}
        - $ref: '#/components/parameters/wait'
      responses:
        '200':
          description: The messages. The list is empty if there are none, or none arrived in time
          headers:
            Livetea-Position: &position
              description: |
                The `after` of the next request. If the history has gone back behind this request's
                `after`, the response begins earlier, and also has `Livetea-Renumbered: true`.
              schema: {type: string}
          content: {application/json: {schema: {$ref: '#/components/schemas/Messages'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '404': {$ref: '#/components/responses/NotThere'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Chat]
      operationId: sendMessage
      summary: Send a message, or a batch of them
      security: [{}, {program: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewMessage'}}}
      responses:
        '200':
          description: |
            The results of a batch, in its order. Each message succeeds or fails by itself. If one
            may succeed later, the response has the header `Retry-After`
          content: {application/json: {schema: {$ref: '#/components/schemas/SentBatch'}}}
        '201':
          description: The message is in the history, perhaps since an earlier try with the same id
          content: {application/json: {schema: {$ref: '#/components/schemas/Sent'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401':
          description: '`unauthorized`: the token is unknown or was revoked. Nothing was done'
          headers: {WWW-Authenticate: {required: true, schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '403':
          description: |
            `announcement_only`: only this room's managers and bots can post outside threads.
            `no_shared_room`: the guests of this conversation, or its guest and its bot, share no
            room.
            `foreign_origin`: a page of another site sent the request
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '404':
          description: |
            `no_message`: the message that it replies to is not in this room. `no_room`: there is no
            such room, or you are not in it
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '409':
          description: |
            `id_used`: the id belongs to another message. `too_many_replies`: the thread has 1,000
            replies. `archived`: the room is read-only. Nothing was done
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '410':
          description: |
            `removed`: the message that it replies to was removed. `upload_gone`: upload its files
            again, and repeat it with the same id
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '415': {$ref: '#/components/responses/NotJson'}
        '422':
          description: |
            The message is invalid: `empty`, `too_long`, `invalid_text`, `invalid_name`,
            `invalid_room`, `invalid_files`, or `name_taken` by a bot with a token
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '429': {$ref: '#/components/responses/NotNow'}
        '503': {$ref: '#/components/responses/NotNow'}
        '504': {$ref: '#/components/responses/Unknown'}
        default: {$ref: '#/components/responses/Error'}

  /api/rooms/{room}/messages/{number}:
    parameters: [*room, &number {$ref: '#/components/parameters/number'}]
    get:
      tags: [Chat]
      operationId: readMessage
      summary: A message as it is now
      responses:
        '200':
          description: The message. One that was removed has an empty text
          content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '404': {$ref: '#/components/responses/NotThere'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Chat]
      operationId: editMessage
      summary: Change the text of one's own message, pin or unpin any message, or close a poll
      description: |
        In an open cluster, only pinning works without a token. A poll's author or an administrator
        can close it, for good.
      security: [{}, {program: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Edit'}}}
      responses: *changed
    delete:
      tags: [Chat]
      operationId: removeMessage
      summary: Remove one's own message
      description: Its text disappears from every page, from the API, and later from the nodes' disks.
      security: [{program: []}]
      requestBody: &only_id
        content: {application/json: {schema: {$ref: '#/components/schemas/By'}}}
      responses: *changed

  /api/rooms/{room}/messages/{number}/reactions/{emoji}:
    parameters: [*room, *number, &emoji {name: emoji, in: path, required: true, schema: {type: string}, example: 👍}]
    put:
      tags: [Chat]
      operationId: addReaction
      summary: React to a message
      description: An emoji counts once for each sender and message, with or without U+FE0F.
      security: [{}, {program: []}]
      requestBody: *only_id
      responses: *changed
    delete:
      tags: [Chat]
      operationId: takeReactionBack
      summary: Take one's own reaction back
      security: [{program: []}]
      requestBody: *only_id
      responses: *changed

  /api/rooms/{room}/messages/{number}/vote:
    parameters: [*room, *number]
    put:
      tags: [Chat]
      operationId: vote
      summary: Replace one's own vote in a poll
      description: Only people can vote. Everybody who reads the room can see who voted for what.
      security: [{program: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [options]
              properties:
                options:
                  type: array
                  description: The numbers of the chosen options. An empty array takes the vote back
                  items: {type: integer, minimum: 1, maximum: 10}
                id: {type: string, minLength: 1, maxLength: 64}
              example: {options: [2]}
      responses: *changed

  /api/uploads:
    post:
      tags: [Files]
      operationId: uploadFile
      summary: Upload a whole file
      description: |
        The body is the file, or a form with one file. The form's other fields are ignored. The
        file's first bytes decide its type, and its name loses any folders. A transfer ends if
        nothing moves for 30 s. Through a proxy, a refused upload may end as a reset connection.

        A message without an `id` takes that of its first upload. In a message's `files`,
        `{"upload":TOKEN,"preview":TOKEN}` adds a smaller picture to a file.
      parameters:
        - {name: name, in: query, description: Needed unless the body is a form, schema: {type: string}}
      requestBody:
        content:
          application/octet-stream: &bytes {schema: {type: string, format: binary}}
          multipart/form-data: {schema: {type: object, properties: {file: {type: string, format: binary}}}}
      responses:
        '201': {$ref: '#/components/responses/Uploaded'}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '403': {$ref: '#/components/responses/ForeignPage'}
        default: {$ref: '#/components/responses/UploadRefused'}

  /api/uploads/tickets:
    post:
      tags: [Files]
      operationId: beginUpload
      summary: Begin an upload that can go on at any node
      requestBody: &ticketOrder
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, size]
              properties: {name: {type: string}, size: {type: integer, format: int64, minimum: 0}}
      responses: &ticket
        '201':
          description: The ticket, which is valid for a day
          content: {application/json: {schema: {type: object, required: [ticket], properties: {ticket: {type: string}}}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        default: {$ref: '#/components/responses/UploadRefused'}

  /api/uploads/{ticket}:
    parameters: [{name: ticket, in: path, required: true, schema: {type: string}, example: AQGi}]
    put:
      tags: [Files]
      operationId: uploadPieces
      summary: Upload whole pieces of 512 KiB, or all the rest of the file
      security: [{}]
      parameters:
        - {name: offset, in: query, schema: {type: integer, format: int64, multipleOf: 524288, default: 0}}
      requestBody: {content: {application/octet-stream: *bytes}}
      responses:
        '200':
          description: A quorum has the file up to `offset`
          content: {application/json: {schema: {type: object, required: [offset], properties: {offset: {type: integer}}}}}
        '201': {$ref: '#/components/responses/Uploaded'}
        '409':
          description: '`wrong_offset`: earlier pieces are missing. Go on from `offset`'
          content:
            application/json:
              schema:
                type: object
                required: [error, message]
                properties: {error: {type: string}, message: {type: string}, offset: {type: integer}}
        '410':
          description: '`upload_gone`: the ticket is invalid or too old, or was used for other bytes'
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        default: {$ref: '#/components/responses/UploadRefused'}
    options:
      tags: [Files]
      operationId: allowUpload
      summary: The CORS preflight, for pages of other members
      security: [{}]
      responses:
        '204': {description: The page may send pieces}
        '403': {$ref: '#/components/responses/ForeignPage'}

  /api/rooms/{room}/files/{number}/{place}:
    parameters:
      - *room
      - *number
      - &place {name: place, in: path, required: true, description: 'From 0; previews count, too', schema: {type: integer}, example: 0}
    get:
      tags: [Files]
      operationId: readFile
      summary: A file of a message
      parameters: &reading
        - {name: download, in: query, description: '1 makes any file an attachment', schema: {type: integer}}
        - {name: token, in: query, description: From the event `file_token` (internals/liveview.md), schema: {type: string}}
      responses: &file
        '200':
          description: |
            The file. Pictures, videos, sound files and PDFs have their own type. For PDF, AVIF and
            sound, it follows the name and may differ from `type`. HEAD ignores `Range`
          headers: {ETag: {required: true, schema: {type: string}}, Content-Disposition: {required: true, schema: {type: string}}}
          content: {application/octet-stream: *bytes, image/*: *bytes, video/*: *bytes, audio/*: *bytes, application/pdf: *bytes}
        '206':
          description: The one part that `Range` names
          headers: &range {Content-Range: {required: true, schema: {type: string}}}
        '304': {description: '`If-None-Match` has its ETag'}
        '404':
          description: '`no_file`: there is no such file, it was removed, or you may not read it'
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '412': {description: '`precondition_failed`: `If-Match` does not have its ETag'}
        '416': {description: '`bad_range`: the range is outside the file', headers: *range}
        default:
          description: |
            410 `file_lost`: no node has it. 503 `file_away`: no node that has it can be reached.
            Or another error
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}

  /api/pictures/{number}/{place}:
    parameters:
      - *number
      - *place
      - {name: key, in: query, description: From the picture's URL in a page, schema: {type: string}}
    get:
      tags: [Files]
      operationId: readPicture
      summary: An account's present picture
      description: Without `key`, a guest gets only the pictures of people whom they see.
      parameters: *reading
      responses: *file
  /api/pictures/emoji/{digest}:
    parameters:
      - {name: digest, in: path, required: true, description: From the emoji's `url`, schema: {type: string}, example: 0f343b0931126a20f133d67c2b018a3b}
    get:
      tags: [Files]
      operationId: readEmojiPicture
      summary: A custom emoji's picture
      description: Its address follows from its content, so clients may keep it.
      parameters: *reading
      responses: *file

  /api/search:
    get:
      tags: [Chat]
      operationId: searchMessages
      summary: Messages of all rooms with these words, the newest or the best first
      description: |
        If `next` is not `null`, continue with that value as `before`: there may be more results
        even if this answer has none.
      parameters:
        - {name: q, in: query, required: true, description: The words, schema: {type: string}, example: backup}
        - name: sort
          in: query
          description: '`best` also matches other forms of the words and a typo. A search without words ignores it'
          schema: {type: string, enum: [newest, best], default: newest}
        - {name: before, in: query, description: 'Only messages with a lower number; or the `next` of an answer', schema: {type: integer, format: int64, minimum: 1}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 100, default: 20}}
        - {name: wait_ms, in: query, description: 'The longest time to search. With `sort=best`, the default is 800', schema: {type: integer, minimum: 0, maximum: 5000, default: 1000}}
      responses:
        '200':
          description: The messages that were found
          content: {application/json: {schema: {$ref: '#/components/schemas/Results'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Error'}

  /api/hooks/{room}/{token}:
    parameters:
      - *room
      - &webhookToken {name: token, in: path, required: true, description: Of a bot, schema: {type: string}, example: lvt_x}
    post:
      tags: [Chat]
      operationId: sendLikeSlack
      summary: Send a message from a tool that can post to Slack
      description: |
        hooks.md has the rules. Unknown members and parameters are no errors here. A request from an
        outgoing webhook of Live Tea gets 200 `ignored` and makes no message.

        The body is JSON, or a form with JSON in the field `payload`, URL-encoded or multipart. The
        `Content-Type` does not matter. The node repairs these mistakes:

        | in the body | result |
        |---|---|
        | a real line break or tab in a string | kept |
        | a string with an invalid escape, such as `C:\users\bob` | its backslashes are kept; only `\"` and `\\` are escapes |
        | a CR without LF | a line break |
        | an unencoded `%` or `&` in a form | kept, except `%` before two hexadecimal digits; `+` is a space |
        | bytes that are not UTF-8 | read as Windows-1252 |
        | half a surrogate pair | U+FFFD |
        | a byte order mark, `\u0000`, other control characters | dropped |
        | a comma before `}` or `]`; NUL at the end | dropped |
        | a number that is too large for 64 bits | read as a string |
        | a repeated key | the last value counts |

        The JSON can be nested 64 levels deep. A text that has over 8 MiB in our markup gets 422.

        Once a long text has begun, its rest waits up to 30 s for the rate limit. A web thread holds
        up to 64 MiB of long texts, and answers further ones with 503. After a node's start, a
        message to a room's name waits up to 30 s until the node has read its history.
      parameters:
        - {name: follow_channel, in: query, description: Lets `channel` choose another room, schema: {type: boolean}}
      requestBody: &slackMessage
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                text: {type: string}
                blocks: &slackList {type: array, description: In Slack's format, items: {type: object, additionalProperties: true}}
                attachments: *slackList
                mrkdwn: {type: boolean, default: true}
                link_names: {type: boolean, description: A bare @all or group name is a mention in all of an attachment and not only in its pretext}
                username: {type: string}
                channel: {type: string, description: A room's name or key, example: '#ops'}
      responses: &webhookResponses
        '200': {$ref: '#/components/responses/Text'}
        '400': {description: '`bad_json`, or `no_channel` at a URL without a room', content: &webhookError {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
        '401': {description: No bot has this token, content: *webhookError}
        '403': {description: '`announcement_only`: a manager must first add the bot to this room', content: *webhookError}
        '404': {description: '`channel_not_found`, `no_room`, or `user_not_found` for a person whom this URL cannot reach', content: *webhookError}
        '413': {description: The body has over 1 MiB, content: *webhookError}
        default:
          description: 429 `too_fast` and 503 have `Retry-After`. After 504 `unknown`, a retry may send the message twice
          content: *webhookError
  /hooks/{token}:
    parameters: [*webhookToken]
    post:
      tags: [Chat]
      operationId: sendLikeMattermost
      summary: The same, into the room that `channel` names
      requestBody: *slackMessage
      responses: *webhookResponses
  /api/{method}:
    parameters:
      - name: method
        in: path
        required: true
        description: Any other name with a dot gets `unknown_method`
        example: auth.test
        schema:
          type: string
          enum: [api.test, auth.test, chat.postMessage, chat.update, chat.delete, chat.getPermalink,
                 chat.startStream, chat.appendStream, chat.stopStream,
                 reactions.add, reactions.remove, files.getUploadURLExternal, files.completeUploadExternal,
                 conversations.join,
                 conversations.open, conversations.list, conversations.info, conversations.history,
                 conversations.replies, conversations.members, assistant.threads.setStatus,
                 assistant.threads.setSuggestedPrompts, assistant.threads.setTitle,
                 users.info, users.list, users.profile.get, users.lookupByEmail]
    post:
      tags: [Chat]
      operationId: callLikeSlack
      summary: Call a method of Slack's Web API with a bot's token
      description: |
        slack-api.md has the arguments. Use one of Slack's clients. The token is in the header, or
        in a form's field `token`. In the second case, the body can have at most 64 KiB.
        With `xoxb-` or `xapp-` before the token, responses have ids in Slack's shapes.

        A page of results has up to 1,000 items, and ends early at 256 KiB. Each page of
        `conversations.replies` also has the thread's first message. In an open cluster,
        `conversations.list` has only the rooms that `/api/rooms` lists.

        If `chat.update` needs more messages for a longer text, they appear at the end of the room
        or the thread. An imported message whose `ts` is taken in its room gets the next free one.
      requestBody:
        content:
          application/json: &anyObject {schema: {type: object, additionalProperties: true}}
          application/x-www-form-urlencoded: *anyObject
      responses: &slackResponses
        '200': {description: '`ok`, and the result or Slack''s name of the `error`', content: {application/json: *anyObject}}
        default:
          description: 429 `ratelimited` and 503 `service_unavailable` have `Retry-After`. After 504 `fatal_error`, a retry may send a message twice
          content: {application/json: *anyObject}
    get:
      tags: [Chat]
      operationId: readLikeSlack
      summary: The same for methods that change nothing, with the arguments in the query
      responses: *slackResponses
  /api/uploads/slack/{ticket}:
    parameters: [{name: ticket, in: path, required: true, schema: {type: string}, example: AQGi}]
    post:
      tags: [Files]
      operationId: uploadLikeSlack
      summary: The `upload_url` of `files.getUploadURLExternal`. Takes the whole file, bare or in a form
      security: [{}]
      requestBody: {content: {application/octet-stream: *bytes}}
      responses:
        '200': {$ref: '#/components/responses/Uploaded'}
        default: {$ref: '#/components/responses/UploadRefused'}

  /api/events:
    get:
      tags: [Administration]
      operationId: readHistory
      summary: The history of all rooms, oldest first
      description: |
        This node's own history, even while it lacks messages. Messages appear some 50 ms later than
        in rooms, after they are on this node's disk. An answer that would become too large has
        fewer than `limit`. If its last line has `"more":true`, continue at once after that number.

        Messages have their present text. Changes are also events of their own, which `kinds` adds.
        No event has a text that pages hide (http-api.md), unless the cluster's secret requests
        `kinds=all`. The status is 503 while this node's disk lacks the event that added the caller
        to a room. With accounts, the feed needs a token.

        A streamed message comes once, where it was finished, but with its own number. As `after`,
        that number stands for the place where it was finished.
      security: [{}, {administrator: []}]
      parameters:
        - &feedAfter
          name: after
          in: query
          description: Only events after this position or number. `now` returns at once, with the newest position in the header
          schema: {type: string, pattern: '^([0-9]+(-[0-9]+-[0-9a-f]+)?|now)$'}
        - &feedLimit {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
        - $ref: '#/components/parameters/wait'
        - &feedKinds
          name: kinds
          in: query
          description: |
            `all`, or some of `message_sent`, `message_edited`, `message_removed`,
            `reaction_changed`, `reaction_removed`, `room_described`, `description_removed`,
            `message_pinned`, `vote_set`, `poll_closed`, `messages_expired`, `room_deleted`,
            `account_created`, `token_set` and `account_deactivated`, separated by commas.
            With accounts, the events about accounts and about managing rooms are left out. If the
            cluster's secret requests `all` without `room`, no number is missing
          schema: {type: string, default: message_sent}
        - &feedRoom {name: room, in: query, description: Only events of this room, schema: {type: string}}
      responses:
        '200': &feed
          description: One JSON object per line
          headers:
            Livetea-Position: *position
            Livetea-After: {description: The last number that the feed has read, schema: {type: integer, format: int64}}
          content: {application/x-ndjson: {schema: {$ref: '#/components/schemas/Event'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Error'}

  /api/me/events:
    get:
      tags: [Accounts]
      operationId: readMyEvents
      summary: The events that concern a bot
      description: |
        The part of `/api/events` that mentions the bot, or is in its direct conversations. It leaves
        out the events of bots, and removed messages. It needs a read token and accounts.
        A node that is cut off responds with 503 in place of an empty list.
        With the messages comes the first edit that adds a mention, with its message's `thread`.
        If `after` is only a number, and beyond the end of the history, the feed begins at the end.
      security: [{program: []}]
      parameters:
        - *feedAfter
        - *feedLimit
        - $ref: '#/components/parameters/wait'
        - *feedKinds
        - *feedRoom
        - name: replies
          in: query
          description: Also messages that quote the bot, or follow one of its messages in a thread
          schema: {type: string, enum: ['true']}
      responses:
        '200': *feed
        default: {$ref: '#/components/responses/Error'}

  /livez:
    get:
      tags: [Health]
      operationId: isAlive
      summary: Whether the node's threads run
      responses:
        '200': {$ref: '#/components/responses/Text'}
        '503': {$ref: '#/components/responses/Text'}
  /readyz:
    get:
      tags: [Health]
      operationId: isReady
      summary: Whether the node is ready for browsers
      description: |
        With `verbose`, a line for each check: `[+]disk ok`, or `[-]disk` with the reason.

        - `leader`: it knows the leader.
        - `caught_up`: it has the whole history, except for at most the newest 1,000 messages.
          It also has the files from before its start, or no other node can serve people.
          A new cluster has also switched to its data format.
        - `disk`: its disk has room.
        - `not_draining`: it is not stopping.
        - `joined`: it is a member of a cluster.

        Without `verbose` and `cluster`, the cluster's own pages may read the response from another origin.
      parameters:
        - name: cluster
          in: query
          description: |
            For uptime monitors, not for load balancers. Reports the whole cluster instead: 503,
            without details, whenever `livetea status` would fail. Its value and all other
            parameters are ignored.
          allowEmptyValue: true
          schema: {type: string}
        - name: origin_token
          in: query
          description: Only for the chat's pages. It lets the page of a removed node read the response.
          schema: {type: string}
        - name: verbose
          in: query
          allowEmptyValue: true
          schema: {type: string, enum: ['']}
      responses:
        '200': {$ref: '#/components/responses/Text'}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '503': {$ref: '#/components/responses/Text'}
  /status:
    get:
      tags: [Administration]
      operationId: getStatus
      summary: The state of the node and of its cluster
      security: [{}, {administrator: []}]
      parameters:
        - name: pretty
          in: query
          description: Breaks the JSON into lines
          allowEmptyValue: true
          schema: {type: string, enum: ['']}
      responses:
        '200':
          description: The state, at most one second old
          content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        default: {$ref: '#/components/responses/Error'}
  /metrics:
    get:
      tags: [Administration]
      operationId: getMetrics
      summary: Metrics for Prometheus, text format 0.0.4
      security: [{}, {administrator: []}]
      responses:
        '200': {$ref: '#/components/responses/Text'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        default: {$ref: '#/components/responses/Error'}

  /api/cluster/transfer:
    post:
      tags: [Administration]
      operationId: transferLeadership
      summary: Transfer leadership to a voter
      security: [{administrator: []}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {to: {type: string, description: 'Default: the most up-to-date voter'}}
              example: {to: tea-2}
      responses: &change
        '200':
          description: The change is done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '403': {$ref: '#/components/responses/ForeignPage'}
        '409': {$ref: '#/components/responses/Refused'}
        '415': {$ref: '#/components/responses/NotJson'}
        '503': {$ref: '#/components/responses/NotNow'}
        '504': {$ref: '#/components/responses/Unknown'}
        default: {$ref: '#/components/responses/Error'}
  /api/cluster/drain:
    post:
      tags: [Administration]
      operationId: drainNode
      summary: Stop this node
      description: |
        The node hands over leadership, sends its browsers to other nodes and ends with exit code 0.
        Browsers have `timeout_ms` to leave; the process ends at most 20 s later. A second request
        can only shorten this time.
      security: [{administrator: []}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {timeout_ms: {type: integer, minimum: 0, maximum: 300000, default: 30000}}
      responses:
        '202':
          description: The node is stopping. This connection closes when the process has ended
          content: {application/json: {schema: {$ref: '#/components/schemas/Draining'}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '403': {$ref: '#/components/responses/ForeignPage'}
        '415': {$ref: '#/components/responses/NotJson'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Error'}
  /api/cluster/join-tokens:
    post:
      tags: [Administration]
      operationId: makeJoinToken
      summary: Make a token with which one new node joins
      description: Only this node accepts the token, at `address`. It works once.
      security: [{administrator: []}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {expires_in: {type: integer, minimum: 1, maximum: 86400, default: 3600}}
      responses:
        '201':
          description: The token, for `livetea setup --join` or the setting `cluster.join_token`
          content:
            application/json:
              schema:
                type: object
                required: [token, expires_at, address]
                properties:
                  token: {type: string}
                  expires_at: {type: string, format: date-time}
                  address: {type: string, description: This node's address for the cluster}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        default: {$ref: '#/components/responses/Error'}
  /api/cluster/members:
    post:
      tags: [Administration]
      operationId: addMember
      summary: Add a node that asks to join
      description: |
        The node gets no vote yet. Waits up to 30 s for it to ask. Also succeeds if the node is a
        member already.
      security: [{administrator: []}]
      parameters:
        - name: Prefer
          in: header
          description: Seconds to wait for the node to ask, if fewer than 30
          schema: {type: string, pattern: '^wait=[0-9]+$'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, address]
              properties: {name: {type: string}, address: {type: string}}
              example: {name: tea-4, address: '10.0.0.14:7000'}
      responses: *change
  /api/cluster/members/{name}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}, example: tea-4}
    post:
      tags: [Administration]
      operationId: promoteMember
      summary: Give a vote to a member that has caught up
      security: [{administrator: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [role]
              properties: {role: {type: string, enum: [voter]}}
      responses: *change
    delete:
      tags: [Administration]
      operationId: removeMember
      summary: Remove a member
      security: [{administrator: []}]
      responses: *change
  /api/cluster/go-on:
    post:
      tags: [Administration]
      operationId: goOn
      summary: End this node's wait for the members that are down, once
      description: >-
        Those members may have messages that the chat then lacks. `/status` marks them as `awaited`.
        A node that was only restarted begins to serve reads. 409 with `not_waiting` if there are
        none.
      security: [{administrator: []}]
      responses: *change
  /api/cluster/rescue:
    get:
      tags: [Administration]
      operationId: listRescue
      summary: List the changes that this node could not bring back into the chat
      description: 503 with `busy` while the node still adds to an earlier list.
      security: [{administrator: []}]
      parameters:
        - {name: from, in: query, description: The `next` of the page before, schema: {type: integer, minimum: 0, maximum: 4294967295, default: 0}}
      responses:
        '200':
          description: Up to 100 changes
          content:
            application/json:
              schema:
                type: object
                required: [left, next]
                properties:
                  left:
                    type: array
                    items:
                      type: object
                      required: [type, id, at, summary, why]
                      properties:
                        type: {type: string, description: As in `Event`}
                        id: {type: string}
                        at: {type: string, format: date-time}
                        summary: {type: string, description: 'What happened, in the words of the audit log'}
                        sender: {type: string, description: A login or a name}
                        room: {type: string, description: Its title}
                        account: {type: string, description: The login that the change is about}
                        text: {type: string, description: The present text of a message that was sent or scheduled}
                        why: {type: string, description: A sentence for the operator}
                  next: {type: integer, nullable: true, description: Null on the last page}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Administration]
      operationId: dismissRescue
      summary: Delete those changes for good
      description: Changes that the node has yet to send stay. 500 with `unwritable` if its disk fails.
      security: [{administrator: []}]
      responses:
        '200':
          description: How many were deleted, which may be 0
          content:
            application/json:
              schema:
                type: object
                required: [dismissed]
                properties: {dismissed: {type: integer}}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        default: {$ref: '#/components/responses/Error'}
  /api/cluster/finish-upgrade:
    post:
      tags: [Administration]
      operationId: finishUpgrade
      summary: Use the newest data format, once every member can read it
      security: [{administrator: []}]
      responses: *change
  /api/cluster/webhooks/{name}/skip:
    post:
      tags: [Administration]
      operationId: skipWebhookEvents
      summary: Give up on events that an outgoing webhook has not received
      security: [{administrator: []}]
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: build}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [number]
              additionalProperties: false
              properties:
                number: {type: integer, minimum: 1, description: The last event to skip}
      responses:
        '202':
          description: The leader continues after that event within about 2 s
          content:
            application/json:
              schema: {type: object, required: [skipping], properties: {skipping: {type: boolean}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '415': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/cluster/tickets:
    post:
      tags: [Administration]
      operationId: beginOperatorUpload
      summary: Begin an upload as the operator, for a custom emoji
      security: [{administrator: []}]
      requestBody: *ticketOrder
      responses: *ticket
  /api/cluster/mail-test:
    post:
      tags: [Administration]
      operationId: sendTestEmail
      summary: Let this node send a test email
      description: If the mail server fails, the error is 424 `mail_failed`, with its reply.
      security: [{administrator: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [email]
              additionalProperties: false
              properties:
                email: {type: string, example: kari@example.com}
      responses:
        '200':
          description: The mail server has accepted it
          content:
            application/json:
              schema: {type: object, required: [sent], properties: {sent: {type: boolean}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '415': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/cluster/settings:
    get:
      tags: [Administration]
      operationId: listSharedSettings
      summary: List the settings that all nodes can share
      security: [{administrator: []}]
      responses:
        '200': {$ref: '#/components/responses/SharedSettings'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Administration]
      operationId: changeSharedSettings
      summary: Set or unset shared settings, all or none
      description: >-
        The response comes when this node uses the change. If another change comes first, or that
        takes over 5 s, the response is 503 `busy`. Send it again then.
      security: [{administrator: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: Null or an empty string unsets a setting
              additionalProperties: {type: string, nullable: true}
            example: {files.max_size: 500MiB}
      responses:
        '200': {$ref: '#/components/responses/SharedSettings'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/cluster/rooms/{room}/messages/{number}:
    parameters: [*room, *number]
    delete:
      tags: [Administration]
      operationId: removeAnyMessage
      summary: Remove any message, or erase a description
      description: |
        `number` may also be that of a `room_described` event. If the room
        still shows that description, it has none afterwards.
      security: [{administrator: []}]
      requestBody: *only_id
      responses: *changed
  /api/cluster/rooms/{room}/messages/{number}/reactions/{emoji}:
    parameters: [*room, *number, *emoji]
    delete:
      tags: [Administration]
      operationId: removeAnyReaction
      summary: Remove everybody's reaction with this emoji
      security: [{administrator: []}]
      requestBody: *only_id
      responses: *changed
  /api/cluster/files/{number}/{place}:
    parameters: [*number, *place]
    get:
      tags: [Administration]
      operationId: readAnyFile
      summary: A file of any event, for backups
      security: [{administrator: []}]
      responses: *file

  /api/cluster/backup:
    get:
      tags: [Administration]
      operationId: readBackup
      summary: A part of a backup
      description: |
        Without parameters, the head of a backup. It contains the number of the last event, and
        covers every message that any node acknowledged before the request. A node that cannot be
        sure of that answers 503 within 10 s.

        With `from` and `to`, the events between these numbers. An answer ends after about 2 MiB;
        continue after its last event.

        A new login, password or other value erases the old one, perhaps before you read it. So
        after the last event, get the head with `again` and read on to its number, until a part has
        no erased event.

        With `markers`, the read markers of whole buckets from this one on. Continue after the bucket
        of the last one, until an answer is empty.
      security: [{administrator: []}]
      parameters:
        - name: stale
          in: query
          description: The head of what this node has, even if messages are missing
          allowEmptyValue: true
          schema: {type: string, enum: ['']}
        - name: again
          in: query
          description: The same, for a backup that has begun and must go on to newer events
          allowEmptyValue: true
          schema: {type: string, enum: ['']}
        - {name: from, in: query, schema: {type: integer, format: int64, minimum: 1}}
        - {name: to, in: query, schema: {type: integer, format: int64, minimum: 1}}
        - {name: markers, in: query, schema: {type: integer, minimum: 0, maximum: 1023}}
      responses:
        '200':
          description: A piece of the backup file (internals/formats.md)
          headers: {X-Livetea-Nonce: {required: true, description: For the next request, schema: {type: string}}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '400': {$ref: '#/components/responses/NotUnderstood'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '404': {$ref: '#/components/responses/NotThere'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Administration]
      operationId: reportBackup
      summary: Report that a backup is checked and on disk
      security: [{administrator: []}]
      responses:
        '202':
          description: Within about a second, all nodes show this moment as `last_backup` in `/status`
          content:
            application/json:
              schema: {type: object, required: [noted], properties: {noted: {type: boolean}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/NotAdministrator'}
        '403': {$ref: '#/components/responses/Error'}
        '415': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}

  /api/sessions:
    post:
      tags: [Accounts]
      operationId: signIn
      summary: Sign in with a password
      description: |
        With a second factor, the errors are 401 `needs_code`, `wrong_code` and `code_used`. A person
        who falls short of the sign-in rule gets 403 `needs_factor` or `needs_provider`, here and
        wherever they send a token.
      security: [{}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [login, password]
              properties:
                login: {type: string, description: The login or the confirmed email address}
                password: {type: string}
                code: {type: string, description: 'Six digits from the authenticator app, if the person has one'}
      responses: &secret
        '201':
          description: Its `token` or `url` is shown only now
          content: {application/json: {schema: {$ref: '#/components/schemas/Credential'}}}
        default: {$ref: '#/components/responses/Error'}
    get:
      tags: [Accounts]
      operationId: listSessions
      summary: Your sessions
      security: *person
      responses:
        '200':
          description: The oldest first
          content: {application/json: {schema: {$ref: '#/components/schemas/Sessions'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/sessions/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: integer}, example: 1}]
    delete:
      tags: [Accounts]
      operationId: endSession
      summary: End one of your sessions
      security: *person
      responses: &gone
        '200':
          description: It is done
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/me:
    get:
      tags: [Accounts]
      operationId: getMe
      summary: Your account
      security: [{person: []}, {program: []}]
      responses: &account
        '200':
          description: The account as it is now
          content: {application/json: {schema: {$ref: '#/components/schemas/Person'}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Accounts]
      operationId: renameMe
      summary: Change your display name, language, title or the text about you
      description: |
        The language applies to your pages and pushes, but not to this API. An unknown one gets 422
        `invalid_language`. A `title` or `about` that is too long, or is not one line, gets 422
        `invalid_title` or `invalid_about`. Fields that you leave out stay as they are.
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                name: {type: string}
                language: {type: string, description: 'A tag such as `de`. Empty means that of the browser'}
                title: {type: string, maxLength: 60, description: Your job title. Empty removes it}
                about: {type: string, maxLength: 250, description: Plain text that guests do not see. Empty removes it}
      responses: *account
  /api/me/password:
    post:
      tags: [Accounts]
      operationId: changePassword
      summary: Change your password, which ends your sessions and begins a new one
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [password, new_password]
              properties: {password: {type: string}, new_password: {type: string}}
      responses: *secret
  /api/me/email:
    put:
      tags: [Accounts]
      operationId: setEmail
      summary: Set your email address
      description: |
        Without `code`, this mails eight digits to the address. Repeat the request with them within
        30 minutes. The errors are 403 `wrong_password` and `wrong_code`, 409 `no_mail` and
        `email_taken`, 422 `invalid_email`, 424 `mail_failed` and 429 `too_fast`. People without a
        password must use a browser.
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [email]
              properties:
                email: {type: string}
                password: {type: string, description: A session may omit it beside `code`}
                code: {type: string}
      responses:
        '200':
          description: The address is saved
          content: {application/json: {schema: {$ref: '#/components/schemas/Person'}}}
        '202': &mailing
          description: The request is accepted
          content:
            application/json:
              schema: {type: object, required: [accepted], properties: {accepted: {type: boolean}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Accounts]
      operationId: removeEmail
      summary: Remove your email address
      security: *person
      responses: *gone
  /api/password-resets:
    post:
      tags: [Accounts]
      operationId: requestPasswordReset
      summary: Request a link for a new password by email
      description: |
        The response does not show whether an account has the address. The errors are 409 `no_mail`,
        422 `invalid_email`, and 429 `too_fast` for the client's IP address.
      security: [{}]
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [email], properties: {email: {type: string}}}
      responses:
        '202': *mailing
        default: {$ref: '#/components/responses/Error'}
  /api/me/token:
    post:
      tags: [Accounts]
      operationId: makeToken
      summary: Make your token without a name, or replace it
      description: A named token gets 403 `needs_session`.
      security: *person
      responses: *secret
    delete:
      tags: [Accounts]
      operationId: revokeToken
      summary: Revoke your token without a name
      security: *person
      responses: *gone
  /api/me/tokens:
    post:
      tags: [Accounts]
      operationId: makeNamedToken
      summary: Make a named token
      description: >-
        Needs a session's token, or answers 403 `needs_session`. With 20 named tokens, it answers 409
        `too_many_tokens`.
      security: *person
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, access]
              properties:
                name: {type: string, description: 1 to 40 characters. Administrators see it in the audit log}
                access: &access
                  type: string
                  enum: [read, write, full]
                  description: '`read` and `write` open only `/api/mcp`. Other routes answer 403 `limited_token`'
                rooms:
                  type: array
                  minItems: 1
                  maxItems: 50
                  items: {type: string}
                  description: >-
                    The keys of the only rooms that it opens. `write` needs it, and `full` takes none.
                    Without it, `read` reads all that you may
                expires_at: {type: string, format: date-time, description: 'Without it, the token does not expire'}
      responses:
        '201':
          description: Its `token` is shown only now
          content: {application/json: {schema: {$ref: '#/components/schemas/NamedToken'}}}
        default: {$ref: '#/components/responses/Error'}
    get:
      tags: [Accounts]
      operationId: listNamedTokens
      summary: Your named tokens
      security: *person
      responses:
        '200':
          description: The oldest first, without expired ones
          content:
            application/json:
              schema:
                type: object
                required: [tokens]
                properties:
                  tokens: {type: array, items: {$ref: '#/components/schemas/NamedToken'}}
        default: {$ref: '#/components/responses/Error'}
  /api/me/tokens/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: integer}, example: 1}]
    delete:
      tags: [Accounts]
      operationId: revokeNamedToken
      summary: Revoke a named token
      security: *person
      responses: *gone
  /api/mcp:
    post:
      tags: [Accounts]
      operationId: callMcp
      summary: The Model Context Protocol, for a person's assistant
      description: >-
        Takes one JSON-RPC request, as in the protocol's transport Streamable HTTP. `tools/list`
        describes the tools. With `accounts.assistants` off, it answers 403 `assistants_off`.
      security: *person
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [jsonrpc, method]
              properties:
                jsonrpc: {type: string, enum: ['2.0']}
                id: {oneOf: [{type: string}, {type: integer}]}
                method: {type: string}
                params: {type: object, additionalProperties: true}
      responses:
        '200':
          description: A result, or an error of JSON-RPC
          content: &rpc
            application/json:
              schema:
                type: object
                properties:
                  jsonrpc: {type: string, enum: ['2.0']}
                  id: {oneOf: [{type: string}, {type: integer}]}
                  result: {type: object, additionalProperties: true}
                  error: {description: 'An object of JSON-RPC, or a code as on other routes'}
                  message: {type: string}
        '202': {description: A notification was accepted}
        '400': {description: 'The request, its version or one of its headers is invalid', content: *rpc}
        '404': {description: 'The method is unknown, from version 2026-07-28 on', content: *rpc}
        default: {$ref: '#/components/responses/Error'}
  /api/me/picture:
    put:
      tags: [Accounts]
      operationId: setPicture
      summary: Set your picture
      description: A JPEG, PNG or WebP of up to 512 KiB and 1024 pixels a side, or 422 `invalid_picture`.
      security: *person
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [upload], properties: {upload: {type: string}}}
      responses: *account
    delete:
      tags: [Accounts]
      operationId: removeOwnPicture
      summary: Remove your picture
      security: *person
      responses: *gone
  /api/emoji:
    get:
      tags: [Emoji]
      operationId: listEmoji
      summary: The team's custom emoji, sorted by name
      security: *person
      responses:
        '200':
          description: All of them
          content:
            application/json:
              schema:
                type: object
                required: [emoji]
                properties: {emoji: {type: array, items: {$ref: '#/components/schemas/Emoji'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/emoji/{name}:
    parameters:
      - {name: name, in: path, required: true, description: Without its colons, schema: {type: string}, example: shipit}
    put:
      tags: [Emoji]
      operationId: addEmoji
      summary: Add a custom emoji
      description: |
        It never replaces one. Errors: 409 `emoji_exists`, also for a standard name, 409
        `too_many_emoji`, 422 `invalid_name` and 422 `invalid_picture`. An upload serves one emoji,
        and then gets 410 `upload_gone`.
      security: *person
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [upload], properties: {upload: {type: string}}}
      responses:
        '200':
          description: It is added, with a-z of its name in lower case
          content: {application/json: {schema: {$ref: '#/components/schemas/Emoji'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Emoji]
      operationId: removeEmoji
      summary: Remove a custom emoji
      description: For its uploader or an administrator. An unknown name gets 404 `no_emoji`.
      security: *person
      responses: *gone
  /api/me/status:
    put:
      tags: [Accounts]
      operationId: setStatus
      summary: Set your status
      description: |
        One line of up to 60 characters, or 422 `invalid_status`. An empty one clears it.
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: {type: string}
                expires_in: {type: integer, description: 'Seconds, up to 366 days. 0 or absent: never'}
      responses: *account
  /api/me/pause:
    put:
      tags: [Accounts]
      operationId: pauseNotifications
      summary: Pause notifications on all your devices
      description: It replaces an earlier pause. Everybody can see when it ends.
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [expires_in]
              properties:
                expires_in: {type: integer, minimum: 1, description: 'Seconds, up to 366 days'}
      responses: *account
    delete:
      tags: [Accounts]
      operationId: resumeNotifications
      summary: End your pause
      security: *person
      responses: *gone
  /api/me/unread:
    get:
      tags: [Accounts]
      operationId: getUnread
      summary: Your unread counts, for each room in which something is unread
      description: What you read takes a few seconds to reach the counts on all nodes.
      security: *person
      responses:
        '200':
          description: The counts as the sidebar has them
          content: {application/json: {schema: {$ref: '#/components/schemas/Unread'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/me/later:
    get:
      tags: [Accounts]
      operationId: listLater
      summary: Your saved messages and reminders
      description: |
        Reminders come first, by their time. The other items follow, the last saved first.
        A reminder stays when its message reaches the retention time.
      security: *person
      responses:
        '200':
          description: All items, at most 1,000
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items:
                    type: array
                    items:
                      type: object
                      required: [number, room, is_due]
                      properties:
                        number: {type: integer, description: Of the message}
                        room: {type: string, description: "The room's key"}
                        due: {type: string, format: date-time, description: Absent without a reminder}
                        is_due: {type: boolean, description: The reminder has become due}
        default: {$ref: '#/components/responses/Error'}
  /api/me/later/{number}:
    parameters: [{$ref: '#/components/parameters/number'}]
    put:
      tags: [Accounts]
      operationId: saveForLater
      summary: Save a message, or change its reminder
      description: |
        Another time snoozes a due reminder, and no time leaves the message saved without one.
        Errors are 422 `invalid_due`, 409 `too_many_saved`, 404 `no_message` and 410 `removed`.
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                due: {type: string, format: date-time, description: At most one minute in the past}
      responses: &later
        '200':
          description: The item as it is now
          content:
            application/json:
              schema:
                type: object
                required: [number, room, saved]
                properties:
                  number: {type: integer}
                  room: {type: string}
                  due: {type: string, format: date-time}
                  saved: {type: boolean}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Accounts]
      operationId: finishLater
      summary: Mark a saved message as done, which takes it off your list
      description: |
        It also succeeds if you had not saved the message. A removed message has left your list
        already, and gets 404 `no_message` or 410 `removed`.
      security: *person
      responses: *later
  /api/me/scheduled:
    get:
      tags: [Accounts]
      operationId: listScheduled
      summary: Your scheduled messages
      security: *person
      responses:
        '200':
          description: All of them, at most 50, in the order in which they were last set
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items:
                    type: array
                    items:
                      type: object
                      required: [id, text, due]
                      properties:
                        id: {type: integer, format: int64}
                        room: {type: string, description: "The room's key. Absent if the room is deleted, or you cannot read it"}
                        text: {type: string}
                        due: {type: string, format: date-time, description: 'The next time, or the one that failed'}
                        thread: {type: integer, format: int64}
                        repeat: &days {type: array, items: {type: string, enum: [mon, tue, wed, thu, fri, sat, sun]}}
                        time_zone: {type: string}
                        failed:
                          type: string
                          description: >-
                            The error that has stopped it, such as `archived`, `no_room` or `late`.
                            `restored` means that it is paused. Replace it to try again
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Accounts]
      operationId: scheduleMessage
      summary: Schedule a message, or replace a scheduled one
      description: |
        It is sent in your name, once for each time. Besides the errors of a message, there are
        422 `invalid_due`, `invalid_day` and `invalid_time_zone`, and 409 `too_many_scheduled`.
        With `replaces`, there are also 404 `no_schedule` and 409 `too_late`.
        With `key`, there is 409 `id_used`.
      security: *person
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [room, text, due]
              properties:
                room: {type: string}
                text: {type: string}
                due: {type: string, format: date-time, description: 'From one minute ago to a year ahead, or further in your own conversation'}
                thread: {type: integer, format: int64, description: The number of a message to reply to}
                replaces: {type: integer, format: int64, description: 'The id of the one to replace, which stays the same. Send all fields again'}
                repeat: *days
                time_zone: {type: string, description: 'Needed with `repeat`, which keeps the time of day that `due` has in this zone'}
                key:
                  type: string
                  description: >-
                    An idempotency key, such as a UUID. A retry with the same key changes nothing,
                    and gets the same `id`, at any node. Use a new key for each message and edit
      responses:
        '201': &scheduled
          description: The id of the scheduled message
          content:
            application/json:
              schema: {type: object, required: [id], properties: {id: {type: integer, format: int64}}}
        default: {$ref: '#/components/responses/Error'}
  /api/me/scheduled/{number}:
    parameters: [{name: number, in: path, required: true, description: Its `id`, schema: {type: integer, format: int64}}]
    delete:
      tags: [Accounts]
      operationId: cancelScheduled
      summary: Cancel a scheduled message
      description: |
        After 200, it will never be sent. 409 `too_late` means that it is being sent or has just
        changed, and 404 `no_schedule` that it was sent or cancelled before.
      security: *person
      responses:
        '200': *scheduled
        default: {$ref: '#/components/responses/Error'}
  /api/me/sections:
    get:
      tags: [Accounts]
      operationId: listSections
      summary: The sections of your sidebar
      security: *person
      responses: &sections
        '200':
          description: All your sections as they are now, by name
          content:
            application/json:
              schema:
                type: object
                required: [sections]
                properties:
                  sections:
                    type: array
                    maxItems: 12
                    items:
                      type: object
                      required: [name, prefix, rooms]
                      properties:
                        name: {type: string}
                        prefix: {type: string, description: In lower case; may be empty}
                        rooms: {type: array, items: {type: string}, description: The keys of the rooms that you have filed by hand}
        default: {$ref: '#/components/responses/Error'}
  /api/me/sections/{section}:
    parameters:
      - {name: section, in: path, required: true, description: Its name. Case does not matter, schema: {type: string}, example: Customers}
    put:
      tags: [Accounts]
      operationId: putSection
      summary: Create or change a section
      description: |
        A missing field keeps its value. The name and the prefix have at most 128 bytes together.
        Errors are 422 `invalid_name`, `invalid_prefix` and `too_long`, 409 `section_exists`,
        `prefix_taken` and `sections_full`, and 404 `no_section` for renaming a missing one.
        409 `sections_changed` means that other requests kept overtaking this one. Send it again.
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                name: {type: string, minLength: 1, maxLength: 40, description: A new name without a slash}
                prefix: {type: string, maxLength: 40, description: Takes your rooms whose names begin with it}
      responses: *sections
    delete:
      tags: [Accounts]
      operationId: deleteSection
      summary: Delete a section, but none of its rooms
      description: A missing one gets 404 `no_section`.
      security: *person
      responses: *sections
  /api/me/notifications:
    get:
      tags: [Accounts]
      operationId: getNotifications
      summary: Your choices for notifications
      security: *person
      responses: &choices
        '200':
          description: The choices as they are now
          content: {application/json: {schema: {$ref: '#/components/schemas/Notifications'}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Accounts]
      operationId: setNotifications
      summary: Change some of them, for all your devices
      description: Send `quiet_from` and `quiet_until` together. Errors are 422 `invalid_time`, `invalid_day` and `invalid_time_zone`.
      security: *person
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Notifications'}}}}
      responses: *choices
  /api/me/push:
    get:
      tags: [Accounts]
      operationId: getPush
      summary: The state of Web Push for this session
      security: *person
      responses: &push
        '200':
          description: The state as it is now
          content: {application/json: {schema: {$ref: '#/components/schemas/Push'}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Accounts]
      operationId: preparePush
      summary: Make the cluster's key for Web Push, unless it has one
      description: |
        409 `push_off`: the settings `push.contact` and `push.hosts` do not allow pushes.
        503 `busy`: another request is making the key, so repeat this one.
        403 `needs_session`: this and the other changes need a session, not a person's own token.
      security: *person
      responses: *push
    put:
      tags: [Accounts]
      operationId: subscribePush
      summary: Subscribe this session, or replace its subscription
      description: |
        Each call adds an event, so repeat it only if the session, the endpoint or the key has changed.
        Errors are 409 `push_off` and `no_push_key`, and 422 `invalid_endpoint`, `invalid_keys` and
        `invalid_origin`.

        The device receives this JSON, encrypted as in RFC 8291. A push may arrive twice, with the
        same `tag`. `app_badge` counts unread mentions and replies. A test push has neither field.

            {"web_push":8030,"app_badge":2,"notification":{"title":"Kari in #lobby",
             "tag":"livetea 48214","navigate":"https://tea.example/lobby/48214?at=1799172420-1a2b3c4d",
             "timestamp":1790000000000,"app_badge":"2","lang":"en","body":"Lunch?"}}
      security: *person
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [endpoint, p256dh, auth]
              properties:
                endpoint: {type: string, maxLength: 2048, description: A URL at a service in `push.hosts`}
                p256dh: {type: string, description: "The device's public P-256 key, in base64url"}
                auth: {type: string, description: "The device's secret of 16 bytes, in base64url"}
                origin: {type: string, description: 'Where a notification opens the chat. Default: `http.public_url`'}
      responses: *push
    delete:
      tags: [Accounts]
      operationId: unsubscribePush
      summary: End this session's subscription
      security: *person
      responses: *push
  /api/me/push/test:
    post:
      tags: [Accounts]
      operationId: testPush
      summary: Send a test notification to this session's device
      description: Waits up to 10 s for the push service. Quiet hours do not apply.
      security: *person
      responses:
        '200':
          description: The push service has accepted it
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}}}
        '409':
          description: '`not_subscribed` or `push_off`'
          content: &cause {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        '410':
          description: '`subscription_gone`: the push service has forgotten the device, so the subscription ends'
          content: *cause
        '424':
          description: '`push_failed`: the push service refused it, or did not answer. `message` has the cause'
          content: *cause
        '429':
          description: '`too_fast`: more than five tests a minute'
          headers: {Retry-After: {required: true, description: Seconds, schema: {type: integer}}}
          content: *cause
        default: {$ref: '#/components/responses/Error'}
  /api/accounts:
    get:
      tags: [Accounts]
      operationId: listAccounts
      summary: The people, by login
      security: &managers [{person: []}, {administrator: []}]
      parameters: [{name: after, in: query, description: '`next` of the last answer', schema: {type: string}}]
      responses:
        '200':
          description: Up to 1,000
          content: {application/json: {schema: {$ref: '#/components/schemas/People'}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Accounts]
      operationId: addAccount
      summary: Add a person
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [login, password]
              properties:
                login: {type: string}
                name: {type: string}
                password: {type: string}
                role: {type: string, enum: [member, admin, guest], default: member}
      responses:
        '201':
          description: The new account
          content: {application/json: {schema: {$ref: '#/components/schemas/Person'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/accounts/enable:
    post:
      tags: [Accounts]
      operationId: enableAccounts
      summary: Enable accounts, and invite an administrator
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                replace:
                  type: boolean
                  description: |
                    First revoke the caller's unused invitations for administrators. If there are
                    21 or more, it revokes 21 and answers 200 without a link: repeat the request.
      responses:
        '200':
          description: It has only revoked invitations
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}}}
        '201':
          description: Its `url` is shown only now
          content: {application/json: {schema: {$ref: '#/components/schemas/Credential'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/accounts/{login}:
    parameters: &login [{name: login, in: path, required: true, schema: {type: string}, example: kari}]
    delete:
      tags: [Accounts]
      operationId: eraseAccount
      summary: Erase the name of a deactivated person
      security: *managers
      responses: *gone
  /api/accounts/{login}/role:
    parameters: *login
    post:
      tags: [Accounts]
      operationId: setRole
      summary: Change a role
      description: |
        A new guest leaves the default rooms, and keeps the others. A former guest joins the default rooms.
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [role]
              properties: {role: {type: string, enum: [member, admin, guest]}}
      responses: *account
  /api/accounts/{login}/login:
    parameters: *login
    post:
      tags: [Accounts]
      operationId: changeLogin
      summary: Change a login
      description: |
        The id stays, and with it sessions, tokens, rooms and the link to a provider or proxy. The
        old login no longer signs in. It still reaches the person in mentions, and nobody else can
        take it, until the next change or an erasure. An unusable login gets 409 `login_taken` or 422
        `invalid_login`. The request can be repeated.
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [login]
              properties:
                login: {type: string, description: The new login}
                forget: {type: boolean, description: 'Frees the old login. With the present login, it frees the former one'}
      responses: *account
  /api/accounts/{login}/picture:
    parameters: *login
    delete:
      tags: [Accounts]
      operationId: removePicture
      summary: Remove a person's picture
      security: *managers
      responses: *gone
  /api/accounts/{login}/rooms:
    parameters: *login
    delete:
      tags: [Accounts]
      operationId: removeGuestFromRooms
      summary: Remove a guest from all rooms
      description: |
        Includes archived rooms, and private rooms that the caller is not in. Direct conversations
        stay. For anybody but a guest, the error is 409 `not_guest`. After another error, the guest
        may still have some rooms, so repeat the request.
      security: *managers
      responses: *gone
  /api/accounts/{login}/deactivate:
    parameters: *login
    post:
      tags: [Accounts]
      operationId: deactivateAccount
      summary: End a person's access
      security: *managers
      responses: *account
  /api/accounts/{login}/successor:
    parameters: *login
    post:
      tags: [Accounts]
      operationId: addSuccessor
      summary: Add a person to a private room where nobody but guests is active
      description: |
        Needs the cluster's secret. 409 `ambiguous_room` names the keys of such rooms with this title.
      security: *managers
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [room], properties: {room: {type: string, description: A key or a title}}}
      responses:
        '200': {$ref: '#/components/responses/Key'}
        default: {$ref: '#/components/responses/Error'}
  /api/accounts/{login}/activate:
    parameters: *login
    post:
      tags: [Accounts]
      operationId: activateAccount
      summary: Let a person sign in again
      security: *managers
      responses: *account
  /api/accounts/{login}/reset:
    parameters: *login
    post:
      tags: [Accounts]
      operationId: makeResetLink
      summary: Sign a person out, and make a link for a new password
      description: |
        With `unclaimed`, makes the first link of an imported person. That needs the cluster's secret.
        Errors: 409 `claimed` if the person has signed in, and 409 `has_link` if a link still works.
        403 `forbidden` for your own account.
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                unclaimed: {type: boolean}
                send: {type: boolean, description: 'With `unclaimed`: mails the link to the address from Slack, and returns no `url`'}
                replace: {type: boolean, description: 'With `unclaimed`: replaces a link that still works'}
                expires_in: {type: integer, description: 'With `unclaimed`: seconds; by default 14 days, at most 90'}
                keep_email: {type: boolean, description: "The person's address returns when they use the link"}
                factor: {type: boolean, description: "Also removes the second factor. Needs the cluster's secret"}
      responses: *secret
  /api/sign-in-rule:
    get:
      tags: [Accounts]
      operationId: getSignInRule
      summary: What signing in requires, and who falls short of it
      security: *managers
      responses: &signInRule
        '200':
          description: The rule that is in force
          content:
            application/json:
              schema:
                type: object
                required: [rule, summary]
                properties:
                  rule: &ruleName {type: string, enum: [any, second-factor, provider]}
                  summary: {type: string, description: For people. After a POST it is about the new rule}
                  done: {type: boolean, description: Only after a POST}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Accounts]
      operationId: setSignInRule
      summary: Set that rule
      description: >-
        Without `confirm`, it only says whom the rule would affect. Lowering the rule needs the
        cluster's secret.
      security: *managers
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [rule], properties: {rule: *ruleName, confirm: {type: boolean}}}
      responses: *signInRule
  /api/retention:
    get:
      tags: [Deleting]
      operationId: getRetention
      summary: How long the chat keeps messages
      security: *managers
      responses: &retention
        '200':
          description: The setting
          content:
            application/json:
              schema:
                type: object
                required: [keep, summary, purges]
                properties:
                  keep: &keep
                    type: string
                    pattern: '^([0-9]+[dhs]|forever|default)$'
                    description: Up to `36500d`. Only a room can have `default`, and then follows the chat
                  summary: {type: string, description: For people}
                  purges: {type: integer, description: Senders whose messages are still being deleted}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Deleting]
      operationId: setRetention
      summary: Set how long the chat keeps messages
      security: *managers
      requestBody: &newRetention
        required: true
        content:
          application/json:
            schema: {type: object, required: [keep], properties: {keep: *keep, confirm: {type: boolean}}}
      responses: &counted
        '200':
          description: What the request deletes
          content:
            application/json:
              schema:
                type: object
                required: [messages, summary, done]
                properties:
                  messages: {type: integer, format: int64, minimum: 0, description: 'How many go at once. For a time or a room, including removed ones'}
                  summary: {type: string, description: For people}
                  done: {type: boolean, description: False if nothing was changed because `confirm` was not true}
                  may_bin: {type: boolean, description: Only before a room's deletion is confirmed. True if it can go into the bin instead}
        default: {$ref: '#/components/responses/Error'}
  /api/rooms/{room}/retention:
    parameters: [*room]
    get:
      tags: [Deleting]
      operationId: getRoomRetention
      summary: How long a room keeps messages
      security: *managers
      responses: *retention
    post:
      tags: [Deleting]
      operationId: setRoomRetention
      summary: Give a room a retention time of its own
      security: *managers
      requestBody: *newRetention
      responses: *counted
  /api/rooms/{room}/delete:
    parameters: [*room]
    post:
      tags: [Deleting]
      operationId: deleteRoom
      summary: Delete a room with all its messages
      security: *managers
      requestBody: &confirmation
        content: {application/json: {schema: {type: object, properties: {confirm: {type: boolean}}}}}
      responses: *counted
  /api/rooms/{room}/bin:
    parameters: [*room]
    post:
      tags: [Deleting]
      operationId: binRoom
      summary: Put a room into the bin, or take it out
      description: |
        Like `binned` in the room's settings, but also for the operator. `undo` needs no
        confirmation, and also works for a private room that the administrator is not in.
      security: *managers
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {confirm: {type: boolean}, undo: {type: boolean}}}
      responses: *counted
  /api/senders/{sender}/purge:
    parameters:
      - name: sender
        in: path
        required: true
        description: A login, the name of a bot or of an anonymous API client, or a `sender_id`
        schema: {type: string}
    post:
      tags: [Deleting]
      operationId: purgeSender
      summary: Remove all messages of one sender
      security: *managers
      requestBody: *confirmation
      responses: *counted
  /api/invitations:
    get:
      tags: [Accounts]
      operationId: listInvitations
      summary: The invitations that still work
      description: Also `ended` ones for guests who have not joined. Those may keep newcomers out (`stops_newcomers`)
      security: *managers
      parameters: [{name: before, in: query, description: '`next` of the last answer', schema: {type: integer}}]
      responses:
        '200':
          description: Up to 10,000, the newest first, without their links
          content: {application/json: {schema: {$ref: '#/components/schemas/Invitations'}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Accounts]
      operationId: invite
      summary: Make an invitation
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                role: {type: string, enum: [member, admin, guest], default: member}
                uses: {type: integer, minimum: 1, maximum: 10000, default: 1}
                expires_in: {type: integer, maximum: 7776000, default: 604800, description: Seconds}
                email:
                  type: string
                  description: >-
                    Mails a link for one use, and returns no `url`. The errors are 409 `no_mail`,
                    `has_account` and `has_link`, and 424 `mail_refused` and `mail_failed`. After
                    those, no new invitation remains. `mail_refused` has `Retry-After` if the
                    server refuses the email only for now
                room: {type: string, description: 'With `email`: the room that the person joins. The caller must be in it if it is private'}
      responses: *secret
  /api/invitations/{number}:
    parameters: [{name: number, in: path, required: true, schema: {type: integer}, example: 1}]
    delete:
      tags: [Accounts]
      operationId: revokeInvitation
      summary: Revoke the invitation with this `id`
      security: *managers
      responses: *gone
  /api/bots:
    get:
      tags: [Accounts]
      operationId: listBots
      summary: The bots
      description: The cluster's secret can list, add and remove bots also in a chat without accounts.
      security: *managers
      responses:
        '200':
          description: Without their tokens
          content: {application/json: {schema: {$ref: '#/components/schemas/Bots'}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Accounts]
      operationId: addBot
      summary: Add a bot
      description: No other response contains its token. A bot that is added again still owns its messages.
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string, description: '1 to 32 letters, digits, `-`, `_` and `.`'}
                read: {type: boolean, default: false, description: It may also read the rooms}
                app: {type: boolean, default: false, description: It is a Slack app. It may read and gets `environment`. Needs accounts}
                all_events: {type: boolean, deprecated: true, description: Has no effect. Every app gets all events}
                guest:
                  type: boolean
                  default: false
                  description: |
                    It reaches only its own rooms and their people. Needs accounts. Without
                    this, the name of a present or former guest bot gets 409 `guest_bot`
      responses: *secret
  /api/bots/{name}:
    parameters: [{name: name, in: path, required: true, schema: {type: string}, example: alerts}]
    patch:
      tags: [Accounts]
      operationId: changeBot
      summary: Mark a bot as a Slack app
      deprecated: true
      description: |
        Every app gets all events, so `false` gets 400. A bot that may only write gets 409 `not_an_app`.
      security: *managers
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [all_events]
              properties:
                all_events: {type: boolean}
      responses: *gone
    delete:
      tags: [Accounts]
      operationId: removeBot
      summary: Remove a bot
      security: *managers
      responses: *gone
  /api/audit:
    get:
      tags: [Accounts]
      operationId: readAudit
      summary: Who did what
      security: *managers
      parameters:
        - {name: before, in: query, description: '`next` of the last answer', schema: {type: integer}}
        - {name: list, in: query, schema: {type: string, enum: [changes, sign-ins], default: changes}}
      responses:
        '200':
          description: The newest first
          content: {application/json: {schema: {$ref: '#/components/schemas/Audit'}}}
        default: {$ref: '#/components/responses/Error'}

  /:
    get: {tags: [Pages], summary: All rooms, responses: &page {'200': {$ref: '#/components/responses/Page'}}}
  /cluster:
    get: {tags: [Pages], summary: The cluster, responses: *page}
  /-/{page}:
    parameters:
      - {name: page, in: path, required: true, schema: {type: string}, example: cluster}
    get: {tags: [Pages], summary: 'A page without a room, such as `cluster` or `mentions`', responses: *page}
  /-/sign-in:
    get:
      tags: [Account pages]
      summary: The form to sign in
      responses: &door {default: {description: 'A page, or a redirect to one'}}
    post: {tags: [Account pages], summary: Sign in, responses: *door}
  /-/join/{token}:
    parameters: &link [{name: token, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Account pages]
      summary: An invitation
      responses: *door
    post: {tags: [Account pages], summary: Join, responses: *door}
  /-/reset/{token}:
    parameters: *link
    get:
      tags: [Account pages]
      summary: A reset link
      responses: *door
    post: {tags: [Account pages], summary: Set a new password, responses: *door}
  /-/forgot:
    get:
      tags: [Account pages]
      summary: The form for a forgotten password
      responses: *door
    post: {tags: [Account pages], summary: Request a link by email, responses: *door}
  /-/unsubscribe/{token}:
    parameters: *link
    get:
      tags: [Account pages]
      summary: The last link in a mail about missed messages
      responses: *door
    post: {tags: [Account pages], summary: Stop these mails (RFC 8058), responses: *door}
  /-/oidc:
    get:
      tags: [Account pages]
      summary: The redirect URI for OpenID Connect
      responses: *door
  /-/security:
    get:
      tags: [Account pages]
      summary: Your second factor, or what else the sign-in rule asks of you
      responses: *door
    post: {tags: [Account pages], summary: Set it up or turn it off, responses: *door}
  /-/settings:
    get:
      tags: [Account pages]
      summary: Your settings
      responses: *door
    post: {tags: [Account pages], summary: Change them, responses: *door}
  /-/admin:
    get:
      tags: [Account pages]
      summary: The administrator's pages
      responses: *door
    post: {tags: [Account pages], summary: Manage people and bots, responses: *door}
  /-/emoji:
    get:
      tags: [Account pages]
      summary: The team's custom emoji
      responses: *door
    post: {tags: [Account pages], summary: Add or remove one, responses: *door}
  /-/help:
    get: {tags: [Pages], summary: The index of the manual, responses: *door}
  /-/help/{name}:
    parameters: [{name: name, in: path, required: true, schema: {type: string}, example: using}]
    get: {tags: [Pages], summary: A page or picture of the manual, responses: *door}
  /-/rooms:
    get: {tags: [Account pages], summary: Browse the rooms, responses: *door}
    post: {tags: [Account pages], summary: Create a room, responses: *door}
  /-/people:
    get: {tags: [Account pages], summary: 'List the people; `q` finds names, logins and titles', responses: *door}
    post: {tags: [Account pages], summary: Start a direct conversation, responses: *door}
  /-/rooms/{room}:
    parameters: [*room]
    get: {tags: [Account pages], summary: A room's settings, responses: *door}
    post: {tags: [Account pages], summary: Change them, responses: *door}
  /{room}:
    parameters:
      - {name: room, in: path, required: true, schema: {type: string}, example: lobby}
    get: {tags: [Pages], summary: A room, responses: *page}
    post:
      tags: [Pages]
      summary: Send a message without JavaScript
      responses: &form
        '303': {description: Leads back to a page}
        default: {$ref: '#/components/responses/Error'}
  /{room}/{number}:
    parameters:
      - {name: room, in: path, required: true, schema: {type: string}, example: lobby}
      - {name: number, in: path, required: true, schema: {type: integer, format: int64}, example: 1}
    get: {tags: [Pages], summary: A room around one of its messages, responses: *page}
  /{room}/thread/{number}:
    parameters:
      - {name: room, in: path, required: true, schema: {type: string}, example: lobby}
      - {name: number, in: path, required: true, schema: {type: integer, format: int64}, example: 1}
    get: {tags: [Pages], summary: A room with the thread of this message, responses: *page}
  /{room}/members:
    parameters:
      - {name: room, in: path, required: true, schema: {type: string}, example: lobby}
    get: {tags: [Pages], summary: A room with its members, responses: *page}
  /{room}/pins:
    parameters:
      - {name: room, in: path, required: true, schema: {type: string}, example: lobby}
    get: {tags: [Pages], summary: A room with its pinned messages, responses: *page}
  /archives/{channel}:
    parameters:
      - &slackChannel {name: channel, in: path, required: true, schema: {type: string}, example: C024BE91L}
      - &slackLink {name: else, in: query, schema: {type: string}, description: A link into Slack. It is the target if nothing is found}
    get:
      tags: [Pages]
      summary: The room that had this id in Slack
      responses: &imports
        '303': {description: 'Leads to it, or to `else`'}
        '404': {$ref: '#/components/responses/Page'}
  /archives/{channel}/{message}:
    parameters:
      - *slackChannel
      - {name: message, in: path, required: true, schema: {type: string}, example: p1709640000000100}
      - *slackLink
    get: {tags: [Pages], summary: The message that had this path in Slack, responses: *imports}
  /rooms:
    get: {tags: [Pages], summary: Search in all rooms, responses: *page}
    post: {tags: [Pages], summary: Open a room by its name, responses: *form}
  /session:
    post: {tags: [Pages], summary: Choose a name, responses: *form}
  /live/websocket:
    get:
      tags: [Pages]
      summary: The WebSocket of the pages
      responses:
        '101': {description: The WebSocket is open}
        '426': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /assets/{name}:
    get:
      tags: [Pages]
      summary: Scripts, styles and pictures
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: favicon.svg}
      responses: &asset
        '200': {description: The file}
        '404': {$ref: '#/components/responses/Text'}
  /favicon.ico:
    get: {tags: [Pages], summary: The icon, responses: *asset}
  /robots.txt:
    get: {tags: [Pages], summary: Keeps search engines out, responses: *asset}

components:
  securitySchemes:
    person: {type: http, scheme: bearer, description: "A person's own token, or that of a session"}
    program: {type: http, scheme: bearer, description: 'The token that `livetea bots add` prints. Others, such as those for a proxy, are ignored.'}
    administrator:
      type: http
      scheme: bearer
      description: A token made from the cluster's secret, or a signature (http-api.md)

  parameters:
    room:
      name: room
      in: path
      required: true
      description: |
        1 to 64 letters, digits, `-`, `_` and `.`, first a letter or digit. Capital letters become
        small ones, and blanks become `-`. With accounts, a missing room gives 404. Without, the
        first message creates it. A renamed room keeps its old names. A private room has a key that
        begins with `~`.
      schema: {type: string}
      example: lobby
    number:
      name: number
      in: path
      required: true
      description: The message's `number`
      schema: {type: integer, format: int64, minimum: 1}
      example: 1
    after:
      name: after
      in: query
      description: Only messages after this position or number
      schema: {type: string, pattern: '^[0-9]+(-[0-9]+-[0-9a-f]+)?$'}
    wait:
      name: wait
      in: query
      description: |
        If there are no messages yet, how long to wait for one: at most 30s. Needs `after`.
        A node that stays not ready ends the wait early, with 503 `no_leader` or `catching_up`.
      schema: {type: string, pattern: '^[0-9]+(s|ms)?$'}
      example: 30s

  responses:
    SharedSettings:
      description: The settings. `accounts.oidc_secret` and `mail.password` are never shown.
      content:
        application/json:
          schema:
            type: object
            required: [settings]
            properties:
              settings:
                type: array
                items:
                  type: object
                  required: [name, shared, needs_restart, value]
                  properties:
                    name: {type: string}
                    shared: {type: boolean, description: Otherwise the value is this node's}
                    needs_restart: {type: boolean, description: A change waits for a restart}
                    value: {type: string}
    Error:
      description: |
        Another error: 404 `not_found`, 405 `method_not_allowed`, 421 `unknown_host` (a browser used
        a host name that this node does not know) or `misdirected` (the request was signed for
        another node), 500 `unreadable` (the disk), 504 `unknown` (the node had no answer for 40 s).
        Requests that are too large, or not valid HTTP, get plain text.
      content:
        application/json: {schema: {$ref: '#/components/schemas/Error'}}
        text/plain: {schema: {type: string}}
    NotUnderstood:
      description: |
        The request is invalid: `bad_parameter`, `bad_json`, `bad_body` or `bad_id`. Nothing was done.
        `invalid_login`: the proxy sent a name that cannot be used
      content: &reason {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    NotAdministrator:
      description: |
        The request needs an administrator's token or signature. Nothing was done. `unauthorized`: it
        is missing or wrong. `token_off`: this node accepts only signatures. `nonce_used`: sign again
        with the new nonce. `private`: addresses in `http.inside` may read this, too.
      headers:
        WWW-Authenticate: {required: true, schema: {type: string}}
        X-Livetea-Nonce: {required: true, description: To sign the request with, schema: {type: string}}
      content: *reason
    ForeignPage:
      description: '`foreign_origin`: a page of another site sent the request. Nothing was done'
      content: *reason
    NotThere:
      description: |
        `no_room`: there is no such room, or you are not in it. `no_message`: there is no such message
        in this room. `no_such_number`: the history is not that long
      content: *reason
    Key:
      description: It is done
      content: {application/json: {schema: {$ref: '#/components/schemas/Key'}}}
    NoMember:
      description: |
        `no_account`: nobody has this login; a display name does not count.
        `not_member`: the account is not in this room.
        `no_room`: there is no such room, or you are not in it
      content: *reason
    RoomRefused:
      description: |
        `room_exists`: a public room has or had this name. `archived`: the room is read-only.
        `direct_conversation`: its people are fixed. `too_many_rooms`, `too_many_memberships`
      content: *reason
    RoomInvalid:
      description: '`invalid_room`, `invalid_title`, `invalid_people`, `inactive_account` or `too_many_members`'
      content: *reason
    Refused:
      description: |
        The cluster cannot do this, and `message` says why. Nothing was done. Try again after
        `change_running`, `transfer_running` and `not_ready`.
      content: *reason
    NotJson:
      description: '`not_json`: Content-Type must be application/json. Nothing was done'
      content: *reason
    NotNow:
      description: |
        Nothing was done. Try again later, or at another node. `too_fast` (429): the sender has
        reached `chat.rate`, or a bot its higher limit (hooks.md).
        `busy`: too much is under way. `no_leader`: there is no majority, or no leader yet.
        `catching_up`: this node lacks messages. `joining`: it is not a member yet.
        `accounts_required`: the node has `accounts.required`, and accounts are not on yet.
        `disk_full`, `starting`, `stopping`, `unreadable`: see `message`.
      headers: {Retry-After: {required: true, description: Seconds, schema: {type: integer}}}
      content: *reason
    Unknown:
      description: '`unknown`: it may have been done, or may still be done'
      content: *reason
    Uploaded:
      description: The file is complete
      content:
        application/json:
          schema:
            type: object
            required: [upload, name, size, type]
            properties:
              upload: {type: string, description: The token that sends it}
              name: {type: string}
              size: {type: integer, format: int64}
              type: {type: string}
              width: {type: integer}
              height: {type: integer}
    UploadRefused:
      description: |
        413 `file_too_large`, 429 `upload_limit`, 507 `no_space`, 503 to try again, or another error.
        503 `file_away`: the folder of files has failed, here or on too many nodes.
        408 in plain text: no byte came for 30 s.
      content:
        application/json: {schema: {$ref: '#/components/schemas/Error'}}
        text/plain: {schema: {type: string}}
    Text: {description: Plain text, content: {text/plain: {schema: {type: string}}}}
    Page: {description: A page, content: {text/html: {schema: {type: string}}}}

  schemas:
    Error:
      type: object
      required: [error, message]
      properties:
        error: {type: string, pattern: '^[a-z0-9_]+$', description: For programs, example: bad_parameter}
        message: {type: string, description: For people, example: 'The parameter "limit" must be 1 to 500.'}
    NewMessage:
      type: object
      description: It has `text`, `files` or both. A batch has only `messages`
      properties:
        messages:
          type: array
          minItems: 1
          maxItems: 100
          description: A batch. Each item is a body with the other members
          items: {type: object, additionalProperties: true}
        sender: {type: string, description: '1 to 40 characters. Omit it with a token or a login'}
        files:
          type: array
          maxItems: 10
          description: Tokens of uploads. If too few nodes have room for them, the answer is 507 `no_space`
          items:
            oneOf:
              - type: string
              - {type: object, required: [upload], properties: {upload: {type: string}, preview: {type: string}}}
        text: {type: string, description: 'Up to `chat.message_max` characters (4000) and 16 KiB'}
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: A UUID, or any text. Makes it safe to send the message again
        reply_to: {type: integer, format: int64, minimum: 1, description: Number of a message in this room}
        thread: {type: integer, format: int64, minimum: 1, description: 'Number of the message that begins its thread, or of a reply there'}
        in_room: {type: boolean, description: 'With `thread`: pages show it in the room, too'}
      example: {sender: cron, text: backup is done, id: backup-2026-11-25}
    By:
      type: object
      properties:
        sender: {type: string, description: '1 to 40 characters. Omit it with a token or a login'}
        id: {type: string, minLength: 1, maxLength: 64, description: Makes it safe to repeat the request}
      example: {id: change-17}
    Edit:
      type: object
      description: It has one of `text`, `pinned` and `closed`
      properties:
        sender: {type: string}
        text: {type: string, description: The new text}
        pinned: {type: boolean}
        closed: {type: boolean, enum: [true], description: Closes a poll}
        id: {type: string, minLength: 1, maxLength: 64}
      example: {text: backup is done, id: change-17}
    Description:
      type: object
      required: [description]
      properties:
        sender: {type: string}
        description: {type: string, description: 'One line of up to 250 characters. An empty one removes it'}
        id: {type: string, minLength: 1, maxLength: 64}
      example: {sender: cron, description: What the machines say}
    RoomSettings:
      type: object
      description: Needs a person's token. `starred`, `muted`, `hidden`, `section` and `notify` apply only to that member
      minProperties: 1
      properties:
        name: {type: string, description: A new public name or private title. The key stays}
        archived: {type: boolean, description: The room is read-only}
        binned: &binned
          type: boolean
          description: The room is archived, and is deleted after 30 days. Only administrators set it
        default: {type: boolean, description: Newcomers join this public room. Only administrators set it}
        announcement: &announcement
          type: boolean
          description: |
            Only the room's managers and its bots can post, pin and describe. Others get 403
            `announcement_only`, but can react, and reply in threads without `in_room`
        group: &group
          type: boolean
          description: |
            `@` and the name of this public room mention its members. A text with more than 20 such
            groups, or whose groups add up to more than 800 members, gets 422 `too_many_mentions`
        starred: {type: boolean}
        muted: {type: boolean}
        hidden: {type: boolean, description: The room leaves the sidebar until its next message}
        section:
          type: string
          description: |
            Files the room by hand in one of your sections; `""` undoes that. Errors are 404
            `no_section`, and 409 `sections_full` for more than 120 such rooms
        notify: &notify {type: string, enum: [all, mentions, nothing], description: The messages that notify}
    Key:
      type: object
      required: [room]
      properties:
        room: {type: string, description: 'The permanent key, which is used like a name in all addresses'}
    Members:
      type: object
      required: [members, next]
      properties:
        members:
          type: array
          items:
            type: object
            required: [login, name, role, active, manager]
            properties:
              login: {type: string, description: Or a bot's name}
              name: {type: string}
              role: {type: string, enum: [member, admin, guest, bot]}
              active: {type: boolean}
              manager: {type: boolean, description: 'They manage the room, by appointment or otherwise (rooms.md)'}
        next: {type: string, nullable: true}
    Sent:
      type: object
      required: [number, index, at]
      properties:
        number: &count {type: integer, format: int64, minimum: 0}
        index: &count_or_null {type: integer, format: int64, minimum: 0, nullable: true}
        at: {type: string, format: date-time, nullable: true}
    SentBatch:
      type: object
      required: [results]
      properties:
        results:
          type: array
          items:
            type: object
            description: It has either `number`, `index` and `at`, or `status`, `error` and `message`
            properties:
              number: *count
              index: *count_or_null
              at: {type: string, format: date-time, nullable: true}
              status: {type: integer, description: The status that this message would get by itself}
              error: {type: string}
              message: {type: string}
    File:
      type: object
      required: [size, type, url]
      properties:
        name: {type: string, description: Only a preview has none}
        size: {type: integer, format: int64, minimum: 0}
        type:
          type: string
          enum: [application/octet-stream, image/jpeg, image/png, image/gif, image/webp, video/mp4, video/webm, video/quicktime]
        url: {type: string, description: A path at any node}
        width: {type: integer, description: 'In pixels, as it is shown; missing if unknown'}
        height: {type: integer}
        preview: {$ref: '#/components/schemas/File'}
        id: {type: string, pattern: '^[0-9a-f]{32}$', description: Only in events}
        digest: {type: string, pattern: '^[0-9a-f]{32}$', description: Only in events}
    Message:
      type: object
      description: A message as it is now
      required: [number, index, room, seq, id, sender_id, sender, text, at]
      properties:
        number: {type: integer, format: int64, minimum: 1, description: Position in the history of all rooms}
        index: {type: integer, format: int64, minimum: 0, description: "Position in raft's log; 0 with `imported`"}
        imported: &imported {type: boolean, enum: [true], description: An import from Slack has made it}
        rescued: &rescued {type: boolean, enum: [true], description: "A node has sent it again after the chat had lost it. It has its old id, but a new number and time"}
        unreadable: &unreadable {type: boolean, enum: [true], description: "A placeholder for a damaged message. Its text, sender, index and digest are not the original ones"}
        room: &text {type: string}
        seq: {type: integer, format: int64, minimum: 1, description: 'Position in the room, without gaps'}
        id: {type: string, format: uuid}
        sender_id: {type: string, pattern: '^[0-9a-f]{32}$'}
        sender: *text
        login: &author {type: string, description: Only of a person with an account}
        text: *text
        at: &time {type: string, format: date-time}
        files: &files {type: array, items: {$ref: '#/components/schemas/File'}}
        reply_to: &reply_to {type: integer, format: int64, minimum: 1, description: Number of the message that it quotes}
        thread: &thread {type: integer, format: int64, minimum: 1, description: Number of the first message of the thread that it replies in}
        in_room: &in_room {type: boolean, enum: [true], description: 'Pages show this reply in the room, too'}
        replies: {type: integer, minimum: 1, description: 'The count of replies in its thread, without removed ones'}
        pinned: {type: boolean, enum: [true]}
        mentions: &mentions
          type: array
          description: The people whom the text names, each once. Events before data format 4 have no list
          items:
            type: object
            required: [id, login]
            properties:
              id: {type: string, pattern: '^[0-9a-f]{32}$'}
              login: {type: string, description: The present one}
        edited_at: {type: string, format: date-time, description: When its text was last changed}
        unfinished: {type: boolean, enum: [true], description: A bot streams it; `text` has the Markdown so far}
        removed: &removed {type: boolean, enum: [true], description: It was removed; `text` is empty}
        reactions: &reactions
          type: array
          items:
            type: object
            required: [emoji, count]
            properties: {emoji: *text, count: {type: integer, minimum: 1}}
        poll:
          type: object
          description: The message is a poll. Its votes are also in `reactions`, under the options' digits
          required: [multiple, closed, options]
          properties:
            multiple: {type: boolean, description: A person can choose several options}
            closed: {type: boolean}
            options:
              type: array
              items:
                type: object
                required: [text, votes]
                properties: {text: *text, votes: {type: integer, minimum: 0}}
    Emoji:
      type: object
      required: [name, url]
      properties:
        name: {type: string, description: 'A text or a reaction has it as `:name:`'}
        url: {type: string, description: The path of its picture}
    Event:
      type: object
      description: An event of the history. One that takes a reaction back or closes a poll has the message's `reactions`
      required: [number, index, room, seq, id, sender_id, sender, text, at, digest]
      properties:
        type:
          type: string
          x-extensible-enum: [message_edited, message_removed, reaction_changed, room_described,
            reaction_removed, description_removed, account_created, token_set, account_deactivated,
            accounts_enabled, account_activated, account_erased, login_set, name_set, role_set,
            password_set, identity_linked, session_began, session_renewed, invitation_made,
            reset_link_made, credential_ended, room_created, room_renamed, room_archived,
            room_default_set, members_added, member_removed, room_marked, messages_expired,
            room_retention_set, room_deleted, retention_set, purge_began, purge_ended,
            message_pinned, picture_set, notifications_set, push_key_made, push_subscribed,
            push_ended, thread_followed, team_named, status_set, sign_in_rule_set, factor_set,
            factor_ended, code_used, provider_allowed, provider_refused, settings_shared,
            slack_user_set, contact_set, slack_channel_set, time_set_back,
            pause_set, quiet_days_set,
            room_announcement_set, room_group_set, later_set, later_due,
            guest_created, guest_invited, guest_role_set, codes_guessed, settings_named,
            app_lease_set, language_set, manager_set, guest_bot_created, email_set,
            mail_choice_set, mail_sent, invitation_addressed, later_held, emoji_set,
            text_appended, pieces_erased, all_events_set, named_token_made, tokens_ended,
            rescue_skipped, room_binned, mail_refused,
            title_set, about_set, former_login_set, login_changed, sections_set,
            vote_set, poll_closed,
            schedule_set, schedule_done, schedule_ended]
          description: Messages have none. Later releases add types, so skip unknown ones
        number: {type: integer, format: int64, minimum: 1, description: Position in the history of all rooms}
        index: {type: integer, format: int64, minimum: 0, description: "Position in raft's log; 0 with `imported`"}
        imported: *imported
        rescued: *rescued
        unreadable: *unreadable
        room: {type: string, description: Empty for an event about an account or the whole chat}
        seq: {type: integer, format: int64, minimum: 0, description: 'Position of the message in the room; 0 for an event without a room'}
        id: {type: string, format: uuid}
        sender_id: {type: string, pattern: '^[0-9a-f]{32}$'}
        sender: *text
        login: *author
        text:
          type: string
          description: |
            Of a message, an edit or a description: the text. `reaction_changed`: `+` and the
            emoji, or `-`. `message_removed`: the message's digest. An export also has the emoji
            after `-`, and in `reaction_removed`.
            `message_pinned`: `yes` or `no`. `vote_set`: the chosen options, such as `1,3`, or
            nothing if the vote was taken back.
            `account_created`: `bot`, the time of its creation in milliseconds, and its name.
            `push_ended`: the number of the `push_subscribed` that ends.
            `token_set`, `push_key_made` and `push_subscribed` always have `removed` and `hash`
            instead of a text
        reactions: *reactions
        at: *time
        files: *files
        reply_to: *reply_to
        thread: *thread
        in_room: *in_room
        about: {type: integer, format: int64, minimum: 1, description: Number of the message or description that it changes}
        account: {type: string, pattern: '^[0-9a-f]{32}$', description: The `sender_id` of the account that it changes}
        v:
          type: integer
          x-extensible-enum: [3, 4, 5, 6, 7, 8]
          description: The data format whose rules it follows (internals/formats.md). Later releases add more
        removed: *removed
        hash:
          type: string
          pattern: '^[0-9a-f]{32}$'
          description: What the digest covers instead of a removed text
        mentions: *mentions
        ts_offset:
          type: integer
          minimum: 1
          description: Keeps each `ts` of Slack's Web API unique and stable. The digest covers it
        mention_list:
          type: string
          pattern: '^[0-9a-f]+$'
          description: Only in an export, instead of `mentions`. The digest covers it
        salt:
          type: string
          pattern: '^[0-9a-f]{32}$'
          description: The digest covers it. Events of data format 1 have none
        digest:
          type: string
          pattern: '^[0-9a-f]{32}$'
          description: 'Of the history up to here. Equal on all nodes'
        more: {type: boolean, enum: [true], description: Another event of these kinds follows}
    Messages:
      type: object
      required: [room, messages]
      properties:
        room: *text
        description: {type: string, description: The line in the room's head; missing if there is none}
        kept_seconds: {type: integer, format: int64, description: The retention time; missing if messages stay forever}
        messages: {type: array, items: {$ref: '#/components/schemas/Message'}}
    Results:
      type: object
      required: [results, next]
      properties:
        results: {type: array, items: {$ref: '#/components/schemas/Message'}}
        next: {type: integer, format: int64, nullable: true, description: '`null`: the whole history was searched. With `sort=best`, it need not be a message''s number'}
        similar: {type: boolean, description: 'With `sort=best`: no message has the words, and these have similar ones'}
        more: {type: boolean, description: 'With `sort=best`: the part that was searched has more matches than these'}
        unknown_filter: {type: string, description: 'If nothing was found: a word that looks like a filter, but was searched as text'}
    Rooms:
      type: object
      required: [rooms, total]
      properties:
        total: {type: integer, format: int64, minimum: 0, description: How many rooms the caller may read}
        next: {type: string, nullable: true, description: 'Only with accounts. `null` on the last page'}
        rooms:
          type: array
          items:
            type: object
            required: [room, messages, last, here]
            properties:
              room: *text
              messages: *count
              here: {type: integer, description: How many people have the room open}
              name: {type: string, description: 'The current name or title. This and the flags need accounts'}
              private: {type: boolean}
              direct: {type: boolean, description: It is a direct conversation}
              archived: {type: boolean}
              binned: *binned
              default: {type: boolean, description: Newcomers join it}
              announcement: *announcement
              group: *group
              member: {type: boolean, description: The caller is in it}
              starred: {type: boolean}
              muted: {type: boolean}
              notify: *notify
              last:
                type: object
                nullable: true
                description: '`null` if the room has no message'
                required: [number, sender, text, at]
                properties:
                  number: *count
                  sender: *text
                  text: {type: string, description: 'The beginning, up to 120 bytes'}
                  at: *time
    Done:
      type: object
      required: [done, message]
      properties: {done: {type: boolean, enum: [true]}, message: *text}
    Draining:
      type: object
      required: [draining, timeout_ms]
      properties: {draining: {type: boolean, enum: [true]}, timeout_ms: *count}
    Bots:
      type: object
      required: [bots]
      properties:
        bots:
          type: array
          items:
            type: object
            required: [name, created_at]
            properties:
              name: *text
              created_at: *time
              read: {type: boolean, description: It may read in a cluster with accounts}
              guest: {type: boolean, enum: [true], description: It is a guest bot}
              connected: {type: boolean, description: Only for a Slack app. It has a socket at some node}
              needs_token:
                type: boolean
                enum: [true]
                description: It has no token, as after `livetea import`. Add it again to give it one
    Gone:
      type: object
      required: [done]
      properties:
        done: {type: boolean, enum: [true]}
        guest_may_return: &guestMayReturn {type: boolean, description: "This request has ended a guest's account or link, while a proxy or provider makes each newcomer a member"}
    Person:
      type: object
      required: [id, login, name, role, active, created_at]
      properties:
        id: {type: string, pattern: '^[0-9a-f]{32}$', description: The `sender_id` of their messages}
        login: *text
        name: *text
        role: {type: string, enum: [member, admin, guest, bot], description: '`bot` only for a bot''s own account'}
        active: {type: boolean}
        unclaimed: {type: boolean, description: 'Imported, and has never signed in. Absent otherwise'}
        refused: {type: boolean, description: 'Only in the list: the provider has refused them since their last sign-in'}
        waiting: {type: boolean, description: 'Only in the list: they joined as a guest without an invitation, and have had no room or other role'}
        newcomers_wait: &newcomersWait {type: boolean, description: 'This request has changed the default of `accounts.newcomers` to `guest`, and a proxy or provider admits everybody'}
        guest_may_return: *guestMayReturn
        second_factor: {type: boolean, description: Absent without one}
        signs_in_by: {type: string, enum: [password, provider, proxy], description: Absent for a bot}
        mail: {type: string, enum: ['yes', 'off', no address, refused], description: 'Only in `GET /api/accounts`, if the chat sends email: whether missed messages are mailed to them'}
        created_at: *time
        picture: {type: string, description: The path of their picture}
        title: {type: string, description: Their job title. Absent without one}
        about: {type: string, description: Their text about themselves. Absent without one}
        status: {type: string, description: Absent once it has expired}
        status_expires_at: *time
        paused_until: {type: string, format: date-time, description: Absent unless their notifications are paused}
        language: {type: string, description: 'Only at `/api/me`, if you have chosen one'}
        email: {type: string, description: 'Only at `/api/me`, if you have confirmed one'}
        signed_in_at: {type: string, format: date-time, description: When the last session began}
        reset_at: {type: string, format: date-time, description: When the last reset link was made}
        bots: {type: array, items: *text, description: 'After a deactivation, or setting the role `member` or `guest`: the bots whose tokens this person made'}
        room_count: {type: integer, description: 'After setting the role `guest`: how many rooms the person is still in, without direct conversations'}
    Unread:
      type: object
      required: [rooms, number, pending]
      properties:
        rooms:
          type: array
          items:
            type: object
            required: [room, messages, mentions, replies]
            properties:
              room: {type: string, description: "The room's key, as in `GET /api/rooms`"}
              messages: {type: integer, description: "On the room's page; 0 if you have muted it, or are not in it"}
              mentions: {type: integer, description: "Messages that mention or quote you, and direct messages"}
              replies: {type: integer, description: "Replies that mention you, or are in a thread that you follow"}
        reminders: {type: integer, description: "The items of `/api/me/later` that are due"}
        number: {type: integer, description: "The counts include the events up to this one: all that the node had when you asked"}
        pending: {type: boolean, description: "The node still counts its history after an upgrade, so the counts are incomplete"}
    Notifications:
      type: object
      properties:
        quiet_from: {type: string, pattern: &clock '^([0-2][0-9]:[0-5][0-9])?$', description: 'Start of the quiet hours, or empty', example: '22:00'}
        quiet_until: {type: string, pattern: *clock, description: 'Their end, or empty', example: '07:00'}
        quiet_days:
          type: array
          items: {type: string, enum: [mon, tue, wed, thu, fri, sat, sun]}
          description: |
            Days that are quiet from midnight to midnight. Send `[]` to have none; responses then
            lack this field.
        time_zone: {type: string, description: Of the quiet hours and days, example: Europe/Oslo}
        show_text: {type: boolean, description: Notifications show the text of the message}
        mail: {type: boolean, description: Missed messages are mailed. Only in a chat with mail}
    Push:
      type: object
      required: [enabled, key, session, subscription]
      properties:
        enabled: {type: boolean, description: The node's settings allow pushes}
        key: {type: string, nullable: true, description: "The cluster's public VAPID key in base64url, once it has one"}
        session: {type: integer, description: "The session's `id`; 0 for a person's own token"}
        subscription: {type: integer, description: "Number of the event that subscribed this session, or 0"}
    People:
      type: object
      required: [accounts, next]
      properties:
        accounts: {type: array, items: {$ref: '#/components/schemas/Person'}}
        next: {type: string, nullable: true}
    Credential:
      type: object
      description: A session, a token, an invitation or a reset link
      required: [id, created_at]
      properties:
        id: *count
        created_at: *time
        expires_at: {type: string, format: date-time, description: 'A token has none. For a lapsed session, it is in the past'}
        token: {type: string, description: Of a new session or token}
        environment: {type: string, description: "Of a new Slack app: lines of `NAME=value`"}
        url: {type: string, description: Of a new invitation or reset link}
        full_name: &fromSlack {type: string, description: Only with the first link of an imported person}
        slack_id: *fromSlack
        email: {type: string, description: 'Of a mailed invitation, or with the first link of an imported person'}
        room: {type: string, description: 'That a listed invitation leads to, if the caller can read it'}
        role: {type: string, enum: [member, admin, guest]}
        uses_left: {type: integer, description: Of an invitation}
        newcomers_wait: *newcomersWait
        stops_newcomers: {type: boolean, description: 'Of an invitation for guests: until it is used or revoked, the proxy or provider admits no newcomer without an invitation'}
        ended: {type: boolean, description: 'A listed invitation no longer works. For example, it has expired or is from before a restore'}
        by: {type: string, description: Who made a listed invitation}
        client: {type: string, description: The browser or program of a listed session}
        current: {type: boolean, description: This request came with the listed session}
    NamedToken:
      type: object
      required: [id, name, access, created_at]
      properties:
        id: {type: integer, format: int64}
        name: {type: string}
        access: *access
        rooms:
          type: array
          items: {type: string}
          description: Only if it is limited to rooms. Lacks those that you can no longer see
        created_at: {type: string, format: date-time}
        expires_at: {type: string, format: date-time}
        token: {type: string, description: Only when it is made}
    Sessions:
      type: object
      required: [sessions]
      properties: {sessions: &credentials {type: array, items: {$ref: '#/components/schemas/Credential'}}}
    Invitations:
      type: object
      required: [invitations, next]
      properties:
        invitations: *credentials
        next: {type: integer, format: int64, nullable: true}
    Audit:
      type: object
      required: [entries, next]
      properties:
        entries:
          type: array
          items:
            type: object
            required: [number, at, type, by, account, text]
            properties:
              number: *count
              at: *time
              type: {type: string, description: The kind of event (internals/formats.md)}
              by: *text
              account: {type: string, description: Whom it is about. Empty for an entry about a room alone. Only `text` names all of several guests}
              text: {type: string, description: The same as a sentence}
        next: *count_or_null
    Status:
      type: object
      description: |
        Unknown values are `null`. So are *private* ones, unless the reader may see them (operations.md).
      required: [cluster, node, raft, backfill, members, chat, web, latency_ms, events, hooks, refused_webhooks,
        push_services, last_backup]
      properties:
        cluster:
          type: object
          required: [name, health, sentence, leader, term, voters, voters_up, may_fail, leader_changes, waiting_for,
            waiting_reason, history_copies, changing, format, format_possible, format_waits_for, superseded_by, rivals]
          properties:
            name: *text
            health:
              type: string
              enum: [ok, degraded, electing, no_majority]
              description: |
                `ok`: all voters are up, and as many may fail as this number of voters allows.
                `degraded`: messages can be sent, but fewer nodes may fail, or a node needs attention.
                `electing`: there is no leader yet. `no_majority`: nothing can be sent.
            sentence: {type: string, description: 'The health in words, with the reason'}
            leader: &text_or_null {type: string, nullable: true}
            unreached_leader:
              type: string
              nullable: true
              description: |
                The leader that other nodes follow while this node cannot reach it. Then `leader` is
                `null`, and messages can be sent only through other nodes.
            term: *count
            voters: *count
            voters_up: *count
            may_fail:
              type: integer
              minimum: 0
              description: |
                How many nodes may fail, whichever they are, while messages can still be sent. A
                node with a full disk, or one that others cannot reach, counts as no help.
            leader_changes: *count
            waiting_for:
              type: string
              nullable: true
              description: While a new cluster is being formed, the node that is missing
            waiting_reason: {type: string, nullable: true, description: '*Private.* Why that node cannot be reached'}
            history_copies:
              type: integer
              minimum: 0
              description: Running members that have all events which raft's logs may no longer contain
            changing: {type: boolean, description: The list of members is being changed}
            format: {type: integer, description: The data format that the cluster writes}
            format_possible: {type: integer, description: The newest format that every member can read}
            format_waits_for:
              type: string
              nullable: true
              description: A member that, as far as is known, cannot read this node's newest format
            superseded_by:
              type: string
              nullable: true
              description: The member at whose address a new cluster has replaced this one; this node accepts nothing
            rivals:
              type: array
              items: *text
              description: Nodes of a second cluster that count this node as their member
        node:
          type: object
          required: [name, id, role, version, commit, pid, started_at, uptime_seconds, draining, ready, disk_full,
            map_full, joining, http, address, data_dir]
          properties:
            name: *text
            id: *text
            role:
              type: string
              enum: [leader, follower, candidate, standby, catching_up, joining, away]
              description: As `state` of a member; `standby` is a follower without a vote
            availability:
              type: string
              x-extensible-enum: [available, forming, joining, stale, unverified, migrating, backfilling]
              description: Whether it serves the chat, or why not
            version: &private {type: string, nullable: true, description: '*Private*'}
            commit: *private
            pid: {type: integer, nullable: true, description: '*Private*'}
            started_at: *time
            uptime_seconds: *count
            draining: {type: boolean, description: It is stopping}
            ready: {type: boolean, description: /readyz answers 200}
            disk_full: {type: boolean, description: It accepts nothing new until its disk and its map have room}
            map_full: {type: boolean, description: Its history has reached `store.map_size`}
            disk_ends_at:
              type: string
              format: date-time
              nullable: true
              description: While its disk may be old, the time of its newest data
            joining:
              type: string
              nullable: true
              description: The cluster's answer to this node's request to join; `null` for a member
            http: {type: string, description: Its URL for browsers}
            address: *private
            data_dir: *private
            old_secret: {type: boolean, description: "Its secret's file has a second line. Private; absent otherwise"}
            reserves:
              type: array
              description: The room that backups and exports must leave on each of its disks
              items:
                type: object
                required: [disk, bytes]
                properties:
                  disk: {type: integer, description: The id of the file system}
                  bytes: {type: integer}
        raft:
          type: object
          required: [state, term, voted_for, last_index, commit_index, applied_index, snapshot_index, log_first_index,
            snapshots, snapshot_max_ms, pending, last_contact_ms]
          properties:
            state: {type: string, enum: [leader, follower, candidate]}
            term: *count
            voted_for: *text_or_null
            last_index: *count
            commit_index: *count
            applied_index: *count
            snapshot_index: *count
            log_first_index: *count
            snapshots: {type: integer, description: Taken since the node started}
            snapshot_max_ms: {type: number, nullable: true, description: The longest of them}
            pending: {type: integer, description: Messages that wait to be committed}
            last_contact_ms: {type: integer, nullable: true, description: Since the leader was last heard}
        backfill:
          type: object
          nullable: true
          description: The node fetches events that raft's log no longer contains; `null` if it lacks none
          required: [from, number, goal, behind, events_per_second, peer, waiting_bytes]
          properties:
            from: {type: integer, description: The number at which it began}
            number: {type: integer, description: The number that it has reached}
            goal: {type: integer, description: The last number that it lacks}
            behind: {type: integer, description: How many events are missing}
            events_per_second: *count
            peer: {type: string, nullable: true, description: The node that sends them; `null` if none does now}
            waiting_bytes: {type: integer, description: Newer messages that wait for them}
        members:
          type: array
          items:
            type: object
            required: [name, address, http, role, state, away_seconds, applied_index, number, behind, rtt_ms, browsers,
              disk_bytes, uptime_seconds, version, disk_full, disk_slow, map_low, map_full, other_history,
              other_cluster, clock_ahead_ms, unreached_by]
            properties:
              name: *text
              address: *private
              http: {type: string, nullable: true, description: Its URL for browsers}
              role:
                type: string
                enum: [voter, standby]
                description: A `standby` has the whole history and serves pages, but has no vote
              state:
                type: string
                enum: [leader, follower, candidate, away, catching_up, joining]
                description: |
                  `catching_up`: it lacks events that raft's log no longer contains.
                  `joining`: it asks to become a member.
              away_seconds: *count
              applied_index: *count_or_null
              number: {type: integer, nullable: true, description: Of its last event}
              behind: {type: integer, nullable: true, description: How many events it lacks; 0 while it keeps up}
              term: *count_or_null
              voted_for: {type: string, nullable: true, description: In that term}
              last_index: {type: integer, nullable: true, description: The end of its log}
              commit_index: *count_or_null
              commit_p99_us: {type: integer, nullable: true, description: Of the commands sent to it in its last second; 0 without any}
              hears: {type: array, items: *text, description: The members whose heartbeats arrive there; empty if it is away}
              rtt_ms: &number_or_null {type: number, nullable: true}
              browsers: *count_or_null
              disk_bytes: *count_or_null
              uptime_seconds: *count_or_null
              version: *private
              disk_full: {type: boolean, description: It accepts nothing new}
              disk_slow: {type: boolean, description: Its disk is too slow for `cluster.election_timeout`}
              map_low: {type: boolean, description: Its history uses over 90 % of `store.map_size`}
              map_full: {type: boolean, description: Its history has reached `store.map_size`}
              pushes_sent: {type: integer, nullable: true, description: Push notifications since its start}
              pushes_failed: *count_or_null
              files_bytes: *count_or_null
              files_lost: {type: integer, nullable: true, description: Files that it found at no member}
              files_mended: {type: integer, nullable: true, description: Damaged pieces that it has replaced}
              backup_lacks_bytes: {type: integer, nullable: true, description: The disk space that it lacks for its next backup; an estimate}
              files_full: {type: boolean, description: Its disk has less room than `files.min_free`}
              files_away: {type: boolean, description: 'Its folder of files is missing, hangs or takes no files'}
              lacks_files: {type: boolean, description: It has not fetched all files yet}
              problems: {type: array, items: *text, description: 'The checks that fail on its machine: see operations.md'}
              setting_warnings: {type: array, items: *text, description: Its doubtful settings. Private; empty otherwise}
              bot_warnings: {type: array, items: *text, description: 'The bots that it has refused, or that can no longer read. Private; empty otherwise'}
              stale: {type: boolean, description: 'It may lack recent changes: it is away, catches up or stores nothing'}
              healing:
                type: array
                description: What it has found wrong with its own data, and how far the repair is
                items:
                  type: object
                  required: [cause, step, detail]
                  properties:
                    cause: {type: string, description: 'boot, move, copy, old, empty, damaged, event, fork or rescue'}
                    step: {type: string, description: 'waiting, delayed, repairing, stuck or done'}
                    detail: {type: string, nullable: true, description: '*Private.* Sentences for an operator'}
              other_history: {type: boolean, description: Its history contradicts that of the others; it ends}
              awaited:
                type: boolean
                description: It is away, and this node waits for it before it votes or serves reads
              left_out_at:
                type: string
                format: date-time
                nullable: true
                description: When the chat went on without it; `null` once it has caught up
              other_cluster:
                type: boolean
                description: It is away, and another cluster answers at its address, as after `livetea recover`
              clock_ahead_ms:
                type: integer
                format: int64
                nullable: true
                description: Its clock minus the clock of the node that answers
              unreached_by:
                type: array
                items: *text
                description: Running nodes whose messages do not arrive there
        chat:
          type: object
          required: [events, durable, rooms, present, messages_per_second]
          properties:
            events: {type: integer, description: The number of the last event}
            durable: {type: integer, description: The last number in the event store on disk}
            projected: {type: integer, description: The last number in unread counts and mentions}
            rooms: *count
            present: {type: integer, description: 'People on all nodes, each counted once'}
            messages_per_second: {type: number}
        web:
          type: object
          required: [browsers, subscriptions, queued_bytes, closed]
          properties:
            browsers: {type: integer, description: Open WebSockets}
            subscriptions: *count
            queued_bytes: *count
            closed:
              type: object
              description: WebSockets closed since the start, by reason
              required: [client, slow, protocol, drain, idle, limit]
              properties: {client: *count, slow: *count, protocol: *count, drain: *count, idle: *count, limit: *count}
        latency_ms:
          type: object
          description: Of the last 60 s
          required: [commit_p50, commit_p99, fsync_p50, fsync_p99, push_p99]
          properties:
            commit_p50: *number_or_null
            commit_p99: *number_or_null
            fsync_p50: *number_or_null
            fsync_p99: *number_or_null
            push_p99: *number_or_null
        events:
          type: array
          description: What happened in the cluster lately, oldest first
          items:
            type: object
            required: [at, node, event]
            properties:
              at: *time
              node: *text_or_null
              event: {type: string, example: elected}
              cause: {type: string, description: 'Of `healing`, as in `members`'}
              step: {type: string, description: 'Of `healing`, as in `members`'}
              term: *count
              took_ms: {type: integer, nullable: true, description: From the old leader's silence to the election}
              failover:
                type: object
                nullable: true
                description: |
                  Of `elected`: how the term began, as its leader measured it. Times count from the old
                  leader's last contact with a quorum. `null` until that leader has reported.
                  Of `resumed`: a pause that ended without an election, in `first_write_ms`.
                required: [old_leader, handed_over, noticed_ms, elected_ms, first_write_ms]
                properties:
                  old_leader: *text_or_null
                  handed_over: {type: boolean, description: The old leader gave leadership away}
                  noticed_ms: {type: integer, nullable: true, description: Until the new leader gave the old one up}
                  elected_ms: {type: integer, nullable: true, description: Until it had the votes}
                  first_write_ms: {type: integer, nullable: true, description: Until a quorum had stored its first entry}
        hooks:
          type: array
          description: '*Private.* The outgoing webhooks (outgoing-webhooks.md)'
          items:
            type: object
            required: [name, number, behind, stuck, problem]
            properties:
              name: *text
              number: {type: integer, nullable: true, description: Of the last event that it has taken}
              behind: {type: integer, nullable: true, description: How many events it lacks}
              stuck: {type: boolean, description: Events have waited 20 s without any progress}
              problem: *text_or_null
        refused_webhooks:
          type: array
          description: '*Private.* Incoming webhooks that this node has refused since it started, by bot'
          items:
            type: object
            required: [bot, count, last_at, last_error]
            properties:
              bot: *text
              count: *count
              last_at: *time
              last_error: {type: string, example: bad_json}
        push_services:
          type: array
          description: '*Private.* Push notifications from this node since it started, for each entry of `push.hosts`'
          items:
            type: object
            required: [name, sent, gone, failed, retried, waiting, problem, problem_at]
            properties:
              name: *text
              sent: *count
              gone: {type: integer, description: The service had forgotten the device}
              failed: {type: integer, description: 'Refused, or given up after the last attempt'}
              retried: {type: integer, description: Attempts that failed and are repeated}
              waiting: {type: integer, description: Waiting or in flight now}
              problem: {type: string, nullable: true, description: Of the last attempt that failed}
              problem_at: {type: string, format: date-time, nullable: true}
        last_backup:
          type: object
          nullable: true
          description: The last good backup of the cluster
          required: [at, age_seconds]
          properties:
            at: *time
            age_seconds: *count
            local_only:
              type: boolean
              description: This single server knows of no copy off the machine
        date_jump:
          type: object
          nullable: true
          description: |
            This node's date has jumped ahead by more than a day, or the node was stopped for that
            long. Until `trusted_at`, it deletes by an earlier date, which catches up day by day.
          required: [ahead_seconds, trusted_at]
          properties: {ahead_seconds: *count, trusted_at: *time}
        clock_behind_seconds:
          type: integer
          minimum: 0
          description: How far this node's clock has fallen behind the newest event, or 0
        upgrade:
          type: object
          nullable: true
          description: An unfinished upgrade. Until it finishes, every node can go back.
          required: [waits_for, member, earliest_at]
          properties:
            waits_for:
              type: string
              enum: [release, member, by_hand, date, backup, time]
              description: |
                The first four name a `member`: it runs an older release, is away, has
                `cluster.finish_upgrade = by_hand`, or its date has jumped.
            member: {type: string, nullable: true}
            earliest_at:
              type: string
              format: date-time
              nullable: true
              description: When the upgrade finishes, if a backup was made by then
