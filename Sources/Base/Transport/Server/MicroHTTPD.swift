import CMicroHTTPD
import Glibc

/// The daemon of libmicrohttpd; this file is the only one that calls that library.
///
/// Its single thread reads requests, writes responses and reports every step to an ``HTTPExchange``. Unchecked
/// `Sendable`: the pointer is set once, libmicrohttpd has its own locks, and `run` of the server calls `stop` once.
final class MicroHTTPDaemon: @unchecked Sendable {
    private let daemon: OpaquePointer
    private let exchanges: Unmanaged<HTTPExchanges>

    /// Starts the daemon on a listening socket, which it closes or owns from now on, even after an error.
    ///
    /// The daemon gets a duplicate, because libmicrohttpd closes the file descriptor after some errors only. The
    /// shutdown releases the port in both cases.
    init(listeningOn descriptor: Int32, port: UInt16, exchanges: HTTPExchanges) throws(HTTPServerError) {
        let options = exchanges.options
        self.exchanges = Unmanaged.passRetained(exchanges)
        var settings = lodestone_daemon_options(
            accept: accepting, access: accessed, completed: completed, line: lineReceived,
            connection: connectionChanged,
            context: self.exchanges.toOpaque(), connection_memory: options.connectionMemory,
            connection_limit: UInt32(clamping: options.connectionLimit),
            idle_seconds: UInt32(clamping: options.idleTimeout.components.seconds))
        let started = lodestone_start_daemon(
            fcntl(descriptor, F_DUPFD_CLOEXEC, 3), &settings, options.tls?.certificatePEM, options.tls?.privateKeyPEM,
            options.tls?.clientAuthoritiesPEM)
        guard let started else {
            let code = errno
            self.exchanges.release()
            shutdown(descriptor, Int32(SHUT_RDWR))
            close(descriptor)
            if let tls = options.tls, MicroHTTPCredentials(tls, trustEpoch: 0) == nil { throw .unusableCertificate }
            throw .failed(address: options.address, port: port, reason: String(cString: strerror(code)))
        }
        close(descriptor)
        daemon = started
    }

    /// Accepts no more connections and keeps the open ones.
    ///
    /// - Returns: The listening socket, which must be closed after ``stop()``.
    func refuseConnections() -> Int32 {
        MHD_quiesce_daemon(daemon)
    }

    /// Ends the thread and closes all connections, of which none may be suspended; it must be the last call.
    func stop() {
        MHD_stop_daemon(daemon)
        exchanges.release()
    }
}

/// The certificate, the key and the client authorities of TLS sessions.
///
/// Unchecked `Sendable`: GnuTLS only reads the data after its creation, and it is released after the last use.
final class MicroHTTPCredentials: @unchecked Sendable {
    /// How many replacements have removed a client authority, including this one.
    let trustEpoch: Int
    fileprivate let pointer: OpaquePointer
    private let asksClients: Int32

    /// Reads PEM texts; nil if they are not valid.
    init?(_ tls: HTTPServerOptions.TLS, trustEpoch: Int) {
        self.trustEpoch = trustEpoch
        guard let made = lodestone_make_credentials(tls.certificatePEM, tls.privateKeyPEM, tls.clientAuthoritiesPEM)
        else { return nil }
        pointer = made
        asksClients = tls.clientAuthoritiesPEM == nil ? 0 : 1
    }

    deinit {
        gnutls_certificate_free_credentials(pointer)
    }

    fileprivate func use(in connection: OpaquePointer) {
        lodestone_use_credentials(connection, pointer, asksClients)
    }
}

/// A connection during one request.
///
/// Unchecked `Sendable`: an exchange uses it under its lock, and releases it when libmicrohttpd reports the end of the
/// request. Only the thread of the daemon suspends it and queues answers. Every thread may call
/// `MHD_resume_connection`.
struct MicroHTTPConnection: @unchecked Sendable {
    private let connection: OpaquePointer
    let descriptor: Int32

    fileprivate init(_ connection: OpaquePointer) {
        self.connection = connection
        descriptor = lodestone_connection_socket(connection)
    }

