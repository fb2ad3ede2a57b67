// libcurl, with typed wrappers for its variadic functions, which Swift cannot call.
#ifndef LODESTONE_CCURL_H
#define LODESTONE_CCURL_H
#define CURL_DISABLE_TYPECHECK 1
#include <curl/curl.h>
#include <string.h>

// curl_easy_setopt, one wrapper per type of argument.

static inline CURLcode lodestone_curl_set_long(CURL *easy, CURLoption option, long value) {
    return curl_easy_setopt(easy, option, value);
}
static inline CURLcode lodestone_curl_set_offset(CURL *easy, CURLoption option, curl_off_t value) {
    return curl_easy_setopt(easy, option, value);
}
static inline CURLcode lodestone_curl_set_string(CURL *easy, CURLoption option, const char *value) {
    return curl_easy_setopt(easy, option, value);
}
static inline CURLcode lodestone_curl_set_pointer(CURL *easy, CURLoption option, const void *value) {
    return curl_easy_setopt(easy, option, value);
}
static inline CURLcode lodestone_curl_set_list(CURL *easy, CURLoption option, struct curl_slist *value) {
    return curl_easy_setopt(easy, option, value);
}
/// Copies a PEM text, which needs to live only during the call; NULL sets nothing.
static inline void lodestone_curl_set_text(CURL *easy, CURLoption option, const char *text) {
    if (!text) return;
    struct curl_blob blob = {(void *)text, strlen(text), CURL_BLOB_COPY};
    curl_easy_setopt(easy, option, &blob);
}
/// Sets the TLS options of a handle. The texts are PEM, or NULL if there is none.
///
/// Without an authority, those in the file `system_file` are trusted.
static inline void lodestone_curl_set_tls(CURL *easy, int skips_verification, const char *authority,
                                          const char *system_file, const char *certificate, const char *key) {
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    // With a cached TLS session, the server would not check the client certificate of a new connection.
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    if (skips_verification) {
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    // Otherwise the system's directory of authorities would be trusted besides.
    if (authority) curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    else if (system_file) curl_easy_setopt(easy, CURLOPT_CAINFO, system_file);
    lodestone_curl_set_text(easy, CURLOPT_CAINFO_BLOB, authority);
    curl_easy_setopt(easy, CURLOPT_SSLCERTTYPE, "PEM");
    lodestone_curl_set_text(easy, CURLOPT_SSLCERT_BLOB, certificate);
    curl_easy_setopt(easy, CURLOPT_SSLKEYTYPE, "PEM");
    lodestone_curl_set_text(easy, CURLOPT_SSLKEY_BLOB, key);
    // Without a text, libcurl 7.88 reads the passphrase of an encrypted key from NULL and crashes.
    curl_easy_setopt(easy, CURLOPT_KEYPASSWD, "");
}
/// Calls `prepare` with the SSL_CTX of each new connection, if libcurl uses OpenSSL.
static inline void lodestone_curl_prepare_tls(CURL *easy, curl_ssl_ctx_callback prepare) {
    const char *library = curl_version_info(CURLVERSION_NOW)->ssl_version;
    if (library && strncmp(library, "OpenSSL/3", 9) == 0) curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, prepare);
}
/// Uses the proxy at `url`; NULL for the one that the environment names (`https_proxy`, `no_proxy`).
static inline void lodestone_curl_use_proxy(CURL *easy, const char *url) {
    curl_easy_setopt(easy, CURLOPT_PROXY, url);
    // Otherwise the header of the proxy's answer would count as that of the server.
    curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
}
/// Sets the options that all handles share.
static inline void lodestone_curl_set_habits(CURL *easy) {
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    // Otherwise giving up on a slow name server would wait for it, and all other transfers with it.
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "lodestone");
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, 65536L);
    curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, 86400L);
    // libcurl searches its whole name cache after every request. That costs more than resolving the names of the few
    // new connections, and a member with a new address is found immediately.
    curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, 0L);
}

/// Whether a transfer uses an open connection, and whether its connection stays open for the next one.
static inline void lodestone_curl_set_reuse(CURL *easy, int uses_open, int stays_open) {
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, uses_open ? 0L : 1L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, stays_open ? 0L : 1L);
}
/// Makes a handle open a connection, read the server's certificates and close it.
static inline void lodestone_curl_set_probe(CURL *easy) {
    curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(easy, CURLOPT_CERTINFO, 1L);
}

// E-mail, which a thread of its own sends.

/// Keeps a line such as "550 5.1.1 no such user", without its end.
static inline size_t lodestone_curl_keep_refusal(char *line, size_t size, size_t count, char *refusal) {
    size_t length = size * count;
    if (length > 3 && (line[0] == '4' || line[0] == '5')) {
        size_t kept = length < CURL_ERROR_SIZE ? length : CURL_ERROR_SIZE - 1;
        while (kept > 0 && (unsigned char)line[kept - 1] <= ' ') kept--;
        memcpy(refusal, line, kept);
        refusal[kept] = 0;
    }
    return length;
}

