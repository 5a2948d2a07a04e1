/* Parses an HTTP response as it arrives, with llhttp. For requests see web/http. */
#pragma once
#include "client/client.h"

enum response_progress { RESPONSE_MORE, RESPONSE_DONE, RESPONSE_BAD };

struct response_reader;

/* `answer` must be initialised and empty. The reader fills it in. */
struct response_reader *response_reader_new(struct client_response *response);
void response_reader_free(struct response_reader *reader);

/* Parses the next bytes. Pass empty ones when the connection has ended. Do not call it again after
 * DONE or BAD. */
enum response_progress response_read(struct response_reader *reader, struct slice bytes);
/* After DONE: may the connection be used for another request? */
bool response_reader_may_go_on(const struct response_reader *reader);
