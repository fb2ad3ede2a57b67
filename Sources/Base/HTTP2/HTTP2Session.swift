import CNGHTTP2
import Glibc

/// One HTTP/2 connection as client or server: bytes in, bytes out, and calls of a delegate.
///
/// This is the only file that imports libnghttp2. A session does no input or output, and belongs to one thread.
public final class HTTP2Session {
    /// The side of the connection.
    public enum Role: Sendable {
        case client
        case server
    }

    /// What the callbacks work on.
    ///
    /// It lies outside the object, so that a callback costs no check of exclusive access.
    fileprivate struct State {
        unowned(unsafe) let delegate: any HTTP2Delegate
        let isServer: Bool
        let opensConnectionWindow: Bool
        let maximumHeaderBytes: Int
        let bandwidthPingDelay: Int
        /// The requests that are left until a ping of that kind is answered; 0 if none waits.
        var requestsBeforePingAnswer: Int = 0
        /// The stream whose headers are being read.
        var reading: HTTP2Stream = HTTP2Stream(id: 0, tag: 0)
        var headerBytes: Int = 0
        /// The queue of the current `send`, and when it is full.
        var output: UnsafeMutablePointer<ByteQueue>?
        var limit: Int = 0
        var violation: String?
    }

    /// The content of `bdpPing` in grpc-go.
    fileprivate static let bandwidthPing: [UInt8] = [2, 4, 16, 16, 9, 14, 7, 7]

    private let session: OpaquePointer
    private let state: UnsafeMutablePointer<State>

    /// Creates a session, whose first output is its preface and settings.
    ///
    /// The delegate is not retained, and must live as long as `receive` and `send` are called.
    public init(_ role: Role, settings: HTTP2Settings = HTTP2Settings(), delegate: any HTTP2Delegate) {
        state = .allocate(capacity: 1)
        state.initialize(
            to: State(
                delegate: delegate, isServer: role == .server, opensConnectionWindow: settings.opensConnectionWindow,
                maximumHeaderBytes: settings.maximumHeaderBytes, bandwidthPingDelay: settings.bandwidthPingDelay))
        var (callbacks, option, session): (OpaquePointer?, OpaquePointer?, OpaquePointer?)
        guard nghttp2_session_callbacks_new(&callbacks) == 0, nghttp2_option_new(&option) == 0 else {
            fatalError("out of memory")
        }
        defer {
            nghttp2_session_callbacks_del(callbacks)
            nghttp2_option_del(option)
        }
        Callbacks.install(in: callbacks)
        nghttp2_option_set_no_auto_window_update(option, 1)
        nghttp2_option_set_no_closed_streams(option, 1)
        if settings.bandwidthPingDelay > 0 { nghttp2_option_set_no_auto_ping_ack(option, 1) }
        // etcd accepts any :authority, and clientv3 3.4 sends a URL there. A server checks the characters itself.
        if role == .server { nghttp2_option_set_no_http_messaging(option, 1) }
        // A header that came in must be able to go out again, even if it cannot be compressed.
        nghttp2_option_set_max_send_header_block_length(option, 2 * max(settings.maximumHeaderBytes, 64 << 10))
        // A client needs this too: a member still sends frames for the calls that were given up.
        lodestone_http2_allow_resets(option, UInt64(settings.resetBurst), UInt64(settings.resetsPerSecond))
        var memory: nghttp2_mem = Self.sparingMemory
        _ =
            role == .server
            ? nghttp2_session_server_new2(&session, callbacks, state, option)
            : nghttp2_session_client_new3(&session, callbacks, state, option, &memory)
        guard let session else { fatalError("out of memory") }
        self.session = session
        let entries = [
            (NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, settings.streamWindow),
            (NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, settings.maximumHeaderBytes),
            role == .server
                ? (NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, settings.maximumStreams)
                : (NGHTTP2_SETTINGS_ENABLE_PUSH, 0),
        ].map { nghttp2_settings_entry(settings_id: Int32($0.0.rawValue), value: UInt32(clamping: $0.1)) }
        nghttp2_submit_settings(session, 0, entries, entries.count)
        nghttp2_session_set_local_window_size(session, 0, 0, Int32(clamping: settings.connectionWindow))
    }

    deinit {
        nghttp2_session_del(session)
        state.deinitialize(count: 1)
        state.deallocate()
    }

