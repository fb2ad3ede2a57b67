import COpenSSL
import Glibc

// Only this file calls libcrypto. Each type here owns one object of libcrypto, so other files need no pointers.
//
// Digest and encryption calls fail only if memory runs out or the library is broken. The process cannot continue then,
// and stops with a message.

/// A SHA-256 state of libcrypto.
///
/// `@unchecked Sendable` is safe here: only `SHA256` calls the mutating methods `update` and `finish`, and only on an
/// object with a single reference. Two threads therefore never change one context. `init(copying:)` only reads.
final class OpenSSLDigest: @unchecked Sendable {
    private let context: OpaquePointer

    init() {
        guard let made = EVP_MD_CTX_new(), EVP_DigestInit_ex(made, EVP_sha256(), nil) == 1 else {
            preconditionFailure("libcrypto does not support SHA-256")
        }
        context = made
    }

    init(copying other: OpenSSLDigest) {
        guard let made = EVP_MD_CTX_new(), EVP_MD_CTX_copy_ex(made, other.context) == 1 else {
            preconditionFailure("libcrypto could not copy a SHA-256 state")
        }
        context = made
    }

    deinit {
        EVP_MD_CTX_free(context)
    }

    func update(_ bytes: UnsafeRawBufferPointer) {
        guard EVP_DigestUpdate(context, bytes.baseAddress, bytes.count) == 1 else {
            preconditionFailure("libcrypto could not extend a SHA-256 digest")
        }
    }

    /// Returns the digest.
    ///
    /// The object cannot be used afterwards.
    func finish(byteCount: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: byteCount) { buffer, count in
            guard EVP_DigestFinal_ex(context, buffer.baseAddress, nil) == 1 else {
                preconditionFailure("libcrypto could not finish a SHA-256 digest")
            }
            count = byteCount
        }
    }
}

/// MD5 digests, which systems in FIPS mode do not support.
enum OpenSSLMD5 {
    static func digest(of bytes: UnsafeRawBufferPointer) -> [UInt8]? {
        var code: Int32 = 0
        let digest = [UInt8](unsafeUninitializedCapacity: 16) { buffer, count in
            code = EVP_Digest(bytes.baseAddress, bytes.count, buffer.baseAddress, nil, EVP_md5(), nil)
            count = code == 1 ? 16 : 0
        }
        return code == 1 ? digest : nil
    }
}

/// SHA-1 digests.
enum OpenSSLSHA1 {
    static func digest(of bytes: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 20) { buffer, count in
            guard EVP_Digest(bytes.baseAddress, bytes.count, buffer.baseAddress, nil, EVP_sha1(), nil) == 1 else {
                preconditionFailure("libcrypto does not support SHA-1")
            }
            count = 20
        }
    }
}

/// AES-256-GCM with one key; threads must not share an object.
final class OpenSSLGCM {
    private let sealing: OpaquePointer
    private let opening: OpaquePointer

    init(key: [UInt8]) {
        guard let sealing = lodestone_gcm_make(key, 1), let opening = lodestone_gcm_make(key, 0) else {
            preconditionFailure("libcrypto does not support AES-256-GCM")
        }
        (self.sealing, self.opening) = (sealing, opening)
    }

    deinit {
        EVP_CIPHER_CTX_free(sealing)
        EVP_CIPHER_CTX_free(opening)
    }

    func seal(
        _ plain: UnsafeRawBufferPointer, into sealed: UnsafeMutableRawBufferPointer, nonce: [UInt8],
        authenticating clear: [UInt8]
    ) {
        let out = sealed.baseAddress?.assumingMemoryBound(to: UInt8.self)
        guard
            lodestone_gcm_run(
                sealing, 1, nonce, clear, Int32(clear.count), plain.baseAddress?.assumingMemoryBound(to: UInt8.self),
                out, Int32(plain.count), out?.advanced(by: plain.count)) == 1
        else { preconditionFailure("libcrypto could not encrypt") }
    }

