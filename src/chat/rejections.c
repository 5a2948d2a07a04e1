#include "chat/rejections.h"

static const struct {
    int status;
    const char *error_code, *error_message;
} rejections[] = {
#define CHAT_REJECTION_ROW(name, ...) [name] = {__VA_ARGS__},
    CHAT_REJECTION_TABLE(CHAT_REJECTION_ROW)
#undef CHAT_REJECTION_ROW
};

int chat_rejection_status(enum chat_rejection rejection)
{
    return rejections[rejection].status;
}

const char *chat_rejection_code(enum chat_rejection rejection)
{
    return rejections[rejection].error_code;
}

const char *chat_rejection_message(enum chat_rejection rejection)
{
    return rejections[rejection].error_message;
}
