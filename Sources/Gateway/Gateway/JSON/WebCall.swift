import HTTP2
import Model
import Traffic
import Transport

/// One HTTP request that is not gRPC, over either version of HTTP.
///
/// A request of the JSON API becomes an ordinary `Call`, so identity, limits, holds and the analysis apply to it as to
/// any other. The gateway answers `/version`, `/health` and `/metrics` itself, and relays no other path.
final class WebCall: CallSink {
    /// The start of an answer.
    struct Head {
        let status: Int
        var contentType: String = "application/json"
        /// The size of the body; nil if it is not known yet.
        var length: Int?

        /// The words for the status, as in Go.
        var reason: String { Self.reasons[status] ?? "Error" }

        private static let reasons: [Int: String] = [
            200: "OK", 400: "Bad Request", 401: "Unauthorized", 403: "Forbidden", 404: "Not Found",
            405: "Method Not Allowed", 409: "Conflict", 429: "Too Many Requests", 500: "Internal Server Error",
            501: "Not Implemented", 503: "Service Unavailable", 504: "Gateway Timeout",
        ]
    }

    enum State {
        case open
        /// `text` has the rest of the body.
        case complete
        /// The answer failed after its head, so only a broken transfer can report it.
        case broken
    }

    /// An answer up to this size is sent only when its status is known; it also bounds the text that waits.
    private static let batch: Int = 64 << 10

    private(set) var head: Head?
    private(set) var state: State = .open
    private var text: [UInt8] = []
    /// The bytes at the start of `text` that are whole answers of a stream.
    private var wholeBytes: Int = 0
    private var call: Call?
    private var translation: (reader: JSONRequestReader, writer: JSONAnswerWriter)?
    private var shape: EtcdMethod.Shape = .unary
    private var hasRequest: Bool = false
    /// The bytes of a stream's requests that the call has not passed on.
    private var unsent: Int = 0
    private let omitsBody: Bool
    private let changed: () -> Void

    /// Begins the request; `changed` is called when `advance` may find more.
    init(_ request: WebRequestHead, on connection: ClientConnection, changed: @escaping () -> Void) {
        (omitsBody, self.changed) = (request.method == "HEAD", changed)
        let (loop, path) = (connection.loop, request.path)
        guard path.hasPrefix("/v3/") || path.hasPrefix("/v3beta/") else {
            answerOwn(path, method: request.method, loop: loop)
            return
        }
        guard !loop.cluster.settings.hasUsers || connection.peer.certificateName.isEmpty else {
            // etcd's own rule and words.
            let words =
                "CommonName of client sending a request against gateway will be ignored and not used as expected"
            answer(400, plain: words)
            return
        }
        guard let route = JSONRoute(path: path) else {
            fail(CallStatus(.notFound, "Not Found"))
            return
        }
        guard request.method == "POST" else {
            fail(CallStatus(.unimplemented, "Method Not Allowed"))
            return
        }
        (translation, shape) = ((JSONRequestReader(route), JSONAnswerWriter(route)), route.method.shape)
        let call = loop.begin(peer: connection.peer, sink: self)
        (self.call, call.isJSON) = (call, true)
        // With grpcgateway-accept, etcd takes no user from the certificate of the connection.
        var headers = HTTP2Headers([(":path", route.method.path), ("grpcgateway-accept", "*/*")])
        for name in ["authorization", "grpc-timeout"] {
            if let value = request.headers[name] { headers.append(name, value) }
        }
        for name in ["token", "authorization", "hasleader"] {
            if let value = request.headers["grpc-metadata-" + name] { headers.append(name, value) }
        }
        headers.each(call.header)
        call.headersEnded()
    }

    /// The bytes that are held outside the call.
    var bufferedBytes: Int { text.count + (translation.map { $0.reader.bufferedBytes + $0.writer.bufferedBytes } ?? 0) }

    /// Whether the whole body was taken.
    var isDrained: Bool { state != .open && text.isEmpty }

    /// Takes bytes of the request's body; as in etcd, a call with one request ignores what follows its first object.
    func receive(_ bytes: UnsafeRawBufferPointer) {
        var input = bytes
        do {
            while let call, call.status == nil, shape == .bidirectional || !hasRequest,
                let message = try translation?.reader.next(from: &input)
            {
                // The body has no flow control, so a stream whose requests pile up must end.
                guard unsent <= 16 * Self.batch else { return call.finish(.tooManyRequests) }
                (hasRequest, unsent) = (true, unsent + message.count)
                message.withUnsafeBytes(call.receive)
            }
        } catch {
            call?.finish(CallStatus(.invalidArgument, error.message))
        }
    }

    func requestEnded() {
        guard let call, call.status == nil else { return }
        guard translation?.reader.bufferedBytes == 0 else {
            return call.finish(CallStatus(.invalidArgument, "the request is not valid JSON: it ends inside an object"))
        }
        if !hasRequest, shape != .bidirectional { [UInt8](repeating: 0, count: 5).withUnsafeBytes(call.receive) }
        if call.status == nil { call.requestEnded() }
    }