/// Sends an e-mail whose `body` is UTF-8 text with lines that end with CR and LF.
///
/// `authority`, `system_file`, `user` and `password` may be NULL. `text` has room for CURL_ERROR_SIZE bytes and gets the
/// server's refusal or the error of libcurl.
static inline CURLcode lodestone_curl_send_mail(const char *url, int encrypts, const char *authority,
                                                const char *system_file, const char *user, const char *password,
                                                const char *sender, const struct curl_slist *recipients,
                                                const struct curl_slist *headers, const char *body, size_t size,
                                                long milliseconds, char *text) {
    char refusal[CURL_ERROR_SIZE] = "";
    CURL *easy = curl_global_init(CURL_GLOBAL_ALL) == CURLE_OK ? curl_easy_init() : NULL;
    if (!easy) return CURLE_OUT_OF_MEMORY;
    lodestone_curl_set_habits(easy);
    lodestone_curl_set_tls(easy, 0, authority, system_file, NULL, NULL);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_USE_SSL, (long)(encrypts ? CURLUSESSL_ALL : CURLUSESSL_TRY));
    if (user) curl_easy_setopt(easy, CURLOPT_USERNAME, user);
    if (password) curl_easy_setopt(easy, CURLOPT_PASSWORD, password);
    curl_easy_setopt(easy, CURLOPT_MAIL_FROM, sender);
    curl_easy_setopt(easy, CURLOPT_MAIL_RCPT, recipients);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
    curl_mime *mime = curl_mime_init(easy);
    curl_mimepart *part = curl_mime_addpart(mime);
    curl_mime_type(part, "text/plain; charset=utf-8");
    curl_mime_encoder(part, "quoted-printable");
    curl_easy_setopt(easy, CURLOPT_MIMEPOST, mime);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, lodestone_curl_keep_refusal);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, refusal);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, text);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, milliseconds);
    CURLcode code = curl_mime_data(part, body, size);
    if (code == CURLE_OK) code = curl_easy_perform(easy);
    if (code != CURLE_OK && refusal[0]) strcpy(text, refusal);
    curl_easy_cleanup(easy);
    curl_mime_free(mime);
    return code;
}

/// All callbacks of a transfer get `owner`, but the one that closes a socket, which may come after the transfer.
static inline void lodestone_curl_set_callbacks(CURL *easy, void *owner, curl_write_callback write,
                                                curl_write_callback header, curl_read_callback read,
                                                curl_prereq_callback before_request,
                                                curl_opensocket_callback open_socket, void *socket_owner,
                                                curl_closesocket_callback close_socket) {
    curl_easy_setopt(easy, CURLOPT_PRIVATE, owner);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, owner);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, write);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, owner);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, header);
    curl_easy_setopt(easy, CURLOPT_READDATA, owner);
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, read);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, owner);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, before_request);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, owner);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(easy, CURLOPT_CLOSESOCKETDATA, socket_owner);
    curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, close_socket);
}

// curl_easy_getinfo.

/// What is known of a transfer after its end.
struct lodestone_curl_facts {
    long status;
    curl_off_t connected_after_microseconds;
    curl_off_t resolved_after_microseconds;
};

static inline struct lodestone_curl_facts lodestone_curl_get_facts(CURL *easy) {
    struct lodestone_curl_facts facts = {0, 0, 0};
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &facts.status);
    curl_easy_getinfo(easy, CURLINFO_CONNECT_TIME_T, &facts.connected_after_microseconds);
    curl_easy_getinfo(easy, CURLINFO_NAMELOOKUP_TIME_T, &facts.resolved_after_microseconds);
    return facts;
}

/// A certificate of the chain that the server of a connection without a request sent, as PEM; NULL after the last one.
static inline const char *lodestone_curl_get_certificate(CURL *easy, int place) {
    struct curl_certinfo *chain = NULL;
    if (curl_easy_getinfo(easy, CURLINFO_CERTINFO, &chain) != CURLE_OK || !chain || place >= chain->num_of_certs) return NULL;
    for (struct curl_slist *line = chain->certinfo[place]; line; line = line->next)
        if (strncmp(line->data, "Cert:", 5) == 0) return line->data + 5;
    return NULL;
}

/// The owner that was given with the callbacks; NULL for handles that libcurl made for itself.
static inline void *lodestone_curl_get_owner(CURL *easy) {
    void *owner = NULL;
    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &owner);
    return owner;
}

// curl_multi_setopt.

static inline CURLMcode lodestone_curl_multi_set_long(CURLM *multi, CURLMoption option, long value) {
    return curl_multi_setopt(multi, option, value);
}
static inline CURLMcode lodestone_curl_multi_set_pointer(CURLM *multi, CURLMoption option, void *value) {
    return curl_multi_setopt(multi, option, value);
}
static inline CURLMcode lodestone_curl_multi_set_socket(CURLM *multi, curl_socket_callback value) {
    return curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, value);
}
static inline CURLMcode lodestone_curl_multi_set_timer(CURLM *multi, curl_multi_timer_callback value) {
    return curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, value);
}

/// The result of a finished transfer; a member of a union, which Swift reads awkwardly.
static inline CURLcode lodestone_curl_message_result(const CURLMsg *message) { return message->data.result; }
#endif