    /// An allocator that returns the pages of a new buffer to the system until they are written.
    ///
    /// Each session has a buffer of 16 KiB for its frames, of which the headers of a request use only the start.
    private static var sparingMemory: nghttp2_mem {
        nghttp2_mem(
            mem_user_data: nil, malloc: { size, _ in malloc(size) }, free: { block, _ in free(block) },
            calloc: { count, size, _ in calloc(count, size) },
            realloc: { old, size, _ in
                let block: UnsafeMutableRawPointer? = realloc(old, size)
                guard old == nil, block != nil, size >= 16 << 10 else { return block }
                let (address, page): (Int, Int) = (Int(bitPattern: block), Int(getpagesize()))
                let (start, end): (Int, Int) = ((address + page - 1) / page * page, (address + size) / page * page)
                if start < end { madvise(UnsafeMutableRawPointer(bitPattern: start), end - start, MADV_DONTNEED) }
                return block
            })
    }

    /// Processes bytes from the peer.
    ///
    /// - Throws: `HTTP2Failure` if the connection must be closed at once. After a lesser violation of the protocol,
    ///   the session sends GOAWAY and is finished.
    public func receive(_ bytes: UnsafeRawBufferPointer) throws(HTTP2Failure) {
        guard let base = bytes.baseAddress else { return }
        let result = nghttp2_session_mem_recv(session, base.assumingMemoryBound(to: UInt8.self), bytes.count)
        guard result >= 0 else { throw Self.failure(result) }
    }

    /// Appends frames until none is left, or the queue has at least `limit` bytes.
    ///
    /// All headers that wait come before all bodies that wait. The delegate must not use the queue meanwhile.
    ///
    /// - Throws: `HTTP2Failure` if the connection must be closed.
    public func send(into output: inout ByteQueue, limit: Int = 256 << 10) throws(HTTP2Failure) {
        let result = withUnsafeMutablePointer(to: &output) { output in
            (state.pointee.output, state.pointee.limit) = (output, limit)
            defer { state.pointee.output = nil }
            while output.pointee.count < limit {
                var frame: UnsafePointer<UInt8>?
                let count = nghttp2_session_mem_send(session, &frame)
                guard count > 0 else { return count }
                output.pointee.append(UnsafeRawBufferPointer(start: frame, count: count))
            }
            return 0
        }
        guard result >= 0 else { throw Self.failure(result) }
    }

    /// Whether `send` may have something to append.
    public var wantsToSend: Bool { nghttp2_session_want_write(session) != 0 }

    /// Whether the session has nothing more to read or send, so that the connection can be closed.
    public var isFinished: Bool { nghttp2_session_want_read(session) == 0 && !wantsToSend }

    /// The rule that the peer broke, if the session has sent GOAWAY for this reason.
    public var violation: String? { state.pointee.violation }

    /// Whether a client can begin requests: there was no GOAWAY, and stream numbers are left.
    public var acceptsRequests: Bool { nghttp2_session_check_request_allowed(session) != 0 }

    /// How many requests the server takes at the same time; more wait in the session.
    public var peerMaximumStreams: Int {
        Int(nghttp2_session_get_remote_settings(session, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS))
    }

    /// Begins a request, and returns the number of its stream; nil if it needs another connection.
    ///
    /// The pseudo-headers come first. The delegate is asked for the body.
    public func request(_ headers: HTTP2Headers, tag: UInt, hasBody: Bool = true) -> Int32? {
        guard acceptsRequests else { return nil }
        if state.pointee.requestsBeforePingAnswer == 1 {
            nghttp2_submit_ping(session, UInt8(NGHTTP2_FLAG_ACK.rawValue), Self.bandwidthPing)
        }
        state.pointee.requestsBeforePingAnswer = max(state.pointee.requestsBeforePingAnswer - 1, 0)
        let id = Self.submit(headers, hasBody: hasBody) {
            nghttp2_submit_request(session, nil, $0, $1, $2, UnsafeMutableRawPointer(bitPattern: tag))
        }
        return id > 0 ? id : nil
    }

    /// Begins the answer to a request; the delegate is asked for the body.
    ///
    /// If the answer ends before the request, the stream is reset without an error.
    public func respond(_ id: Int32, _ headers: HTTP2Headers, hasBody: Bool = true) {
        _ = Self.submit(headers, hasBody: hasBody) { nghttp2_submit_response(session, id, $0, $1, $2) }
    }

    /// Asks the delegate again for a body that waited; harmless for any other stream.
    public func resume(_ id: Int32) { nghttp2_session_resume_data(session, id) }

    /// Lets the peer send as many further bytes on a stream.
    public func consume(_ id: Int32, _ count: Int) { nghttp2_session_consume_stream(session, id, count) }

