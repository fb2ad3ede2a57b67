import CLibSSL
import Glibc

/// One TLS connection: it converts between the bytes of a socket and plain bytes.
///
/// This is the only file that imports libssl. A session does no input or output, and belongs to one thread. Everything
/// for the socket is appended to `output`, which must be sent after a failure too: it has the reason for the peer.
public final class TLSSession {
    /// What OpenSSL reads from and writes to during a call.
    fileprivate struct Link {
        var input: UnsafeRawBufferPointer = UnsafeRawBufferPointer(start: nil, count: 0)
        var output: UnsafeMutablePointer<ByteQueue>?
        /// Whether OpenSSL asked for more input than there was.
        var isStarved: Bool = false
        var isEstablished: Bool = false
        var isClosedByPeer: Bool = false
    }

    private let ssl: OpaquePointer
    private let link: UnsafeMutablePointer<Link>
    private let context: TLSContext
    private let peer: String?

    /// Creates a session; a client gives the DNS name or IP address that the server's certificate must have.
    ///
    /// - Throws: `TLSFailure` if a client that verifies has no usable name.
    public init(_ context: TLSContext, peer: String? = nil) throws(TLSFailure) {
        guard let ssl = SSL_new(context.pointer), let bio = BIO_new(LinkMethod.shared.pointer) else {
            fatalError("out of memory")
        }
        (self.ssl, self.context, self.peer) = (ssl, context, peer)
        link = .allocate(capacity: 1)
        link.initialize(to: Link())
        BIO_set_data(bio, link)
        BIO_set_init(bio, 1)
        SSL_set_bio(ssl, bio, bio)
        guard !context.isServer else {
            SSL_set_accept_state(ssl)
            return
        }
        SSL_set_connect_state(ssl)
        // The zone of an IPv6 address and the dot of the DNS root are in no certificate.
        var name = String((peer ?? "").prefix { $0 != "%" })
        if name.hasSuffix(".") { name.removeLast() }
        let parameters = SSL_get0_param(ssl)
        if X509_VERIFY_PARAM_set1_ip_asc(parameters, name) == 1 { return }
        X509_VERIFY_PARAM_set_hostflags(parameters, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS))
        // To OpenSSL, a leading dot means any name below, and no name means any name at all.
        let isUsable =
            !name.isEmpty && !name.hasPrefix(".") && lodestone_tls_ask_for(ssl, name) == 1
            && X509_VERIFY_PARAM_set1_host(parameters, name, name.utf8.count) == 1
        ERR_clear_error()
        guard isUsable || SSL_get_verify_mode(ssl) == SSL_VERIFY_NONE else {
            throw TLSFailure(kind: .wrongName, detail: "'\(name)' is not a host name")
        }
    }

    deinit {
        SSL_free(ssl)
        link.deallocate()
    }

    /// Whether the handshake is complete.
    ///
    /// With TLS 1.3, a server judges the certificate of a client only after this is true at the client.
    public var isEstablished: Bool { link.pointee.isEstablished }

    /// Whether the peer has announced the end of the connection.
    public var isClosedByPeer: Bool { link.pointee.isClosedByPeer }

    /// The protocol that both sides agreed on (ALPN).
    public var applicationProtocol: String? {
        var (name, count): (UnsafePointer<UInt8>?, UInt32) = (nil, 0)
        SSL_get0_alpn_selected(ssl, &name, &count)
        return count == 0 ? nil : String(decoding: UnsafeBufferPointer(start: name, count: Int(count)), as: UTF8.self)
    }

    /// Whether the peer has shown a certificate that was verified.
    public var hasPeerCertificate: Bool {
        isEstablished && SSL_get0_peer_certificate(ssl) != nil && SSL_get_verify_result(ssl) == X509_V_OK
    }

    /// The common name in the peer's verified certificate; of several the last, as in Go and therefore in etcd.
    public var peerCommonName: String? {
        guard hasPeerCertificate, let subject = X509_get_subject_name(SSL_get0_peer_certificate(ssl)) else {
            return nil
        }
        var last: Int32 = -1
        while case let next = X509_NAME_get_index_by_NID(subject, NID_commonName, last), next >= 0 { last = next }
        guard last >= 0 else { return nil }
        var text: UnsafeMutablePointer<UInt8>?
        let count = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last)))
        defer { lodestone_tls_free(text) }
        return count > 0 ? String(decoding: UnsafeBufferPointer(start: text, count: Int(count)), as: UTF8.self) : nil
    }

    /// The peer's verified certificate, followed by the others that it sent, as PEM text.
    public var peerCertificatePEM: String? {
        guard hasPeerCertificate, let bio = BIO_new(BIO_s_mem()) else { return nil }
        defer { BIO_free(bio) }
        // Only at a client does the chain begin with the peer's own certificate.
        if context.isServer { PEM_write_bio_X509(bio, SSL_get0_peer_certificate(ssl)) }
        let chain = SSL_get_peer_cert_chain(ssl)
        for index in 0..<max(OPENSSL_sk_num(chain), 0) {
            PEM_write_bio_X509(bio, OpaquePointer(OPENSSL_sk_value(chain, index)))
        }
        var text = [UInt8](repeating: 0, count: BIO_ctrl_pending(bio))
        let count = BIO_read(bio, &text, Int32(clamping: text.count))
        return count > 0 ? String(decoding: text, as: UTF8.self) : nil
    }

    /// Writes the first message of a client.
    public func start(output: inout ByteQueue) throws(TLSFailure) {
        var nothing = UnsafeRawBufferPointer(start: nil, count: 0)
        _ = try read(from: &nothing, into: UnsafeMutableRawBufferPointer(start: nil, count: 0), output: &output)
    }

    /// Continues the handshake, decrypts, and returns the number of plain bytes.
    ///
    /// Call it until it returns 0: then the input is used up, or the peer has closed the connection.
    public func read(
        from input: inout UnsafeRawBufferPointer, into plain: UnsafeMutableRawBufferPointer, output: inout ByteQueue
    ) throws(TLSFailure) -> Int {
        link.pointee.input = input
        link.pointee.isStarved = false
        var filled = 0
        let result: Int32 = writing(to: &output) {
            if !link.pointee.isEstablished {
                ERR_clear_error()
                let result = SSL_do_handshake(ssl)
                guard result == 1 else { return result }
                link.pointee.isEstablished = true
            }
            // One record in each call, so that a failure never hides the bytes before it.
            guard let target = plain.baseAddress, link.pointee.input.count > 0 || SSL_pending(ssl) > 0 else { return 1 }
            return SSL_read_ex(ssl, target, plain.count, &filled)
        }
        input = link.pointee.input
        link.pointee.input = UnsafeRawBufferPointer(start: nil, count: 0)
        if result == 1 { return filled }
        if link.pointee.isStarved { return 0 }
        guard SSL_get_error(ssl, result) == SSL_ERROR_ZERO_RETURN else { throw failure() }
        link.pointee.isClosedByPeer = true
        return 0
    }

    /// Encrypts all bytes; the session must be established.
    public func write(_ plain: UnsafeRawBufferPointer, output: inout ByteQueue) throws(TLSFailure) {
        guard plain.count > 0 else { return }
        _ = output.room(plain.count + (plain.count >> 14 + 1) * 32)
        var written = 0
        guard writing(to: &output, { SSL_write_ex(ssl, plain.baseAddress, plain.count, &written) }) == 1 else {
            throw failure()
        }
    }

    /// Announces the end of the connection.
    public func close(output: inout ByteQueue) {
        guard isEstablished else { return }
        _ = writing(to: &output) { SSL_shutdown(ssl) }
        ERR_clear_error()
    }

    private func writing(to output: inout ByteQueue, _ work: () -> Int32) -> Int32 {
        withUnsafeMutablePointer(to: &output) { output in
            link.pointee.output = output
            defer { link.pointee.output = nil }
            return work()
        }
    }

    private func failure() -> TLSFailure {
        let reason = ERR_GET_REASON(ERR_peek_error())
        let verdict = SSL_get_verify_result(ssl)
        let words = TLSContext.takeError()
        if verdict != X509_V_OK, SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE {
            guard verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH else {
                return TLSFailure(kind: .untrusted, detail: String(cString: X509_verify_cert_error_string(verdict)))
            }
            return TLSFailure(kind: .wrongName, detail: "no name in the certificate matches '\(peer ?? "")'")
        }
        let kind: TLSFailure.Kind =
            switch reason {
            case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: .untrusted
            case SSL_R_WRONG_VERSION_NUMBER, SSL_R_HTTP_REQUEST, SSL_R_PACKET_LENGTH_TOO_LONG: .notTLS
            case SSL_AD_REASON_OFFSET..<(SSL_AD_REASON_OFFSET + 256): .rejected
            default: .other
            }
        return TLSFailure(kind: kind, detail: words)
    }
}

