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

/// Lets a client offer the key exchanges of Go, the cheap ones first.
///
/// Some systems put P-384 first, which makes a handshake several times as costly. If OpenSSL lacks one of the curves, as
/// in FIPS mode, the system's list stays.
static inline void lodestone_tls_prefer_cheap_curves(SSL_CTX *context) {
    ERR_set_mark();
    // Only OpenSSL 3.5 and later understand the first list.
    if (SSL_CTX_set1_groups_list(context, "*X25519MLKEM768:*X25519:P-256:P-384:P-521") != 1) {
        SSL_CTX_set1_groups_list(context, "X25519:P-256:P-384:P-521");
    }
    ERR_pop_to_mark();
}

/// Whether the extended key usage of a certificate allows a use, such as XKU_SSL_CLIENT.
static inline int lodestone_tls_allows(X509 *certificate, uint32_t use) {
    return (X509_get_extended_key_usage(certificate) & (use | XKU_ANYEKU)) != 0;
}

/// Whether a trusted authority has signed a certificate that has the subject of this authority.
///
/// OpenSSL takes such a certificate for self-signed, and checks everything but its issuer.
static inline int lodestone_tls_has_namesake(X509_STORE_CTX *store, X509 *certificate, uint32_t use) {
    int bits = 0, found = 0;
    ERR_set_mark();
    STACK_OF(X509) *trusted = X509_STORE_CTX_get1_certs(store, X509_get_issuer_name(certificate));
    int is_strong = X509_get_signature_info(certificate, NULL, NULL, &bits, NULL) == 1 && bits >= 112;
    for (int index = 0; is_strong && !found && index < sk_X509_num(trusted); index++) {
        X509 *authority = sk_X509_value(trusted, index);
        // 1 is an authority by its basic constraints, 3 a root of version 1.
        int kind = X509_check_ca(authority);
        found = (kind == 1 || kind == 3) && lodestone_tls_allows(authority, use)
            && (X509_get_extension_flags(authority) & (EXFLAG_CRITICAL | EXFLAG_INVALID)) == 0
            && X509_get_ext_by_NID(authority, NID_name_constraints, -1) < 0
            && X509_cmp_current_time(X509_get0_notBefore(authority)) < 0
            && X509_cmp_current_time(X509_get0_notAfter(authority)) > 0
            && X509_verify(certificate, X509_get0_pubkey(authority)) == 1;
    }
    sk_X509_pop_free(trusted, X509_free);
    ERR_pop_to_mark();
    return found;
}

/// Withdraws the objections of OpenSSL that Go's crypto/x509, and therefore etcd, does not have.
///
/// Go ignores the key usage of a leaf and Netscape's certificate type, and accepts anyExtendedKeyUsage.
static inline int lodestone_tls_judge(int is_valid, X509_STORE_CTX *store) {
    if (is_valid) return 1;
    SSL *session = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    X509 *certificate = X509_STORE_CTX_get_current_cert(store);
    if (session == NULL || certificate == NULL) return 0;
    uint32_t use = SSL_is_server(session) ? XKU_SSL_CLIENT : XKU_SSL_SERVER;
    int error = X509_STORE_CTX_get_error(store);
    is_valid = (error == X509_V_ERR_INVALID_PURPOSE && lodestone_tls_allows(certificate, use))
        || (error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT && lodestone_tls_has_namesake(store, certificate, use));
    if (is_valid) X509_STORE_CTX_set_error(store, X509_V_OK);
    return is_valid;
}

/// Lets a context verify its peers in this mode by the rules of Go.
static inline void lodestone_tls_verify(SSL_CTX *context, int mode) {
    SSL_CTX_set_verify(context, mode, lodestone_tls_judge);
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