    /// The number of sent bytes that the client has not acknowledged.
    var unreadBytes: Int { Int(lodestone_unread_bytes(descriptor)) }

    func suspend() {
        MHD_suspend_connection(connection)
    }

    func resume() {
        MHD_resume_connection(connection)
    }

    /// Starts to send a response; false if the connection must be closed.
    func queue(_ response: MicroHTTPResponse) -> Bool {
        MHD_queue_response(connection, UInt32(response.status), response.pointer) == .YES
    }

    /// Sends an answer without libmicrohttpd, which has no memory for it, and makes the connection unusable.
    func answerAtOnce(_ bytes: [UInt8]) {
        lodestone_answer_at_once(connection, bytes, bytes.count)
    }

    /// The state of the connection across its requests.
    fileprivate var place: HTTPConnection? {
        lodestone_connection_context(connection).map { Unmanaged<HTTPConnection>.fromOpaque($0).takeUnretainedValue() }
    }

    /// Records the start of a request and returns its client.
    fileprivate func beginRequest(_ credentials: MicroHTTPCredentials?) -> HTTPServerClient {
        guard let place else { return HTTPServerClient() }
        place.headReceived()
        if let credentials, place.adopts(credentials) { credentials.use(in: connection) }
        return place.client { certificate(trustEpoch: credentials?.trustEpoch ?? 0) }
    }

    private func certificate(trustEpoch: Int) -> HTTPClientCertificate? {
        var found = lodestone_certificate()
        guard lodestone_client_certificate(connection, &found) != 0 else { return nil }
        var digest = [UInt8](repeating: 0, count: 32)
        guard lodestone_certificate_digest(&found.der, &digest) == 0 else { return nil }
        let problem = found.problems == 0 ? nil : Self.text(lodestone_certificate_problem(found.problems))
        return HTTPClientCertificate(
            pem: Self.text(lodestone_certificate_pem(&found.der)),
            fingerprint: digest.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(),
            commonNames: Self.names(&found.der, GNUTLS_OID_X520_COMMON_NAME),
            organizations: Self.names(&found.der, GNUTLS_OID_X520_ORGANIZATION_NAME), notAfter: found.not_after,
            isForClients: found.is_for_clients != 0, problem: problem, trustEpoch: trustEpoch)
    }

    /// The entries of the subject with a type.
    private static func names(_ der: inout gnutls_datum_t, _ type: String) -> [String] {
        var names: [String] = []
        var buffer = [CChar](repeating: 0, count: 1_024)
        while names.count < 64 {
            let count = lodestone_certificate_name(&der, type, UInt32(names.count), &buffer, buffer.count)
            guard count >= 0 else { break }
            names.append(String(validating: buffer[..<Int(count)].map { UInt8(bitPattern: $0) }, as: UTF8.self) ?? "")
        }
        return names
    }

    private static func text(_ made: UnsafeMutablePointer<CChar>?) -> String {
        guard let made else { return "" }
        defer { lodestone_free_text(made) }
        return String(cString: made)
    }

    fileprivate func fields(_ kind: MHD_ValueKind) -> [HTTPServerField] {
        var list: [HTTPServerField] = []
        withUnsafeMutablePointer(to: &list) { list in
            _ = MHD_get_connection_values_n(connection, kind, collect, list)
        }
        return list
    }
}

/// A response in libmicrohttpd.
///
/// Unchecked `Sendable`: after the initializer only reference counts change, which libmicrohttpd protects.
final class MicroHTTPResponse: @unchecked Sendable {
    fileprivate let pointer: OpaquePointer
    let status: Int

    /// Creates a response with complete content.
    init?(status: Int, headers: [HTTPServerField], bytes: [UInt8]) {
        let made = bytes.withUnsafeBytes { bytes in
            MHD_create_response_from_buffer(
                bytes.count, UnsafeMutableRawPointer(mutating: bytes.baseAddress), .RESPMEM_MUST_COPY)
        }
        guard let made else { return nil }
        pointer = made
        self.status = status
        add(headers)
    }