    func open(
        _ sealed: UnsafeRawBufferPointer, into plain: UnsafeMutableRawBufferPointer, nonce: [UInt8],
        authenticating clear: [UInt8]
    ) -> Bool {
        defer { ERR_clear_error() }
        let bytes = sealed.baseAddress?.assumingMemoryBound(to: UInt8.self)
        return lodestone_gcm_run(
            opening, 0, nonce, clear, Int32(clear.count), bytes,
            plain.baseAddress?.assumingMemoryBound(to: UInt8.self), Int32(plain.count),
            UnsafeMutablePointer(mutating: bytes?.advanced(by: plain.count))) == 1
    }
}

/// A private key of libcrypto.
final class OpenSSLKey {
    fileprivate let pointer: OpaquePointer

    private init(owning pointer: OpaquePointer) {
        self.pointer = pointer
    }

    /// Reads a key; `file` is its name in the error for a key with a passphrase.
    init(pem: String, file: String = "tls.key") throws(CryptoError) {
        let text = try MemoryBIO(pem)
        guard let read = lodestone_read_private_key(text.pointer) else {
            throw .unreadableKey(pem, file: file, reason: lastReason())
        }
        pointer = read
    }

    deinit {
        EVP_PKEY_free(pointer)
    }

    /// Reads the public key of a certificate request, whose signature proves that the sender has the private key.
    init(ofRequest pem: String) throws(CryptoError) {
        let text = try MemoryBIO(pem)
        guard let read = lodestone_read_request_key(text.pointer) else {
            throw .invalidPEM(what: "certificate request", reason: lastReason())
        }
        pointer = read
    }

    func request(commonName: String) throws(CryptoError) -> String {
        let text = try MemoryBIO()
        guard lodestone_write_request(text.pointer, pointer, commonName) == 1 else {
            ERR_clear_error()
            throw .invalidSubject(commonName)
        }
        return text.contents
    }

    static func makeP256() throws(CryptoError) -> OpenSSLKey {
        guard let made = lodestone_make_p256_key() else {
            throw .failed(operation: "create a private key", reason: lastReason())
        }
        return OpenSSLKey(owning: made)
    }

    func pem() throws(CryptoError) -> String {
        let text = try MemoryBIO()
        guard PEM_write_bio_PKCS8PrivateKey(text.pointer, pointer, nil, nil, 0, nil, nil) == 1 else {
            throw .failed(operation: "write a private key", reason: lastReason())
        }
        return text.contents
    }
}

/// An X.509 certificate of libcrypto.
final class OpenSSLCertificate {
    private let pointer: OpaquePointer

    private init(owning pointer: OpaquePointer) {
        self.pointer = pointer
    }

    init(pem: String) throws(CryptoError) {
        let text = try MemoryBIO(pem)
        guard let read = PEM_read_bio_X509(text.pointer, nil, nil, nil) else {
            throw .invalidPEM(what: "certificate", reason: lastReason())
        }
        pointer = read
    }

    deinit {
        X509_free(pointer)
    }

    func pem() throws(CryptoError) -> String {
        let text = try MemoryBIO()
        guard PEM_write_bio_X509(text.pointer, pointer) == 1 else {
            throw .failed(operation: "write a certificate", reason: lastReason())
        }
        return text.contents
    }

    var subject: String { name(X509_get_subject_name(pointer)) }
    var issuer: String { name(X509_get_issuer_name(pointer)) }
    var isAuthority: Bool { X509_check_ca(pointer) == 1 }

    func notBefore() throws(CryptoError) -> Duration { try instant(X509_get0_notBefore(pointer)) }
    func notAfter() throws(CryptoError) -> Duration { try instant(X509_get0_notAfter(pointer)) }

    /// The SHA-256 of the certificate, as `openssl x509 -fingerprint -sha256` computes it.
    var fingerprint: [UInt8] {
        [UInt8](unsafeUninitializedCapacity: SHA256.byteCount) { buffer, count in
            count = X509_digest(pointer, EVP_sha256(), buffer.baseAddress, nil) == 1 ? SHA256.byteCount : 0
        }
    }

