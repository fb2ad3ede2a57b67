// The only file that uses libcurl, for HTTP/1.1 and e-mail. All code here runs on the engine's thread, except
// `sendMail` and `CurlText`.
import CCurl
import HTTP2

/// libcurl's `CURL *` and `CURLM *`, which are `void *` in every release unless `CURL_STRICTER` is defined.
private typealias CurlHandle = UnsafeMutableRawPointer

/// libcurl's functions for text, which need no handle and run on any thread.
package enum CurlText {
    /// Percent-encodes all bytes but the unreserved characters.
    static func escaped(_ bytes: ArraySlice<UInt8>) -> String {
        // libcurl limits the size of one call, and takes a size of 0 for a C string.
        stride(from: bytes.startIndex, to: bytes.endIndex, by: 1 << 20).reduce(into: "") { text, start in
            let part: [CChar] = bytes[start...].prefix(1 << 20).map(CChar.init(truncatingIfNeeded:))
            guard let escaped = curl_easy_escape(nil, part, Int32(part.count)) else { preconditionFailure("no memory") }
            defer { curl_free(escaped) }
            text += String(cString: escaped)
        }
    }

    /// Decodes percent-encoding; invalid escapes stay unchanged.
    static func unescaped(_ text: String) -> [UInt8] {
        var count: Int32 = 0
        guard let bytes = curl_easy_unescape(nil, text, Int32(text.utf8.count), &count) else {
            preconditionFailure("no memory")
        }
        defer { curl_free(bytes) }
        return Array(UnsafeRawBufferPointer(start: bytes, count: Int(count)))
    }

    /// The seconds since 1970 of a date in any of the three forms of HTTP; -1 for other text.
    package static func seconds(httpDate text: String) -> Int64 { Int64(curl_getdate(text, nil)) }
}