    /// Creates a response with an exchange's stream, whose size may be known.
    init?(status: Int, headers: [HTTPServerField], streamOf exchange: HTTPExchange, size: UInt64 = .max) {
        let held = Unmanaged.passRetained(exchange)
        // Without a size, the data uses the memory of the connection, and only clients of HTTP/1.0 need this buffer.
        let buffer = size == .max ? 256 : AnswerMemory.threshold
        guard let made = MHD_create_response_from_callback(size, buffer, read, held.toOpaque(), released) else {
            held.release()
            return nil
        }
        pointer = made
        self.status = status
        add(headers)
    }

    deinit {
        MHD_destroy_response(pointer)
    }

    private func add(_ headers: [HTTPServerField]) {
        for header in headers {
            // A value may contain text from a client, so control characters are replaced. They could end the header.
            let value = String(decoding: header.value.utf8.map { $0 < 0x20 || $0 == 0x7F ? 0x20 : $0 }, as: UTF8.self)
            _ = MHD_add_response_header(pointer, header.name, value)
        }
    }
}

/// Called on the thread of the daemon for every new connection, before it is read.
private func accepting(
    context: UnsafeMutableRawPointer?, address: UnsafePointer<sockaddr>?, size: socklen_t
) -> MHD_Result {
    guard let context else { return .NO }
    let exchanges = Unmanaged<HTTPExchanges>.fromOpaque(context).takeUnretainedValue()
    let (text, network) = printed(address)
    return exchanges.connections.accepts(text, network, exchanges.options) ? .YES : .NO
}

/// Called on the thread of the daemon at the start of a connection, and before its socket is closed.
private func connectionChanged(
    context: UnsafeMutableRawPointer?, connection: OpaquePointer?,
    slot: UnsafeMutablePointer<UnsafeMutableRawPointer?>?, code: MHD_ConnectionNotificationCode
) {
    guard let context, let connection, let slot else { return }
    let connections = Unmanaged<HTTPExchanges>.fromOpaque(context).takeUnretainedValue().connections
    guard code == .CONNECTION_NOTIFY_CLOSED else {
        let (text, network) = printed(lodestone_connection_address(connection))
        let made = HTTPConnection(
            address: text, network: network, descriptor: lodestone_connection_socket(connection))
        slot.pointee = Unmanaged.passRetained(made).toOpaque()
        connections.add(made)
        if let credentials = connections.credentials, made.adopts(credentials) { credentials.use(in: connection) }
        return
    }
    guard let held = slot.pointee else { return }
    slot.pointee = nil
    connections.remove(Unmanaged<HTTPConnection>.fromOpaque(held).takeRetainedValue())
}

/// The address as text, and its network.
private func printed(_ address: UnsafePointer<sockaddr>?) -> (address: String, network: String) {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64 + 17) { buffer in
        guard let text = buffer.baseAddress else { return ("", "") }
        lodestone_print_address(address, text, text + 64)
        return (String(cString: text), String(cString: text + 64))
    }
}

/// Called on the thread of the daemon after the first line of a request, which has no exchange yet.
private func lineReceived(
    context: UnsafeMutableRawPointer?, target: UnsafePointer<CChar>?, connection: OpaquePointer?
) -> UnsafeMutableRawPointer? {
    guard let context, let connection, let target else { return nil }
    let client = MicroHTTPConnection(connection)
    guard let place = client.place else { return nil }
    place.lineReceived(String(cString: target))
    let exchanges = Unmanaged<HTTPExchanges>.fromOpaque(context).takeUnretainedValue()
    guard HeadMemory.isTooLong(target: String(cString: target), exchanges.options) else { return nil }
    client.answerAtOnce(exchanges.options.refusal(414, "the path or query is longer than this server accepts").wire)
    exchanges.refusedUnseen(414, place)
    return nil
}

