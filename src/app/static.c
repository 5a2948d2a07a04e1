/* Linked only into the static program, which must load none of the system's libraries. */
#include <nss.h>

#include <openssl/crypto.h>

/* /etc/nsswitch.conf and openssl.cnf can name modules. Those are built for another C library, and
 * crash this program. So names come only from /etc and from DNS. */
__attribute__((constructor)) static void refuse_modules(void)
{
    (void)__nss_configure_lookup("hosts", "files dns");
    (void)__nss_configure_lookup("passwd", "files");
    (void)__nss_configure_lookup("group", "files");
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