/// A libcurl transfer handle, which can be reused after `clear()`.
final class CurlEasy {
    fileprivate let handle: CurlHandle
    /// The current transfer; nil for a spare handle.
    var transfer: Transfer?
    fileprivate unowned let delegate: any CurlDelegate
    private let errorText = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))
    private var lists: [UnsafeMutablePointer<curl_slist>] = []
    private var sendIsPaused = false
    private var receiveIsPaused = false

    /// Creates a handle; `nil` if memory is short.
    init?(delegate: any CurlDelegate) {
        guard curl_global_init(Int(CURL_GLOBAL_ALL)) == CURLE_OK, let handle = curl_easy_init() else { return nil }
        self.handle = handle
        self.delegate = delegate
    }

    deinit {
        curl_easy_reset(handle)
        curl_easy_cleanup(handle)
        lists.forEach { curl_slist_free_all($0) }
        errorText.deallocate()
    }

    /// Removes the transfer and all options.
    func clear() {
        transfer = nil
        curl_easy_reset(handle)
        lists.forEach { curl_slist_free_all($0) }
        lists.removeAll(keepingCapacity: true)
        sendIsPaused = false
        receiveIsPaused = false
    }

    /// Sets all options for the next attempt of a transfer.
    func prepare(_ transfer: Transfer, url: String, headers: [String], connectMilliseconds: Int, in multi: CurlMulti) {
        self.transfer = transfer
        errorText.pointee = 0
        lodestone_curl_set_pointer(handle, CURLOPT_ERRORBUFFER, errorText)
        lodestone_curl_set_habits(handle)
        set(CURLOPT_URL, url)
        set(CURLOPT_CONNECTTIMEOUT_MS, max(connectMilliseconds, 1))
        set(CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1))
        lodestone_curl_set_reuse(handle, transfer.isRider ? 1 : 0, transfer.request.kind == .call ? 1 : 0)
        if transfer.request.kind == .connect { lodestone_curl_set_probe(handle) }
        if transfer.request.readsCertificates { set(CURLOPT_CERTINFO, 1) }
        setList(CURLOPT_HTTPHEADER, headers)
        setList(CURLOPT_CONNECT_TO, transfer.pool.connectTo.map { [$0] } ?? [])
        setBody(transfer.request)
        setTLS(on: handle, transfer.pool.endpoint)
        lodestone_curl_set_callbacks(
            handle, Unmanaged.passUnretained(self).toOpaque(), curlDidReceiveBody, curlDidReceiveHeader, curlWantsBody,
            curlWillSend, curlOpenSocket,
            Unmanaged.passUnretained(multi).toOpaque(), curlCloseSocket)
    }

    /// Closes the connection after the transfer, because the transfer is cancelled before its end.
    func closeConnectionAfterwards() { set(CURLOPT_FORBID_REUSE, 1) }

    /// Resumes the transfer after the observer was full or had nothing to send.
    ///
    /// libcurl may call the observer before this returns.
    func resume(sending: Bool) {
        if sending { sendIsPaused = false } else { receiveIsPaused = false }
        let kept = (sendIsPaused ? CURLPAUSE_SEND : 0) | (receiveIsPaused ? CURLPAUSE_RECV : 0)
        // A failure inside becomes the result of the transfer.
        _ = curl_easy_pause(handle, kept)
    }

    /// The result of a transfer that ended with `code`; 0 is success.
    func outcome(code: Int) -> TransferOutcome {
        let failure: TransferFailure? = code == 0 ? nil : .library(code: code, detail: String(cString: errorText))
        let facts = lodestone_curl_get_facts(handle)
        let connecting = facts.connected_after_microseconds - facts.resolved_after_microseconds
        var chain: [String] = []
        while let pem = lodestone_curl_get_certificate(handle, Int32(chain.count)) {
            chain.append(String(cString: pem))
        }
        return TransferOutcome(
            failure: failure, wasStarted: transfer?.wasStarted ?? false, httpStatus: facts.status,
            connectTime: .microseconds(max(connecting, 0)),
            certificates: chain)
    }

    fileprivate func receive(_ body: UnsafeRawBufferPointer) -> Int {
        switch transfer?.receive(body) {
        case .accepted, .filled: return body.count
        case .full:
            receiveIsPaused = true
            return Int(CURL_WRITEFUNC_PAUSE)
        case .refused, nil: return body.count ^ 1
        }
    }

    fileprivate func supply(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        switch transfer?.supplyBody(into: buffer) {
        case .bytes(let count): return count
        case .later:
            sendIsPaused = true
            return Int(CURL_READFUNC_PAUSE)
        case .end: return 0
        case nil: return Int(CURL_READFUNC_ABORT)
        }
    }

    fileprivate func receive(headers: UnsafeRawBufferPointer) {
        if let transfer {
            transfer.receive(headers: headers)
            delegate.didReceiveHeader(transfer)
        }
    }

    private func setBody(_ request: TransferRequest) {
        switch request.body {
        case .none:
            set(CURLOPT_NOBODY, request.method == "HEAD" ? 1 : 0)
        case .bytes(let body):
            set(CURLOPT_POST, 1)
            lodestone_curl_set_offset(handle, CURLOPT_POSTFIELDSIZE_LARGE, curl_off_t(body.byteCount))
            lodestone_curl_set_pointer(handle, CURLOPT_POSTFIELDS, body.base)
        case .streamed(let byteCount):
            set(CURLOPT_POST, 1)
            lodestone_curl_set_offset(handle, CURLOPT_POSTFIELDSIZE_LARGE, curl_off_t(byteCount ?? -1))
        }
        set(CURLOPT_CUSTOMREQUEST, request.method)
    }

    private func set(_ option: CURLoption, _ value: Int) { lodestone_curl_set_long(handle, option, value) }
    private func set(_ option: CURLoption, _ value: String) { lodestone_curl_set_string(handle, option, value) }

    private func setList(_ option: CURLoption, _ lines: [String]) {
        if let list = makeList(lines) {
            lists.append(list)
            lodestone_curl_set_list(handle, option, list)
        }
    }
}

/// A list of libcurl, which the caller frees; nil if it is empty.
private func makeList(_ lines: [String]) -> UnsafeMutablePointer<curl_slist>? {
    lines.reduce(nil) { curl_slist_append($0, $1) ?? $0 }
}

