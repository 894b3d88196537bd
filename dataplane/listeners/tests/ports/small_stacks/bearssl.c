/* A device with BearSSL. Its buffer really is as small as it says, so a larger record ends the connection. */

#include <bearssl.h>

#include "device.h"

/* What the library needs in a buffer beside the content of a record. */
#define INPUT_OVERHEAD (BR_SSL_BUFSIZE_INPUT - 16384)

static br_ssl_client_context client;
static br_sslio_context tls;
static unsigned char subject[1024];
static size_t subject_bytes;

static int check(const char *step, int result) {
    if (result < 0) {
        fail(step, br_ssl_engine_last_error(&client.eng));
    }
    return result;
}

static void add_to_subject(void *unused, const void *bytes, size_t length) {
    (void)unused;
    memcpy(subject + subject_bytes, bytes, length);
    subject_bytes += length;
}

static int socket_read(void *socket, unsigned char *bytes, size_t length) {
    int result = read(*(int *)socket, bytes, length);
    return result > 0 ? result : -1;
}

static int socket_write(void *socket, const unsigned char *bytes, size_t length) {
    return write(*(int *)socket, bytes, length);
}

static void tls_open(struct options *options) {
    static const uint16_t cbc[] = {BR_TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256};
    static const char *names[] = {ALPN_NAME};
    static unsigned char input[BR_SSL_BUFSIZE_INPUT], output[BR_SSL_BUFSIZE_OUTPUT];
    static br_x509_decoder_context decoder;
    static br_x509_minimal_context verifier;
    static br_x509_trust_anchor authority = {.flags = BR_X509_TA_CA};
    br_x509_decoder_init(&decoder, add_to_subject, NULL);
    br_x509_decoder_push(&decoder, options->authority, options->authority_bytes);
    if (br_x509_decoder_get_pkey(&decoder) == NULL) {
        fail("authority", br_x509_decoder_last_error(&decoder));
    }
    authority.dn = (br_x500_name){subject, subject_bytes};
    authority.pkey = *br_x509_decoder_get_pkey(&decoder);
    br_ssl_client_init_full(&client, &verifier, &authority, 1);
    /* The library derives max_fragment_length from the size of its buffers. */
    size_t input_bytes = options->record_bytes == 0 ? sizeof input : (size_t)options->record_bytes + INPUT_OVERHEAD;
    br_ssl_engine_set_buffers_bidi(&client.eng, input, input_bytes, output, sizeof output);
    br_ssl_engine_set_protocol_names(&client.eng, names, 1);
    if (options->only_cbc) {
        br_ssl_engine_set_suites(&client.eng, cbc, 1);
    }
    br_ssl_client_reset(&client, SERVER_NAME, 0);
    br_sslio_init(&tls, &client.eng, socket_read, &options->socket, socket_write, &options->socket);
}

static int tls_write(const unsigned char *bytes, size_t length) {
    int written = check("write", br_sslio_write(&tls, bytes, length));
    check("flush", br_sslio_flush(&tls));
    return written;
}

static int tls_read(unsigned char *bytes, size_t length) {
    return check("read", br_sslio_read(&tls, bytes, length));
}
