// OpenSSL's libssl: TLS sessions. The inline functions below stand for macros, which Swift cannot call.
#ifndef LODESTONE_CLIBSSL_H
#define LODESTONE_CLIBSSL_H
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

/// Sets what all sessions have in common: TLS 1.2 or later, nothing to resume, and no buffers while idle.
static inline void lodestone_tls_prepare(SSL_CTX *context, int is_server) {
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | (is_server ? SSL_MODE_NO_AUTO_CHAIN : 0));
}

/// Adds a certificate to the chain that follows the own one; 1 if all went well.
static inline int lodestone_tls_add_to_chain(SSL_CTX *context, X509 *certificate) {
    return (int)SSL_CTX_add1_chain_cert(context, certificate);
}

/// Sets the name that a client asks for (SNI); 1 if all went well.
static inline int lodestone_tls_ask_for(SSL *session, const char *name) {
    return (int)SSL_set_tlsext_host_name(session, name);
}

/// Frees memory that OpenSSL returned.
static inline void lodestone_tls_free(void *memory) { OPENSSL_free(memory); }
#endif