/// Sets the proxy, the trusted authorities and the client certificate of a handle.
private func setTLS(on handle: CurlHandle, _ endpoint: Endpoint) {
    if endpoint.proxy != .never { lodestone_curl_use_proxy(handle, endpoint.proxy.url) }
    guard endpoint.scheme == .https else { return }
    let options = endpoint.tls ?? TLSOptions()
    lodestone_curl_set_tls(
        handle, options.skipsVerification ? 1 : 0, options.certificateAuthority,
        options.certificateAuthority == nil ? SystemAuthorities.file : nil, options.clientCertificate, options.clientKey
    )
    lodestone_curl_prepare_tls(handle) { _, context, _ in
        if let context { TLSContext.shareRules(with: OpaquePointer(context)) }
        return CURLE_OK
    }
}

/// Sends an e-mail, and blocks the thread until the server has accepted or refused it.
func sendMail(_ mail: MailMessage, to server: MailServer, milliseconds: Int) throws(TransferFailure) {
    let recipients: UnsafeMutablePointer<curl_slist>? = makeList(mail.recipients)
    let headers: UnsafeMutablePointer<curl_slist>? = makeList(mail.headers)
    defer { [recipients, headers].forEach(curl_slist_free_all) }
    let body: String = mail.text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        .joined(separator: "\r\n")
    try check { text in
        lodestone_curl_send_mail(
            server.url, server.requiresEncryption ? 1 : 0, server.certificateAuthority, SystemAuthorities.file,
            server.login?.user, server.login?.password, mail.sender, recipients, headers, body, body.utf8.count,
            milliseconds, text)
    }
}

/// Makes a blocking call that writes the reason of an error into its argument.
private func check(_ call: (UnsafeMutablePointer<CChar>) -> CURLcode) throws(TransferFailure) {
    var text = [CChar](repeating: 0, count: Int(CURL_ERROR_SIZE))
    let code = call(&text)
    guard code != CURLE_OK else { return }
    let detail = text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
    throw .library(code: Int(code.rawValue), detail: String(decoding: detail, as: UTF8.self))
}

/// A set of libcurl transfers that share a cache of connections.
final class CurlMulti {
    private let handle: CurlHandle
    fileprivate let tag: Int
    fileprivate unowned let delegate: any CurlDelegate

    /// Creates a set; `nil` if memory or descriptors are short.
    ///
    /// The delegate gets `tag` with each call.
    init?(tag: Int, delegate: any CurlDelegate) {
        guard curl_global_init(Int(CURL_GLOBAL_ALL)) == CURLE_OK, let handle = curl_multi_init() else { return nil }
        self.handle = handle
        self.tag = tag
        self.delegate = delegate
        let me = Unmanaged.passUnretained(self).toOpaque()
        lodestone_curl_multi_set_long(handle, CURLMOPT_PIPELINING, Int(CURLPIPE_NOTHING))
        // Without this limit libcurl keeps four connections per running transfer and closes the others.
        lodestone_curl_multi_set_long(handle, CURLMOPT_MAXCONNECTS, 1_000_000)
        lodestone_curl_multi_set_pointer(handle, CURLMOPT_SOCKETDATA, me)
        lodestone_curl_multi_set_socket(handle, curlWatchSocket)
        lodestone_curl_multi_set_pointer(handle, CURLMOPT_TIMERDATA, me)
        lodestone_curl_multi_set_timer(handle, curlSetTimer)
    }

    static var libraryReleases: String { String(cString: curl_version()) }

    /// Closes all connections, after all transfers were removed.
    func close() { curl_multi_cleanup(handle) }

    /// Starts a prepared transfer.
    func add(_ easy: CurlEasy) { curl_multi_add_handle(handle, easy.handle) }

    /// Removes a transfer, finished or not.
    func remove(_ easy: CurlEasy) { curl_multi_remove_handle(handle, easy.handle) }

    /// Handles an event of a socket.
    func advance(_ event: Poller.Event) {
        let mask =
            (event.isReadable ? CURL_CSELECT_IN : 0) | (event.isWritable ? CURL_CSELECT_OUT : 0)
            | (event.isBroken ? CURL_CSELECT_ERR : 0)
        var running: Int32 = 0
        curl_multi_socket_action(handle, event.descriptor, mask, &running)
    }

    /// Handles the end of libcurl's timer.
    func timeOut() {
        var running: Int32 = 0
        curl_multi_socket_action(handle, CURL_SOCKET_BAD, 0, &running)
    }