/// The certificates and rules that many TLS sessions share.
///
/// OpenSSL allows all threads to use a context that no longer changes.
public final class TLSContext: @unchecked Sendable {
    /// What a server asks of its clients.
    public enum ClientCertificates: Sendable, Hashable {
        /// It asks for no certificate.
        case ignored
        /// It verifies a certificate if the client has one.
        case optional
        /// It refuses a client without a valid certificate.
        case required
    }

    fileprivate let pointer: OpaquePointer
    fileprivate let isServer: Bool
    /// The protocols for ALPN, each after its length.
    private let protocols: [UInt8]

    private init(isServer: Bool, protocols: [String]) {
        ERR_clear_error()
        guard let pointer = SSL_CTX_new(isServer ? TLS_server_method() : TLS_client_method()) else {
            fatalError("OpenSSL cannot start: \(Self.takeError())")
        }
        (self.pointer, self.isServer) = (pointer, isServer)
        self.protocols = protocols.flatMap { [UInt8(clamping: $0.utf8.count)] + $0.utf8 }
        lodestone_tls_prepare(pointer, isServer ? 1 : 0)
        // The order of Go, and the cheapest first.
        SSL_CTX_set_ciphersuites(pointer, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256")
        // As in Go, an intermediate certificate can be the one that is trusted.
        X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(pointer), UInt(X509_V_FLAG_PARTIAL_CHAIN))
    }

