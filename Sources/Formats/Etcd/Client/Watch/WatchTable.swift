import Model

/// Tracks the watches of one stream and their state at the server.
///
/// It sends no messages.
///
/// A watch keeps the same key for its whole lifetime. It gets a new number each time it is created at the server, so
/// that late messages for an earlier creation are ignored.
struct WatchTable: Sendable {
    /// An action that follows from a message.
    enum Effect: Sendable {
        case deliver(Int, WatchBatch)
        /// Report to the reader of a watch that it has ended.
        case fail(Int, EtcdError)
        /// Close the stream and open another one.
        case reconnect(EtcdError)
    }

    private struct Entry {
        let range: KeyRange
        let options: WatchOptions
        /// Nil until the server has reported the start revision of a watch that starts now.
        var assembler: WatchAssembler?
        /// The number of the watch at the server; nil while it does not exist there.
        var number: Int64?
        var isParked = false
        /// Whether the server confirmed the watch on the current connection.
        var isEstablished = false
    }

    private var entries: [Int: Entry] = [:]
    private var keys: [Int64: Int] = [:]
    /// The numbers of created watches without an answer, in the order of the requests, which is also the order of the
    /// answers.
    private var unanswered: [Int64] = []
    private var nextNumber: Int64 = 1
    private var clusterID: ClusterID = 0
    private var isConnected = false

    /// Whether the server reports progress in order with the events.
    private var hasOrderedProgress = false
    /// Whether the server may reject a watch because it has forgotten the token.
    private var doubtsToken = false

    /// Whether new watches let the server split large messages, until one of them has caught up.
    ///
    /// Fragments are only for messages above the 2 GiB that etcd can send; `WatchMessageReader` says why.
    var asksForFragments: Bool = false

    var count: Int { entries.count }

    /// Whether the server confirmed a watch on the current connection.
    func isEstablished(_ key: Int) -> Bool { entries[key]?.isEstablished ?? false }

    /// Adds a watch.
    ///
    /// Returns the message that creates it if the stream is connected.
    mutating func add(_ key: Int, _ range: KeyRange, from revision: Int64?, _ options: WatchOptions) -> [UInt8]? {
        entries[key] = Entry(
            range: range, options: options, assembler: revision.map { WatchAssembler(startingAt: $0) })
        return isConnected ? create(key) : nil
    }

    /// Removes a watch.
    ///
    /// Returns the message that cancels it.
    mutating func remove(_ key: Int) -> [UInt8]? {
        let message = cancel(key)
        entries[key] = nil
        if entries.isEmpty { clusterID = 0 }
        return message
    }

    /// Pauses a watch at the server until its reader has caught up.
    ///
    /// Returns the message for the server.
    mutating func park(_ key: Int) -> [UInt8]? {
        entries[key]?.isParked = true
        return cancel(key)
    }

    /// Resumes a paused watch.
    ///
    /// Returns the message for the server.
    mutating func unpark(_ key: Int) -> [UInt8]? {
        guard entries[key]?.isParked == true else { return nil }
        entries[key]?.isParked = false
        return isConnected ? create(key) : nil
    }

    /// Records a new connection and returns the messages that create all watches on it.
    ///
    /// - Parameters:
    ///   - hasOrderedProgress: whether the member reports progress in order with the events.
    ///   - doubtsToken: whether the member may reject a watch because it has forgotten the token.
    /// - Returns: the encoded messages, in the order to send them.
    mutating func connect(hasOrderedProgress: Bool, doubtsToken: Bool) -> [[UInt8]] {
        isConnected = true
        self.hasOrderedProgress = hasOrderedProgress
        self.doubtsToken = doubtsToken
        return entries.filter { !$0.value.isParked }.keys.sorted().compactMap { create($0) }
    }

    /// Records the end of the connection.
    mutating func disconnect() {
        isConnected = false
        unanswered = []
        keys = [:]
        for key in entries.keys {
            entries[key]?.number = nil
            entries[key]?.isEstablished = false
            entries[key]?.assembler?.restart()
        }
    }

    /// The messages that make a member answer, even if nothing changes.
    ///
    /// A progress report is not enough: from etcd 3.4.38, 3.5.22 and 3.6.2 on, a member sends none while a watch of the
    /// stream begins at a later revision than its newest one. The creation of a watch is always answered. This one is
    /// cancelled at once, and its answers are ignored.
    mutating func beat() -> [[UInt8]] {
        guard isConnected else { return [] }
        let number = nextNumber
        nextNumber += 1
        unanswered.append(number)
        let creation = WatchRequest.create(.key([0]), number: number, revision: 0, WatchOptions(events: .deletions))
        return [creation, WatchRequest.cancel(number), WatchRequest.progress]
    }