/// Called on the thread of the daemon after the headers of a request, for each part of its body, at its end, and after
/// each resume.
private func accessed(
    context: UnsafeMutableRawPointer?, connection: OpaquePointer?, url: UnsafePointer<CChar>?,
    method: UnsafePointer<CChar>?, version: UnsafePointer<CChar>?, data: UnsafePointer<CChar>?,
    size: UnsafeMutablePointer<Int>?, slot: UnsafeMutablePointer<UnsafeMutableRawPointer?>?
) -> MHD_Result {
    guard let context, let connection, let url, let method, let size, let slot else { return .NO }
    guard let held = slot.pointee else {
        let exchanges = Unmanaged<HTTPExchanges>.fromOpaque(context).takeUnretainedValue()
        let client = MicroHTTPConnection(connection)
        let head = HTTPRequestHead(
            method: String(cString: method), rawPath: String(cString: url), rawQuery: client.fields(.GET_ARGUMENT_KIND),
            headers: client.fields(.HEADER_KIND),
            client: client.beginRequest(exchanges.connections.credentials), size: lodestone_head_size(connection))
        let exchange = exchanges.begin(head, from: client)
        slot.pointee = Unmanaged.passRetained(exchange).toOpaque()
        return exchange.headReceived() ? .YES : .NO
    }
    let exchange = Unmanaged<HTTPExchange>.fromOpaque(held).takeUnretainedValue()
    guard size.pointee > 0 else {
        MicroHTTPConnection(connection).place?.requestReceived()
        return exchange.proceed() ? .YES : .NO
    }
    let piece = UnsafeRawBufferPointer(start: data, count: size.pointee)
    size.pointee = 0
    return exchange.received(piece) ? .YES : .NO
}

/// Called on the thread of the daemon at the end of a request; the connection may handle another one.
private func completed(
    context: UnsafeMutableRawPointer?, connection: OpaquePointer?,
    slot: UnsafeMutablePointer<UnsafeMutableRawPointer?>?,
    reason: MHD_RequestTerminationCode
) {
    let place = connection.flatMap { MicroHTTPConnection($0).place }
    let status = connection.map { Int(lodestone_answer_status($0)) } ?? 0
    guard let slot, let held = slot.pointee else {
        // libmicrohttpd rejected the request without calling any other function.
        guard let context, let place else { return }
        Unmanaged<HTTPExchanges>.fromOpaque(context).takeUnretainedValue().refusedUnseen(status, place)
        return
    }
    slot.pointee = nil
    place?.requestEnded()
    Unmanaged<HTTPExchange>.fromOpaque(held).takeRetainedValue().ended(answered: status)
}

/// Called on the thread of the daemon when the client can receive more of a stream.
private func read(
    context: UnsafeMutableRawPointer?, position: UInt64, buffer: UnsafeMutablePointer<CChar>?, capacity: Int
) -> Int {
    guard let context else { return -2 }
    let exchange = Unmanaged<HTTPExchange>.fromOpaque(context).takeUnretainedValue()
    switch exchange.read(into: UnsafeMutableRawBufferPointer(start: buffer, count: capacity)) {
    case .bytes(let count): return count
    case .later: return 0
    case .end: return -1  // MHD_CONTENT_READER_END_OF_STREAM
    case .failure: return -2  // MHD_CONTENT_READER_END_WITH_ERROR
    }
}

/// Called when libmicrohttpd no longer needs the response of a stream.
private func released(context: UnsafeMutableRawPointer?) {
    guard let context else { return }
    Unmanaged<HTTPExchange>.fromOpaque(context).release()
}

/// Called for each header or query item, with the list for them as `context`.
private func collect(
    context: UnsafeMutableRawPointer?, kind: MHD_ValueKind, name: UnsafePointer<CChar>?, nameSize: Int,
    value: UnsafePointer<CChar>?, valueSize: Int
) -> MHD_Result {
    func text(_ start: UnsafePointer<CChar>?, _ size: Int) -> String {
        String(decoding: UnsafeRawBufferPointer(start: start, count: start == nil ? 0 : size), as: UTF8.self)
    }
    context?.assumingMemoryBound(to: [HTTPServerField].self).pointee
        .append(HTTPServerField(text(name, nameSize), text(value, valueSize)))
    return .YES
}