    deinit { SSL_CTX_free(pointer) }

    /// Creates the context of a server from PEM text; of the protocols, it chooses the first that a client offers.
    ///
    /// - Throws: `TLSFailure` if a text cannot be used, or client certificates are asked for without an authority.
    public static func server(
        certificate: String, key: String, authority: String?, clients: ClientCertificates,
        protocols: [String] = ["h2", "http/1.1"]
    ) throws(TLSFailure) -> TLSContext {
        let context = TLSContext(isServer: true, protocols: protocols)
        try context.identify(certificate: certificate, key: key)
        SSL_CTX_set_cipher_list(context.pointer, "ECDHE+AESGCM:ECDHE+CHACHA20")
        if clients != .ignored {
            try context.trust(authority ?? "")
            let mode = SSL_VERIFY_PEER | (clients == .required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0)
            lodestone_tls_verify(context.pointer, mode)
        }
        SSL_CTX_set_alpn_select_cb(
            context.pointer,
            { _, chosen, size, offered, count, context in
                guard let context, let offered else { return SSL_TLSEXT_ERR_NOACK }
                let own = Unmanaged<TLSContext>.fromOpaque(context).takeUnretainedValue()
                guard let range = own.choose(from: Array(UnsafeBufferPointer(start: offered, count: Int(count)))) else {
                    return SSL_TLSEXT_ERR_NOACK
                }
                chosen?.pointee = offered + range.lowerBound
                size?.pointee = UInt8(range.count)
                return SSL_TLSEXT_ERR_OK
            }, Unmanaged.passUnretained(context).toOpaque())
        return context
    }

    /// Creates the context of a client from PEM text; without an authority, it trusts those of the system.
    ///
    /// - Throws: `TLSFailure` if a text cannot be used.
    public static func client(
        authority: String?, certificate: String?, key: String?, verifies: Bool = true, protocols: [String] = ["h2"]
    ) throws(TLSFailure) -> TLSContext {
        let context = TLSContext(isServer: false, protocols: protocols)
        lodestone_tls_prefer_cheap_curves(context.pointer)
        if let certificate { try context.identify(certificate: certificate, key: key ?? certificate) }
        if verifies {
            if let authority {
                try context.trust(authority)
            } else {
                SSL_CTX_set_default_verify_paths(context.pointer)
                // As in OpenSSL, the variable replaces the file of the system.
                if getenv("SSL_CERT_FILE") == nil, let file = SystemAuthorities.file {
                    SSL_CTX_load_verify_file(context.pointer, file)
                }
            }
            lodestone_tls_verify(context.pointer, SSL_VERIFY_PEER)
        }
        SSL_CTX_set_alpn_protos(context.pointer, context.protocols, UInt32(context.protocols.count))
        ERR_clear_error()
        return context
    }

