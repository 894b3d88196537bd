/* A device with Mbed TLS. It cannot read a handshake message that is spread over records. */

#include <mbedtls/ctr_drbg.h>
#include <mbedtls/entropy.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>

#include "device.h"

static mbedtls_ssl_context tls;
static mbedtls_ssl_config config;
static mbedtls_ctr_drbg_context generator;

static int check(const char *step, int result) {
    if (result < 0) {
        fail(step, result);
    }
    return result;
}

static void show_certificate(const char *file) {
    static mbedtls_x509_crt own;
    static mbedtls_pk_context key;
    check("certificate", mbedtls_x509_crt_parse_file(&own, file));
#if MBEDTLS_VERSION_MAJOR < 3
    check("key", mbedtls_pk_parse_keyfile(&key, file, NULL));
#else
    check("key", mbedtls_pk_parse_keyfile(&key, file, NULL, mbedtls_ctr_drbg_random, &generator));
#endif
    check("own certificate", mbedtls_ssl_conf_own_cert(&config, &own, &key));
}

static void tls_open(struct options *options) {
    static const int cbc[] = {MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, 0};
    static const char *names[] = {ALPN_NAME, NULL};
    static mbedtls_entropy_context entropy;
    static mbedtls_x509_crt authority;
    static mbedtls_net_context network;
    network.fd = options->socket;
    mbedtls_entropy_init(&entropy);
    mbedtls_ctr_drbg_init(&generator);
    check("seed", mbedtls_ctr_drbg_seed(&generator, mbedtls_entropy_func, &entropy, NULL, 0));
    check("authority", mbedtls_x509_crt_parse_der(&authority, options->authority, options->authority_bytes));
    check("defaults", mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                                  MBEDTLS_SSL_PRESET_DEFAULT));
    mbedtls_ssl_conf_rng(&config, mbedtls_ctr_drbg_random, &generator);
    mbedtls_ssl_conf_ca_chain(&config, &authority, NULL);
    check("ALPN", mbedtls_ssl_conf_alpn_protocols(&config, names));
    if (options->record_bytes != 0) {
        check("record size", mbedtls_ssl_conf_max_frag_len(&config, __builtin_ctz(options->record_bytes) - 8));
    }
    if (options->only_tls12) {
        mbedtls_ssl_conf_max_version(&config, MBEDTLS_SSL_MAJOR_VERSION_3, MBEDTLS_SSL_MINOR_VERSION_3);
    }
    if (options->only_cbc) {
        mbedtls_ssl_conf_ciphersuites(&config, cbc);
    }
    if (options->certificate_file != NULL) {
        show_certificate(options->certificate_file);
    }
    check("setup", mbedtls_ssl_setup(&tls, &config));
    check("server name", mbedtls_ssl_set_hostname(&tls, SERVER_NAME));
    mbedtls_ssl_set_bio(&tls, &network, mbedtls_net_send, mbedtls_net_recv, NULL);
    check("handshake", mbedtls_ssl_handshake(&tls));
}

static int tls_write(const unsigned char *bytes, size_t length) {
    return check("write", mbedtls_ssl_write(&tls, bytes, length));
}

static int tls_read(unsigned char *bytes, size_t length) {
    int result = mbedtls_ssl_read(&tls, bytes, length);
    return check("read", result == 0 ? MBEDTLS_ERR_SSL_CONN_EOF : result);
}