    /// The next finished transfer, with libcurl's result code.
    func nextFinished() -> (transfer: Transfer, easy: CurlEasy, code: Int)? {
        var left: Int32 = 0
        while let message = curl_multi_info_read(handle, &left) {
            if message.pointee.msg == CURLMSG_DONE,
                let easy = easy(lodestone_curl_get_owner(message.pointee.easy_handle)), let transfer = easy.transfer
            {
                return (transfer, easy, Int(lodestone_curl_message_result(message).rawValue))
            }
        }
        return nil
    }
}

// The callbacks. Each gets the object that set it, which lives longer than the handle.

private func easy(_ pointer: UnsafeMutableRawPointer?) -> CurlEasy? {
    pointer.map { Unmanaged<CurlEasy>.fromOpaque($0).takeUnretainedValue() }
}

private func multi(_ pointer: UnsafeMutableRawPointer?) -> CurlMulti? {
    pointer.map { Unmanaged<CurlMulti>.fromOpaque($0).takeUnretainedValue() }
}

private func curlDidReceiveBody(
    _ bytes: UnsafeMutablePointer<CChar>?, _ size: Int, _ count: Int, _ owner: UnsafeMutableRawPointer?
) -> Int {
    easy(owner)?.receive(UnsafeRawBufferPointer(start: bytes, count: size * count)) ?? 0
}

private func curlDidReceiveHeader(
    _ bytes: UnsafeMutablePointer<CChar>?, _ size: Int, _ count: Int, _ owner: UnsafeMutableRawPointer?
) -> Int {
    easy(owner)?.receive(headers: UnsafeRawBufferPointer(start: bytes, count: size * count))
    return size * count
}

private func curlWantsBody(
    _ bytes: UnsafeMutablePointer<CChar>?, _ size: Int, _ count: Int, _ owner: UnsafeMutableRawPointer?
) -> Int {
    easy(owner)?.supply(UnsafeMutableRawBufferPointer(start: bytes, count: size * count)) ?? Int(CURL_READFUNC_ABORT)
}

private func curlWillSend(
    _ owner: UnsafeMutableRawPointer?, _: UnsafeMutablePointer<CChar>?, _: UnsafeMutablePointer<CChar>?, _: Int32,
    _ localPort: Int32
) -> Int32 {
    if let easy = easy(owner), let transfer = easy.transfer {
        easy.delegate.willSend(transfer, localPort: Int(localPort))
        // An attempt that does not count as started may be repeated, so it must not send a byte.
        guard transfer.attemptWasStarted else { return CURL_PREREQFUNC_ABORT }
    }
    return CURL_PREREQFUNC_OK
}

private func curlOpenSocket(
    _ owner: UnsafeMutableRawPointer?, _: curlsocktype, _ address: UnsafeMutablePointer<curl_sockaddr>?
) -> curl_socket_t {
    guard let easy = easy(owner), let transfer = easy.transfer, let address = address?.pointee else { return -1 }
    return easy.delegate.openSocket(
        for: transfer, family: address.family, type: address.socktype, transportProtocol: address.protocol)
}

private func curlCloseSocket(_ owner: UnsafeMutableRawPointer?, _ socket: curl_socket_t) -> Int32 {
    multi(owner)?.delegate.closeSocket(socket)
    return 0
}

private func curlWatchSocket(
    _ handle: CurlHandle?, _ socket: curl_socket_t, _ what: Int32, _ owner: UnsafeMutableRawPointer?,
    _: UnsafeMutableRawPointer?
) -> Int32 {
    easy(lodestone_curl_get_owner(handle))?.transfer?.socket = socket
    if what == CURL_POLL_REMOVE {
        multi(owner)?.delegate.forget(socket: socket)
    } else if let multi = multi(owner) {
        multi.delegate.watch(
            socket: socket, tag: multi.tag, reads: what & CURL_POLL_IN != 0, writes: what & CURL_POLL_OUT != 0)
    }
    return 0
}

private func curlSetTimer(_: CurlHandle?, _ milliseconds: Int, _ owner: UnsafeMutableRawPointer?) -> Int32 {
    if let multi = multi(owner) {
        multi.delegate.setTimer(tag: multi.tag, milliseconds: milliseconds < 0 ? nil : milliseconds)
    }
    return 0
}