    mutating func removeAll() {
        disconnect()
        entries = [:]
        clusterID = 0
    }

    /// Handles a message of the server.
    mutating func receive(_ message: WatchMessage, from endpoint: String) -> [Effect] {
        // The header is empty if a compaction cancelled the watch.
        if message.header.clusterID != 0 {
            if clusterID == 0 { clusterID = message.header.clusterID }
            guard clusterID == message.header.clusterID else { return otherCluster(message, endpoint) }
        }
        if message.isCreated { return created(message, endpoint) }
        if message.isCanceled { return canceled(keys[message.watchID], message, endpoint) }
        if message.events == nil && !message.isFragment { return progress(message) }
        guard let key = keys[message.watchID], let batch = entries[key]?.assembler?.add(message) else { return [] }
        guard asksForFragments, !message.isFragment, batch.revision >= message.header.revision else {
            return [.deliver(key, batch)]
        }
        let end: EtcdError = EtcdError(
            .cancelled, "the watch needs no more fragments", endpoint: endpoint, isIdempotent: true)
        return [.deliver(key, batch), .reconnect(end)]
    }

    private mutating func created(_ message: WatchMessage, _ endpoint: String) -> [Effect] {
        guard !unanswered.isEmpty else { return [] }
        let key = keys[unanswered.removeFirst()]
        if message.isCanceled { return canceled(key, message, endpoint) }
        if let key { entries[key]?.isEstablished = true }
        if let key, entries[key]?.assembler == nil {
            entries[key]?.assembler = WatchAssembler(startingAt: message.header.revision + 1)
        }
        return []
    }

    private mutating func canceled(_ key: Int?, _ message: WatchMessage, _ endpoint: String) -> [Effect] {
        guard let key else { return [] }
        let isCompacted = message.compactRevision > 0
        let reason = message.cancelReason.isEmpty ? "the member closed the watch" : message.cancelReason
        let code = isCompacted ? .compacted : EtcdError.Code.code(forText: message.cancelReason) ?? .unknown
        let error = EtcdError(
            code, isCompacted ? "the history up to revision \(message.compactRevision) is deleted" : reason,
            endpoint: endpoint, isIdempotent: true, compactRevision: isCompacted ? message.compactRevision : nil)
        if code.isTransient { return [.reconnect(error)] }
        // etcd 3.4 also reports "permission denied" if it does not know the token. The token belongs to the stream, so
        // a new token needs a new stream.
        if code == .unauthenticated || code == .permissionDenied, doubtsToken {
            return [.reconnect(EtcdError(.unauthenticated, reason, endpoint: endpoint, isIdempotent: true))]
        }
        if let number = entries.removeValue(forKey: key)?.number { keys[number] = nil }
        return [.fail(key, error)]
    }

    private mutating func progress(_ message: WatchMessage) -> [Effect] {
        guard hasOrderedProgress else { return [] }
        let revision = message.header.revision
        let concerned = message.watchID == -1 ? entries.keys.sorted() : keys[message.watchID].map { [$0] } ?? []
        return concerned.compactMap { key in
            guard entries[key]?.number != nil, entries[key]?.assembler?.skip(to: revision) == true,
                entries[key]?.options.reportsProgress == true
            else { return nil }
            return .deliver(key, WatchBatch(header: message.header, revision: revision, segments: []))
        }
    }

    private mutating func otherCluster(_ message: WatchMessage, _ endpoint: String) -> [Effect] {
        let (expected, found) = (clusterID.text, message.header.clusterID.text)
        let error = EtcdError(
            .otherCluster, "the watch started in cluster \(expected), but now cluster \(found) answers",
            endpoint: endpoint, isIdempotent: true)
        defer { removeAll() }
        return entries.keys.sorted().map { .fail($0, error) } + [.reconnect(error)]
    }

    private mutating func create(_ key: Int) -> [UInt8]? {
        guard let entry = entries[key] else { return nil }
        let number = nextNumber
        nextNumber += 1
        entries[key]?.number = number
        keys[number] = key
        unanswered.append(number)
        return WatchRequest.create(
            entry.range, number: number, revision: entry.assembler?.nextRevision ?? 0, entry.options,
            inFragments: asksForFragments)
    }

    private mutating func cancel(_ key: Int) -> [UInt8]? {
        entries[key]?.assembler?.restart()
        guard let number = entries[key]?.number else { return nil }
        entries[key]?.number = nil
        keys[number] = nil
        return isConnected ? WatchRequest.cancel(number) : nil
    }
}