    /// Lets an `SSL_CTX` of another library accept the certificates that etcd accepts, as the contexts of this type do.
    public static func shareRules(with context: OpaquePointer) {
        lodestone_tls_verify(context, SSL_CTX_get_verify_mode(context))
    }

    private func choose(from offered: [UInt8]) -> Range<Int>? {
        func names(in list: [UInt8]) -> [Range<Int>] {
            var (ranges, index): ([Range<Int>], Int) = ([], 0)
            while index < list.count, case let end = index + 1 + Int(list[index]), end <= list.count {
                ranges.append((index + 1)..<end)
                index = end
            }
            return ranges
        }
        let theirs = names(in: offered)
        return names(in: protocols).compactMap { own in theirs.first { offered[$0] == protocols[own] } }.first
    }

    private func identify(certificate: String, key: String) throws(TLSFailure) {
        var isFirst = true
        try Self.eachCertificate(in: certificate, or: .ownCertificate) { certificate in
            defer { isFirst = false }
            return (isFirst ? SSL_CTX_use_certificate : lodestone_tls_add_to_chain)(pointer, certificate) == 1
        }
        // The function for passwords has none, so that an encrypted key fails and no terminal is asked.
        let key = Self.reading(key) { PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil) }
        defer { EVP_PKEY_free(key) }
        guard key != nil, SSL_CTX_use_PrivateKey(pointer, key) == 1, SSL_CTX_check_private_key(pointer) == 1 else {
            throw TLSFailure(kind: .ownCertificate, detail: "private key: " + Self.takeError())
        }
        ERR_clear_error()
    }

    private func trust(_ authority: String) throws(TLSFailure) {
        try Self.eachCertificate(in: authority, or: .authority) { certificate in
            X509_STORE_add_cert(SSL_CTX_get_cert_store(pointer), certificate) == 1
                && (!isServer || SSL_CTX_add_client_CA(pointer, certificate) == 1)
        }
    }

    private static func eachCertificate(
        in text: String, or kind: TLSFailure.Kind, _ use: (OpaquePointer) -> Bool
    ) throws(TLSFailure) {
        let isUsed = reading(text) { bio in
            var count = 0
            while let certificate = PEM_read_bio_X509_AUX(bio, nil, { _, _, _, _ in -1 }, nil) {
                defer { X509_free(certificate) }
                guard use(certificate) else { return false }
                count += 1
            }
            return count > 0 && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE
        }
        guard isUsed else { throw TLSFailure(kind: kind, detail: takeError()) }
        ERR_clear_error()
    }

    private static func reading<Result>(_ text: String, _ read: (OpaquePointer?) -> Result) -> Result {
        text.withCString { bytes in
            let bio = BIO_new_mem_buf(bytes, -1)
            defer { BIO_free(bio) }
            return read(bio)
        }
    }

    /// Returns the first error of this thread in words, and forgets all.
    fileprivate static func takeError() -> String {
        defer { ERR_clear_error() }
        return ERR_reason_error_string(ERR_peek_error()).map { String(cString: $0) } ?? ""
    }
}

/// Lets OpenSSL read from and write to the link of a session, without a buffer in between.
private final class LinkMethod: @unchecked Sendable {
    static let shared: LinkMethod = LinkMethod()

    let pointer: OpaquePointer?

    private init() {
        pointer = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "lodestone")
        BIO_meth_set_ctrl(pointer) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
        BIO_meth_set_write_ex(pointer) { bio, bytes, count, written in
            let link = BIO_get_data(bio).assumingMemoryBound(to: TLSSession.Link.self)
            link.pointee.output?.pointee.append(UnsafeRawBufferPointer(start: bytes, count: count))
            written?.pointee = count
            return 1
        }
        BIO_meth_set_read_ex(pointer) { bio, target, room, filled in
            let link = BIO_get_data(bio).assumingMemoryBound(to: TLSSession.Link.self)
            let input = link.pointee.input
            let count = min(room, input.count)
            filled?.pointee = count
            guard count > 0, let source = input.baseAddress, let target else {
                link.pointee.isStarved = true
                BIO_set_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
                return 0
            }
            BIO_clear_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
            UnsafeMutableRawPointer(target).copyMemory(from: source, byteCount: count)
            link.pointee.input = UnsafeRawBufferPointer(start: source + count, count: input.count - count)
            return 1
        }
    }
}
