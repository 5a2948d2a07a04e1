/* Cookies of the sign-in pages: their attributes, and sessions that no longer give access. */
#include "node/worker/web_thread.h"
#include "site/site_internal.h"

void site_end_cookie(struct request_context *ctx, const char *path, int age_s)
{
    buf_printf(&ctx->headers, "; Path=%s; Max-Age=%d; HttpOnly; SameSite=Lax%s\r\n", path, age_s,
               config_is_secure(ctx->thread->config) ? "; Secure" : "");
}

const struct credential *site_lapsed_session(const struct request_context *ctx,
                                             const struct account **account)
{
    struct directory directory = web_thread_directory(ctx->thread);
    struct credential_ref ref = session_ref(&ctx->caller.cookie.session);
    return directory_find_in(&directory, &ref, STANDING_LAPSED, account);
}

const struct account *site_short_account(const struct request_context *ctx)
{
    const struct account *account;
    struct directory directory = web_thread_directory(ctx->thread);
    struct credential_ref ref = session_ref(&ctx->caller.cookie.session);
    return directory_find_in(&directory, &ref, STANDING_SHORT, &account) == NULL ? NULL : account;
}
