/* What the devices of all three TLS libraries have in common.
 *
 * Usage: DEVICE PORT AUTHORITY.der RECORD_BYTES OFFER [CERTIFICATE_AND_KEY.pem]
 *
 * A device connects to 127.0.0.1, expects a certificate for `localhost`, and sends its standard input. It copies the
 * answer to its standard output, up to the bytes "x\n". RECORD_BYTES is what it asks for with max_fragment_length, or
 * 0. OFFER is `default`, `tls12` or `cbc`.
 */

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SERVER_NAME "localhost"
/* A name that firmware for another cloud sends. The server does not know it. */
#define ALPN_NAME "x-other-cloud"

struct options {
    int socket;
    unsigned char authority[4096];
    size_t authority_bytes;
    int record_bytes;
    int only_tls12;
    int only_cbc;
    const char *certificate_file;
};

/* Each library has its own. Reading and writing return the number of bytes, or end the program. */
static void tls_open(struct options *options);
static int tls_write(const unsigned char *bytes, size_t length);
static int tls_read(unsigned char *bytes, size_t length);

static void fail(const char *step, int code) {
    fprintf(stderr, "%s failed with %d\n", step, code);
    exit(1);
}

static int connect_to(int port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int opened = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(opened, (struct sockaddr *)&address, sizeof address) != 0) {
        fail("connect", port);
    }
    return opened;
}

int main(int count, char **arguments) {
    static struct options options;
    static unsigned char bytes[1 << 16];
    FILE *authority = count < 5 ? NULL : fopen(arguments[2], "rb");
    if (authority == NULL) {
        fail("reading the arguments", count);
    }
    alarm(60);
    options.authority_bytes = fread(options.authority, 1, sizeof options.authority, authority);
    options.record_bytes = atoi(arguments[3]);
    options.only_cbc = strcmp(arguments[4], "cbc") == 0;
    options.only_tls12 = strcmp(arguments[4], "default") != 0;
    options.certificate_file = arguments[5];
    size_t length = fread(bytes, 1, sizeof bytes, stdin);
    options.socket = connect_to(atoi(arguments[1]));
    tls_open(&options);
    for (size_t sent = 0; sent < length;) {
        sent += tls_write(bytes + sent, length - sent);
    }
    for (length = 0; length < 2 || memcmp(bytes + length - 2, "x\n", 2) != 0;) {
        length += tls_read(bytes + length, sizeof bytes - length);
    }
    return fwrite(bytes, 1, length, stdout) != length;
}