    /// Translates more of the answer, unless enough text waits for the client; it can set `head` and `state`.
    ///
    /// With `completesAnswers`, it continues to the end of an answer of a stream, whatever its size.
    func advance(completesAnswers: Bool = false) {
        guard let call else { return }
        let completes = completesAnswers && shape != .unary
        while text.count < Self.batch || (completes && wholeBytes == 0), !call.answer.isEmpty {
            let start = text.count
            let bytes = UnsafeRawBufferPointer(rebasing: call.answer.bytes.prefix(Self.batch / 2))
            guard translation?.writer.write(bytes, to: &text) == true else {
                return fail(CallStatus(.internal, "gateway: the answer of etcd cannot be translated to JSON"))
            }
            if completes, let last = text[start...].lastIndex(of: 0x0a) { wholeBytes = last + 1 }
            call.answerTaken(bytes.count)
        }
        if let status = call.status, call.answer.isEmpty {
            guard status.code == .ok, !call.isCut else { return fail(status.code == .ok ? .interrupted : status) }
            head = head ?? Head(status: 200, length: shape == .unary ? text.count : nil)
            end(.complete)
        } else if head == nil, text.count >= (shape == .unary ? Self.batch : 1) {
            head = Head(status: 200)
        }
    }

    /// Removes up to `limit` bytes of the body, once there is a head.
    func takeText(upTo limit: Int, _ body: (UnsafeRawBufferPointer) -> Void) {
        let count = min(limit, text.count)
        guard head != nil, count > 0 else { return }
        text.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[..<count])) }
        if count == text.count { text = [] } else { text.removeFirst(count) }
    }

    /// Removes the body in pieces, each of which is one whole answer if the call is a stream.
    ///
    /// etcd sends each answer as one chunk, and clients such as etcd3gw parse each chunk.
    func takeChunks(_ body: (UnsafeRawBufferPointer) -> Void) {
        guard shape != .unary else { return takeText(upTo: .max, body) }
        takeText(upTo: state == .complete ? .max : wholeBytes) { bytes in
            var rest = bytes[...]
            while let last = rest.firstIndex(of: 0x0a) {
                body(UnsafeRawBufferPointer(rebasing: rest[...last]))
                rest = rest[(last + 1)...]
            }
        }
        if head != nil { wholeBytes = 0 }
    }

    /// Ends the client's interest in the call.
    func close() {
        call.take()?.close()
        translation = nil
    }

    func answerChanged(_ call: Call) { changed() }

    func requestTaken(_ call: Call, count: Int) { unsent -= count }

    private func answerOwn(_ path: String, method: String, loop: GatewayLoop) {
        guard ["/version", "/health", "/readyz", "/livez", "/metrics"].contains(path) else {
            return answer(404, plain: "404 page not found")
        }
        guard method == "GET" || method == "HEAD" else { return answer(405, plain: "Method Not Allowed") }
        switch path {
        case "/version":
            guard let version = loop.cluster.lowestVersion else {
                return answer(503, plain: "the gateway does not know the version of a member yet")
            }
            let cluster = "\(version.major).\(version.minor).0"
            answer(Head(status: 200), ["etcdserver": .string("\(version)"), "etcdcluster": .string(cluster)])
        case "/metrics": answer(Head(status: 200, contentType: "text/plain; version=0.0.4"), text: loop.metrics())
        case "/livez": answer(200, plain: "ok")
        default:
            let health = loop.health()
            answer(Head(status: health.isHealthy ? 200 : 503), text: health.body)
        }
    }

    /// Reports an error with the fields of all versions of etcd.
    private func fail(_ status: CallStatus) {
        let (code, message) = (Value.integer(Int64(status.code.rawValue)), Value.string(status.message))
        let http = Self.httpStatus(of: status.code)
        guard shape != .unary else {
            guard head == nil else { return end(.broken) }
            return answer(Head(status: http), ["error": message, "code": code, "message": message])
        }
        let line: Value = [
            "error": [
                "code": code, "grpc_code": code, "http_code": .integer(Int64(http)),
                "http_status": .string(Head(status: http).reason), "message": message,
            ]
        ]
        let hasBegun = head != nil || !text.isEmpty
        head = head ?? Head(status: hasBegun ? 200 : http)
        guard !hasBegun || translation?.writer.isBetweenMessages == true else { return end(.broken) }
        text += line.jsonBytes + [0x0a]
        end(.complete)
    }

    private func answer(_ status: Int, plain line: String) {
        answer(Head(status: status, contentType: "text/plain; charset=utf-8"), text: line + "\n")
    }

    private func answer(_ start: Head, _ body: Value) { answer(start, text: body.json) }

    private func answer(_ start: Head, text body: String) {
        head = Head(status: start.status, contentType: start.contentType, length: body.utf8.count)
        text = omitsBody ? [] : Array(body.utf8)
        end(.complete)
    }

    private func end(_ state: State) {
        self.state = state
        close()
    }

    /// The HTTP status of a gRPC code, as grpc-gateway maps it.
    private static func httpStatus(of code: GRPCCode) -> Int {
        switch code {
        case .cancelled: 499
        case .invalidArgument, .failedPrecondition, .outOfRange: 400
        case .deadlineExceeded: 504
        case .notFound: 404
        case .alreadyExists, .aborted: 409
        case .permissionDenied: 403
        case .resourceExhausted: 429
        case .unimplemented: 501
        case .unavailable: 503
        case .unauthenticated: 401
        default: 500
        }
    }
}