    /// The DNS names and IP addresses among the alternative names.
    func hosts() throws(CryptoError) -> [String] {
        guard let names = X509_get_ext(pointer, X509_get_ext_by_NID(pointer, NID_subject_alt_name, -1)) else {
            return []
        }
        let text: MemoryBIO = try MemoryBIO()
        X509V3_EXT_print(text.pointer, names, 0, 0)
        return text.contents.split(separator: ", ").compactMap { name in
            ["DNS:", "IP Address:"].first(where: name.hasPrefix).map {
                name.dropFirst($0.count).filter { !$0.isWhitespace }
            }
        }
    }

    /// The fields of the subject by their short names, in their order.
    var subjectFields: [(String, String)] {
        let name: OpaquePointer? = X509_get_subject_name(pointer)
        return (0..<X509_NAME_entry_count(name)).compactMap { index in
            let entry: OpaquePointer? = X509_NAME_get_entry(name, index)
            guard let field = OBJ_nid2sn(OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry))),
                let value = X509_NAME_ENTRY_get_data(entry)
            else { return nil }
            let bytes: UnsafeBufferPointer<UInt8> = .init(
                start: ASN1_STRING_get0_data(value), count: Int(ASN1_STRING_length(value)))
            return (String(cString: field), String(decoding: bytes, as: UTF8.self))
        }
    }

    func covers(host: String) -> Bool {
        X509_check_ip_asc(pointer, host, 0) == 1
            || X509_check_host(pointer, host, 0, UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT), nil) == 1
    }

    /// Whether the extensions allow use by a server and by a client.
    var servesBothSides: Bool {
        // Go reads only the extended key usage.
        let uses = X509_get_extended_key_usage(pointer)
        return [XKU_SSL_SERVER, XKU_SSL_CLIENT].allSatisfy { uses & UInt32($0 | XKU_ANYEKU) != 0 }
    }

    func belongs(to key: OpenSSLKey) -> Bool {
        defer { ERR_clear_error() }
        return X509_check_private_key(pointer, key.pointer) == 1
    }

    func isSigned(by authority: OpenSSLCertificate) -> Bool {
        defer { ERR_clear_error() }
        return X509_verify(pointer, X509_get0_pubkey(authority.pointer)) == 1
    }

    /// Creates and signs a certificate.
    ///
    /// Without an authority the certificate is self-signed.
    static func issue(
        _ template: CertificateTemplate, for key: OpenSSLKey, signedBy authority: OpenSSLCertificate?,
        with authorityKey: OpenSSLKey
    ) throws(CryptoError) -> OpenSSLCertificate {
        guard let made = X509_new() else { throw .failed(operation: "create a certificate", reason: lastReason()) }
        let certificate = OpenSSLCertificate(owning: made)
        guard X509_set_version(made, Int(X509_VERSION_3)) == 1,
            ASN1_TIME_set(X509_getm_notBefore(made), Int(template.validity.start.components.seconds)) != nil,
            ASN1_TIME_set(X509_getm_notAfter(made), Int(template.validity.end.components.seconds)) != nil,
            X509_set_pubkey(made, key.pointer) == 1
        else { throw .failed(operation: "set the fields of a certificate", reason: lastReason()) }
        try certificate.setSerialNumber()
        let name = X509_get_subject_name(made)
        for (field, value) in template.subject {
            let bytes = Array(value.utf8)
            guard !bytes.isEmpty,
                X509_NAME_add_entry_by_txt(name, field, MBSTRING_FLAG | 0, bytes, Int32(bytes.count), -1, 0) == 1
            else {
                ERR_clear_error()
                throw .invalidSubject(value)
            }
        }
        guard X509_set_issuer_name(made, X509_get_subject_name(authority?.pointer ?? made)) == 1 else {
            throw .failed(operation: "set the issuer of a certificate", reason: lastReason())
        }
        for (name, value) in try template.extensions() {
            try certificate.add(name, value, authority: authority ?? certificate)
        }
        guard X509_sign(made, authorityKey.pointer, EVP_sha256()) != 0 else {
            throw .failed(operation: "sign a certificate", reason: lastReason())
        }
        return certificate
    }

    /// A host in a certificate: an IP address or a DNS name.
    static func alternativeName(_ host: String) throws(CryptoError) -> String {
        if let address = a2i_IPADDRESS(host) {
            ASN1_OCTET_STRING_free(address)
            return "IP:\(host)"
        }
        ERR_clear_error()
        let isName = host.unicodeScalars.allSatisfy {
            $0.isASCII && ($0.properties.isAlphabetic || $0.properties.numericType != nil || "-.*_".contains("\($0)"))
        }
        guard isName, (1...253).contains(host.utf8.count) else { throw .invalidHost(host) }
        return "DNS:\(host)"
    }

    private func setSerialNumber() throws(CryptoError) {
        var bytes = RandomBytes.make(count: 16)
        // A serial number must be positive (RFC 5280, 4.1.2.2), so the first bit is 0. The second bit is 1, so that all
        // serial numbers have the same length.
        bytes[0] = bytes[0] & 0x3F | 0x40
        let number = BN_bin2bn(bytes, Int32(bytes.count), nil)
        defer { BN_free(number) }
        guard BN_to_ASN1_INTEGER(number, X509_get_serialNumber(pointer)) != nil else {
            throw .failed(operation: "set the serial number of a certificate", reason: lastReason())
        }
    }

    private func add(_ name: String, _ value: String, authority: OpenSSLCertificate) throws(CryptoError) {
        var context = X509V3_CTX()
        X509V3_set_ctx(&context, authority.pointer, pointer, nil, nil, 0)
        guard let made = X509V3_EXT_conf(nil, &context, name, value) else {
            throw .failed(operation: "create the certificate extension \(value)", reason: lastReason())
        }
        defer { X509_EXTENSION_free(made) }
        guard X509_add_ext(pointer, made, -1) == 1 else {
            throw .failed(operation: "add the certificate extension \(value)", reason: lastReason())
        }
    }

    private func name(_ name: OpaquePointer?) -> String {
        guard let text = try? MemoryBIO(), lodestone_print_name(text.pointer, name) >= 0 else {
            return ""
        }
        return text.contents
    }

    private func instant(_ time: UnsafePointer<ASN1_TIME>?) throws(CryptoError) -> Duration {
        var parts = tm()
        guard ASN1_TIME_to_tm(time, &parts) == 1 else {
            throw .invalidPEM(what: "certificate", reason: "its validity period is invalid")
        }
        return .seconds(timegm(&parts))
    }
}

/// A memory buffer for passing text to and from libcrypto.
private struct MemoryBIO: ~Copyable {
    let pointer: OpaquePointer

    init(_ text: String = "") throws(CryptoError) {
        guard let made = BIO_new(BIO_s_mem()) else { throw .failed(operation: "allocate memory", reason: lastReason()) }
        pointer = made
        let bytes = Array(text.utf8)
        if !bytes.isEmpty {
            BIO_write(made, bytes, Int32(bytes.count))
        }
    }

    deinit {
        BIO_free(pointer)
    }

    var contents: String {
        var start: UnsafeMutablePointer<CChar>?
        let count = lodestone_bio_bytes(pointer, &start)
        return String(decoding: UnsafeRawBufferPointer(start: start, count: max(count, 0)), as: UTF8.self)
    }
}

/// The reason of the newest error on this thread.
///
/// The call clears the error queue.
private func lastReason() -> String {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: 200) { text in
        guard let start = text.baseAddress, lodestone_last_error(start, 200) != 0 else { return "unknown reason" }
        return String(cString: start)
    }
}
