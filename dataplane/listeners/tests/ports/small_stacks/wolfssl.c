/* A device with wolfSSL. It ends the connection at a TLS 1.3 ticket with a long nonce. */

/* It must come before the library's other headers. */
#include <wolfssl/options.h>

#include <wolfssl/ssl.h>

#include "device.h"

static WOLFSSL *tls;

static int check(const char *step, int result) {
    if (result <= 0) {
        fail(step, tls == NULL ? result : wolfSSL_get_error(tls, result));
    }
    return result;
}

static void tls_open(struct options *options) {
    static char name[] = ALPN_NAME;
    check("start", wolfSSL_Init());
    WOLFSSL_CTX *config = wolfSSL_CTX_new(options->only_tls12 ? wolfTLSv1_2_client_method() : wolfTLS_client_method());
    check("authority",
          wolfSSL_CTX_load_verify_buffer(config, options->authority, options->authority_bytes, WOLFSSL_FILETYPE_ASN1));
    check("server name", wolfSSL_CTX_UseSNI(config, WOLFSSL_SNI_HOST_NAME, SERVER_NAME, strlen(SERVER_NAME)));
    if (options->record_bytes != 0) {
        check("record size", wolfSSL_CTX_UseMaxFragment(config, __builtin_ctz(options->record_bytes) - 8));
    }
    if (options->only_cbc) {
        check("suites", wolfSSL_CTX_set_cipher_list(config, "ECDHE-ECDSA-AES128-SHA256"));
    }
    if (options->certificate_file != NULL) {
        check("certificate", wolfSSL_CTX_use_certificate_file(config, options->certificate_file, WOLFSSL_FILETYPE_PEM));
        check("key", wolfSSL_CTX_use_PrivateKey_file(config, options->certificate_file, WOLFSSL_FILETYPE_PEM));
    }
    tls = wolfSSL_new(config);
    check("ALPN", wolfSSL_UseALPN(tls, name, strlen(name), WOLFSSL_ALPN_CONTINUE_ON_MISMATCH));
    check("expected name", wolfSSL_check_domain_name(tls, SERVER_NAME));
    check("socket", wolfSSL_set_fd(tls, options->socket));
    check("handshake", wolfSSL_connect(tls));
}

static int tls_write(const unsigned char *bytes, size_t length) {
    return check("write", wolfSSL_write(tls, bytes, length));
}

static int tls_read(unsigned char *bytes, size_t length) {
    return check("read", wolfSSL_read(tls, bytes, length));
}
