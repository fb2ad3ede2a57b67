// OpenSSL's libssl: TLS sessions.
#ifndef LODESTONE_CLIBSSL_H
#define LODESTONE_CLIBSSL_H
#include <openssl/ssl.h>
#endif