    /// Lets the peer send as many further bytes on the connection, if its window does not open by itself.
    public func consumeConnection(_ count: Int) { nghttp2_session_consume_connection(session, count) }

    /// Changes the window of one stream.
    public func setWindow(_ id: Int32, _ size: Int) {
        nghttp2_session_set_local_window_size(session, 0, id, Int32(clamping: size))
    }

    /// Ends a stream; the delegate's `closed` follows.
    public func reset(_ id: Int32, _ code: HTTP2Code = .cancel) {
        nghttp2_submit_rst_stream(session, 0, id, code.rawValue)
    }

    /// Ends a stream, if it is still open; the delegate hears no more of it.
    public func abandon(_ id: Int32, _ code: HTTP2Code = .cancel) {
        if state.pointee.reading.id == id { state.pointee.reading = HTTP2Stream(id: id, tag: 0) }
        if nghttp2_session_set_stream_user_data(session, id, nil) == 0 { reset(id, code) }
    }

    /// Gives a stream another tag; with 0, the delegate hears no more of it.
    public func retag(_ id: Int32, _ tag: UInt) {
        if state.pointee.reading.id == id { state.pointee.reading = HTTP2Stream(id: id, tag: tag) }
        nghttp2_session_set_stream_user_data(session, id, UnsafeMutableRawPointer(bitPattern: tag))
    }

    /// Sends a ping; those of the peer are answered without the delegate.
    public func ping() { nghttp2_submit_ping(session, 0, nil) }

    /// Asks a client to begin no more requests, but still takes those that are under way; `goAway` follows later.
    public func announceShutdown() { nghttp2_submit_shutdown_notice(session) }

    /// Takes no more requests; the session is finished when the open streams have ended, or at once with an error.
    public func goAway(_ code: HTTP2Code = .noError) {
        if code == .noError {
            nghttp2_submit_goaway(session, 0, nghttp2_session_get_last_proc_stream_id(session), 0, nil, 0)
        } else {
            nghttp2_session_terminate_session(session, code.rawValue)
        }
    }

    private static func failure(_ result: Int) -> HTTP2Failure {
        switch Int32(result) {
        case NGHTTP2_ERR_BAD_CLIENT_MAGIC.rawValue: HTTP2Failure(sentence: "the client does not speak HTTP/2")
        case NGHTTP2_ERR_FLOODED.rawValue: HTTP2Failure(sentence: "the peer sends frames but reads no answers")
        case let code: HTTP2Failure(sentence: String(cString: nghttp2_strerror(code)))
        }
    }

    fileprivate static func submit(
        _ headers: HTTP2Headers, hasBody: Bool,
        _ submit: (UnsafePointer<nghttp2_nv>?, Int, UnsafePointer<nghttp2_data_provider>?) -> Int32
    ) -> Int32 {
        headers.withFields { fields in
            withUnsafeTemporaryAllocation(of: nghttp2_nv.self, capacity: max(headers.count, 1)) { list in
                var count = 0
                while let (name, value) = fields.next() {
                    // Each deadline differs, and would only push useful entries out of the table.
                    let flags = name.spells("grpc-timeout") ? NGHTTP2_NV_FLAG_NO_INDEX : NGHTTP2_NV_FLAG_NONE
                    list[count] = nghttp2_nv(
                        name: .init(mutating: name.baseAddress?.assumingMemoryBound(to: UInt8.self)),
                        value: .init(mutating: value.baseAddress?.assumingMemoryBound(to: UInt8.self)),
                        namelen: name.count, valuelen: value.count, flags: UInt8(flags.rawValue))
                    count += 1
                }
                guard hasBody else { return submit(list.baseAddress, count, nil) }
                var provider = nghttp2_data_provider(source: nghttp2_data_source()) {
                    session, id, _, length, flags, _, state in
                    Callbacks(session, state)?.readBody(id, length, flags) ?? 0
                }
                return submit(list.baseAddress, count, &provider)
            }
        }
    }
}

/// Translates the callbacks of libnghttp2 for the delegate.
private struct Callbacks {
    private static var frameHead: Int { 9 }

    private let session: OpaquePointer
    private let state: UnsafeMutablePointer<HTTP2Session.State>

    init?(_ session: OpaquePointer?, _ state: UnsafeMutableRawPointer?) {
        guard let session, let state else { return nil }
        self.session = session
        self.state = state.assumingMemoryBound(to: HTTP2Session.State.self)
    }

    static func install(in callbacks: OpaquePointer?) {
        nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks) { session, frame, state in
            if let frame { Callbacks(session, state)?.beginHeaders(frame) }
            return 0
        }
        nghttp2_session_callbacks_set_on_header_callback(callbacks) { session, _, name, size, value, length, _, state in
            Callbacks(session, state)?.header(.init(start: name, count: size), .init(start: value, count: length)) ?? 0
        }
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks) { session, _, id, bytes, count, state in
            Callbacks(session, state)?.data(id, UnsafeRawBufferPointer(start: bytes, count: count))
            return 0
        }
        nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks) { session, frame, state in
            if let frame { Callbacks(session, state)?.received(frame) }
            return 0
        }
        nghttp2_session_callbacks_set_on_frame_send_callback(callbacks) { session, frame, state in
            if let frame { Callbacks(session, state)?.sent(frame) }
            return 0
        }
        nghttp2_session_callbacks_set_on_frame_not_send_callback(callbacks) { session, frame, error, state in
            if let frame { Callbacks(session, state)?.notSent(frame, error) }
            return 0
        }
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks) { session, id, code, state in
            Callbacks(session, state)?.closed(id, code)
            return 0
        }
        nghttp2_session_callbacks_set_send_data_callback(callbacks) { session, _, head, length, _, state in
            Callbacks(session, state)?.commitBody(head, length) ?? 0
        }
    }

    private var delegate: any HTTP2Delegate { state.pointee.delegate }

    private func stream(_ id: Int32) -> HTTP2Stream? {
        nghttp2_session_get_stream_user_data(session, id).map { HTTP2Stream(id: id, tag: UInt(bitPattern: $0)) }
    }

    private func beginHeaders(_ frame: UnsafePointer<nghttp2_frame>) {
        let id = frame.pointee.hd.stream_id
        state.pointee.headerBytes = 0
        guard state.pointee.isServer, frame.pointee.headers.cat == NGHTTP2_HCAT_REQUEST else {
            state.pointee.reading = stream(id) ?? HTTP2Stream(id: id, tag: 0)
            return
        }
        let tag = delegate.opened(id)
        state.pointee.reading = HTTP2Stream(id: id, tag: tag)
        nghttp2_session_set_stream_user_data(session, id, UnsafeMutableRawPointer(bitPattern: tag))
        if tag == 0 { nghttp2_submit_rst_stream(session, 0, id, HTTP2Code.refusedStream.rawValue) }
    }

    private func header(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Int32 {
        state.pointee.headerBytes += name.count + value.count + 32
        guard state.pointee.headerBytes <= state.pointee.maximumHeaderBytes else {
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
        }
        let stream = state.pointee.reading
        if state.pointee.isServer,
            nghttp2_check_header_name(name.baseAddress?.assumingMemoryBound(to: UInt8.self), name.count) == 0
                || nghttp2_check_header_value(value.baseAddress?.assumingMemoryBound(to: UInt8.self), value.count) == 0
        {
            nghttp2_submit_rst_stream(session, 0, stream.id, HTTP2Code.protocolError.rawValue)
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
        }
        if stream.tag != 0 { delegate.header(stream, name: name, value: value) }
        return 0
    }

    private func data(_ id: Int32, _ bytes: UnsafeRawBufferPointer) {
        if state.pointee.opensConnectionWindow { nghttp2_session_consume_connection(session, bytes.count) }
        if let stream = stream(id) {
            delegate.data(stream, bytes)
        } else if !state.pointee.opensConnectionWindow {
            nghttp2_session_consume_connection(session, bytes.count)
        }
    }

    private func received(_ frame: UnsafePointer<nghttp2_frame>) {
        let head = frame.pointee.hd
        // The flag that ends a stream is also the one that acknowledges.
        let isFlagged = head.flags & 1 != 0
        switch UInt32(head.type) {
        case NGHTTP2_HEADERS.rawValue:
            let reading = state.pointee.reading
            if reading.tag != 0 { delegate.headersEnded(reading, endsStream: isFlagged) }
            if isFlagged, let stream = stream(head.stream_id) { delegate.ended(stream) }
        case NGHTTP2_DATA.rawValue:
            if isFlagged, let stream = stream(head.stream_id) { delegate.ended(stream) }
        case NGHTTP2_SETTINGS.rawValue where !isFlagged: delegate.happened(.settings)
        case NGHTTP2_PING.rawValue where isFlagged: delegate.happened(.pingAnswered)
        case NGHTTP2_PING.rawValue where state.pointee.bandwidthPingDelay > 0:
            answerPing(withUnsafeBytes(of: frame.pointee.ping.opaque_data) { Array($0) })
        case NGHTTP2_GOAWAY.rawValue:
            let notice = frame.pointee.goaway
            delegate.happened(.goAway(lastStream: notice.last_stream_id, code: HTTP2Code(rawValue: notice.error_code)))
        default: break
        }
    }

    /// Answers at once, unless the ping only measures the bandwidth: others keep the connection alive, or end it.
    private func answerPing(_ content: [UInt8]) {
        if content == HTTP2Session.bandwidthPing, state.pointee.requestsBeforePingAnswer == 0 {
            state.pointee.requestsBeforePingAnswer = state.pointee.bandwidthPingDelay
        } else {
            nghttp2_submit_ping(session, UInt8(NGHTTP2_FLAG_ACK.rawValue), content)
        }
    }

    private func sent(_ frame: UnsafePointer<nghttp2_frame>) {
        let head = frame.pointee.hd
        switch UInt32(head.type) {
        case NGHTTP2_HEADERS.rawValue where !state.pointee.isServer:
            if frame.pointee.headers.cat == NGHTTP2_HCAT_REQUEST, let stream = stream(head.stream_id) {
                delegate.requestSent(stream)
            }
        case NGHTTP2_HEADERS.rawValue, NGHTTP2_DATA.rawValue:
            if state.pointee.isServer, head.flags & 1 != 0,
                nghttp2_session_get_stream_remote_close(session, head.stream_id) == 0
            {
                nghttp2_submit_rst_stream(session, 0, head.stream_id, HTTP2Code.noError.rawValue)
            }
        case NGHTTP2_GOAWAY.rawValue where frame.pointee.goaway.error_code != 0:
            let notice = frame.pointee.goaway
            let text = UnsafeBufferPointer(start: notice.opaque_data, count: notice.opaque_data_len)
            state.pointee.violation =
                text.isEmpty
                ? String(cString: nghttp2_http2_strerror(notice.error_code)) : String(decoding: text, as: UTF8.self)
        default: break
        }
    }

    /// Resets a stream whose answer has headers that are too large, because it would otherwise stay open.
    private func notSent(_ frame: UnsafePointer<nghttp2_frame>, _ error: Int32) {
        guard state.pointee.isServer, error == NGHTTP2_ERR_FRAME_SIZE_ERROR.rawValue else { return }
        nghttp2_submit_rst_stream(session, 0, frame.pointee.hd.stream_id, HTTP2Code.internalError.rawValue)
    }

    private func closed(_ id: Int32, _ code: UInt32) {
        guard let stream = stream(id) else { return }
        // A stream can be closed between two parts of its headers.
        if state.pointee.reading.id == id { state.pointee.reading = HTTP2Stream(id: id, tag: 0) }
        delegate.closed(stream, code: HTTP2Code(rawValue: code))
    }

    /// Has the delegate write to the place in the output where the content of the next frame belongs.
    ///
    /// libnghttp2 then calls `commitBody` before it makes any other frame, so the bytes are copied only once.
    func readBody(_ id: Int32, _ length: Int, _ flags: UnsafeMutablePointer<UInt32>?) -> Int {
        guard let stream = stream(id), let output = state.pointee.output, let flags else {
            return Int(NGHTTP2_ERR_DEFERRED.rawValue)
        }
        let room = output.pointee.room(Self.frameHead + length).baseAddress?.advanced(by: Self.frameHead)
        flags.pointee = NGHTTP2_DATA_FLAG_NO_COPY.rawValue
        switch delegate.body(stream, into: UnsafeMutableRawBufferPointer(start: room, count: length)) {
        case .wait, .more(0): return Int(NGHTTP2_ERR_DEFERRED.rawValue)
        case .more(let count): return count
        case .end(let count):
            flags.pointee |= NGHTTP2_DATA_FLAG_EOF.rawValue
            return count
        case .trailers(let count, let trailers):
            flags.pointee |= NGHTTP2_DATA_FLAG_EOF.rawValue | NGHTTP2_DATA_FLAG_NO_END_STREAM.rawValue
            _ = HTTP2Session.submit(trailers, hasBody: false) { list, count, _ in
                nghttp2_submit_trailer(session, id, list, count)
            }
            return count
        }
    }

    private func commitBody(_ head: UnsafePointer<UInt8>?, _ length: Int) -> Int32 {
        guard let head, let output = state.pointee.output else { return NGHTTP2_ERR_CALLBACK_FAILURE.rawValue }
        output.pointee.room(0).baseAddress?.copyMemory(from: head, byteCount: Self.frameHead)
        output.pointee.commit(Self.frameHead + length)
        return output.pointee.count < state.pointee.limit ? 0 : NGHTTP2_ERR_PAUSE.rawValue
    }
}
