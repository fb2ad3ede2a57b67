import Etcd

/// The watch stream of one client, which moves between members without a lost or repeated event.
///
/// At a new member each watch starts again at its position, and the events that the client has are dropped. Starting
/// one revision later would leave progress requests unanswered until the next write. The client keeps its IDs and sees
/// no second confirmation. Times are monotonic nanoseconds.
package final class RelayedWatchStream {
    /// The limit for the watches and waiting requests of one stream: about 100,000 watches with short keys.
    static let largestState: Int = 32 << 20

    /// The watches that the client knows, by its IDs.
    private var watches: [Int64: RelayedWatch] = [:]
    /// The watches that the member has confirmed, by its IDs.
    private var confirmed: [Int64: RelayedWatch] = [:]
    /// The watches that were sent to the member; it confirms them in this order.
    private var unconfirmed: ArraySlice<RelayedWatch> = []
    /// A cancellation or progress request waits for the confirmations before it, and later requests wait behind it.
    private var waiting: ArraySlice<ClientWatchMessage> = []
    private var nextID: Int64 = 0
    private var stateBytes: Int = 0
    private var reader: WatchAnswerReader = WatchAnswerReader()
    private var progress: ProgressRequests = ProgressRequests()
    private var header: ResponseHeader = ResponseHeader()
    private var place: StreamPlace?
    private var history: Int
    /// When the stream came to another history; the requests of that moment have waited since before the switch.
    private var historyChanged: Int64?
    private var isAttached: Bool = false
    /// Whether a new login may help if the member rejects the token, which lives only where it is used.
    private var mayHaveOldToken: Bool = false
    private var isBetweenFragments: Bool = false
    private var hasAskedForProgress: Bool = false
    private var awaitsProgress: Bool = false
    private var hasMoved: Bool = false
    /// Whether a move or a switch has ended a watch; at a member, the client would have lost its connection.
    package private(set) var hasLostWatch: Bool = false

    /// Creates a stream without watches, for a client that knows the revisions of this history.
    package init(history: Int = 0) { self.history = history }

    /// The number of watches that deliver events.
    package var watchCount: Int { watches.values.count { !$0.isCompacted } }
    /// An estimate of the memory in use.
    package var bufferedBytes: Int { stateBytes + reader.bufferedBytes }
    /// Whether the client has only a part of an answer, or of its fragments; no other answer may come between.
    package var isInsideAnswer: Bool { reader.hasPassedPart || isBetweenFragments }
    /// Whether a move now loses nothing, not even the answer to `refresh`.
    package var isReadyToMove: Bool { !isInsideAnswer && !awaitsProgress }

    // MARK: Moves

    /// Continues at a member, the first or a later one.
    package func attach(at next: StreamPlace, now: Int64, to outlet: some StreamOutlet) {
        let isOtherHistory = history != next.history
        hasMoved = place != nil
        mayHaveOldToken = hasMoved || next.hasForeignToken
        (place, history, isAttached) = (next, next.history, true)
        progress.restart(now: now)
        let known = watches.sorted { $0.key < $1.key }.map(\.value).filter { !$0.isCompacted }
        let new = unconfirmed.filter { $0.clientID == nil }
        unconfirmed = []
        if isOtherHistory {
            // The client learns it without the member, which may not accept its token.
            for watch in known { endAsCompacted(watch, at: next.revision, to: outlet) }
            historyChanged = now
        }
        for watch in (isOtherHistory ? [] : known) + new { send(watch, now: now, to: outlet) }
        proceed(now: now, to: outlet)
    }

    /// Leaves the member.
    ///
    /// - Throws: the end of the stream, if the client has only a part of an answer.
    package func detach(to outlet: some StreamOutlet) throws(StreamEnd) {
        guard !isInsideAnswer else { throw .interrupted }
        for (_, watch) in confirmed.sorted(by: { $0.key < $1.key }) {
            watch.memberID = nil
            if watch.isCancelled { confirmCancellation(of: watch, to: outlet) }
        }
        (confirmed, reader, isAttached, awaitsProgress) = ([:], WatchAnswerReader(), false, false)
    }

    /// Asks the member how far the watches are, so that quiet ones do not fall behind a compaction.
    package func refresh(now: Int64, to outlet: some StreamOutlet) {
        guard isAttached, place?.hasReliableProgress == true, !confirmed.isEmpty else { return }
        awaitsProgress = true
        requestProgress(now: now, to: outlet)
    }

    /// Sends the regular progress request, or repeats one of the client; call it about once a second.
    package func tick(now: Int64, to outlet: some StreamOutlet) {
        guard isAttached, unconfirmed.isEmpty, !confirmed.isEmpty,
            progress.isDue(now: now, isReliable: place?.hasReliableProgress == true)
        else { return }
        requestProgress(now: now, to: outlet)
    }

    /// Sends the client its positions before the stream ends, so that it does not resume below a compaction.
    ///
    /// A client that never asked for progress may not expect answers without events, and gets none.
    package func sendPositions(to outlet: some StreamOutlet) {
        guard !isInsideAnswer else { return }
        for (id, watch) in watches.sorted(by: { $0.key < $1.key }) where !watch.isCompacted {
            guard let position = watch.position, watch.request.wantsNotices || hasAskedForProgress else { continue }
            var notice = WatchHead(header: header)
            notice.header.revision = position
            outlet.toClient(encoded: notice.encoded(id: id))
        }
    }

    // MARK: Requests

    /// Takes a message of the client.
    ///
    /// - Throws: the end of the stream, if the message is damaged or the stream has too many watches.
    package func request(_ message: UnsafeRawBufferPointer, now: Int64, to outlet: some StreamOutlet) throws(StreamEnd)
    {
        let read: ClientWatchMessage?
        do { read = try ClientWatchMessage.read(message) } catch { throw .unreadableRequest }
        guard let read else { return }
        stateBytes += read.size
        guard stateBytes <= Self.largestState else {
            throw .exhausted("the watches of this stream need more than 32 MiB; use several streams")
        }
        waiting.append(read)
        proceed(now: now, to: outlet)
    }

    private func proceed(now: Int64, to outlet: some StreamOutlet) {
        while isAttached, let request = waiting.first {
            switch request {
            case .create(let creation): send(RelayedWatch(creation), now: now, to: outlet)
            case .cancel(let id):
                guard unconfirmed.isEmpty, !isInsideAnswer else { return }
                cancel(id, to: outlet)
                stateBytes -= request.size
            case .progress:
                guard unconfirmed.isEmpty else { return }
                hasAskedForProgress = true
                // Without a watch, only old members answer.
                if !confirmed.isEmpty || place?.hasReliableProgress != true {
                    progress.noteClients(now: now)
                    outlet.toMember(encoded: ClientWatchMessage.encodedProgress)
                }
                stateBytes -= request.size
            }
            if waiting.count == 1 { waiting = [] } else { waiting.removeFirst() }
        }
    }

    private func send(_ watch: RelayedWatch, now: Int64, to outlet: some StreamOutlet) {
        if now == historyChanged, watch.request.start > 0 { watch.isOfFormerHistory = true }
        watch.repeatsThrough = watch.position ?? 0
        watch.firstProgress = progress.sent + 1
        unconfirmed.append(watch)
        outlet.toMember(encoded: watch.request.encoded(from: watch.position ?? watch.request.start))
    }

    private func cancel(_ id: Int64, to outlet: some StreamOutlet) {
        guard let watch = watches.removeValue(forKey: id) else { return }
        guard let memberID = watch.memberID else { return confirmCancellation(of: watch, to: outlet) }
        watch.isCancelled = true
        outlet.toMember(encoded: ClientWatchMessage.encodedCancel(memberID))
    }

    private func requestProgress(now: Int64, to outlet: some StreamOutlet) {
        progress.noteOwn(now: now)
        outlet.toMember(encoded: ClientWatchMessage.encodedProgress)
    }

    // MARK: Answers

    /// Takes a message of the member, or its next part, after which `remaining` bytes are still to come.
    ///
    /// - Throws: the end of the stream, if the client must log in again or the message is damaged.
    package func answer(
        _ part: UnsafeRawBufferPointer, remaining: Int = 0, now: Int64, to outlet: some StreamOutlet
    ) throws(StreamEnd) {
        switch try reader.read(part, remaining: remaining, watches: confirmed, to: outlet) {
        case nil: return
        case .events(let head, let last):
            header = head.header
            if let last, let watch = confirmed[head.id] {
                isBetweenFragments = head.isFragment
                // This can lower it: etcd may confirm a watch with a revision whose events it still sends.
                if !head.isFragment { watch.position = last }
            }
        case .notice(let head):
            // The answer for a compacted watch has no revision.
            if head.header.revision > 0 { header = head.header }
            if head.isCreated {
                try created(head, now: now, to: outlet)
            } else if head.isCancelled {
                cancelled(head, to: outlet)
            } else if head.id == WatchHead.noID {
                progressed(head, now: now, to: outlet)
            } else if let watch = confirmed[head.id], let id = watch.clientID {
                guard head.header.revision >= watch.position ?? 0 else { break }
                watch.advance(to: head.header.revision)
                if watch.request.wantsNotices { outlet.toClient(encoded: head.encoded(id: id)) }
            }
        }
        if !waiting.isEmpty { proceed(now: now, to: outlet) }
    }

    private func created(_ head: WatchHead, now: Int64, to outlet: some StreamOutlet) throws(StreamEnd) {
        guard let watch = unconfirmed.popFirst() else { throw .unreadableAnswer }
        if unconfirmed.isEmpty { unconfirmed = [] }
        if head.isCancelled {
            // An open watch outlives its token, but cannot be created with it again.
            let isOutdated = mayHaveOldToken && StreamEnd.blamesToken(head.reason)
            guard watch.clientID == nil, !isOutdated else { throw .loginNeeded }
            stateBytes -= watch.size
            return outlet.toClient(encoded: head.encoded(id: head.id))
        }
        mayHaveOldToken = true
        (watch.memberID, watch.confirmedAt, confirmed[head.id]) = (head.id, head.header.revision, watch)
        guard watch.clientID == nil else { return }
        guard let id = clientID(wanted: watch.request.id) else {
            var refusal = head
            (refusal.isCancelled, refusal.reason) = (true, "mvcc: duplicate watch ID provided on the WatchStream")
            outlet.toClient(encoded: refusal.encoded(id: WatchHead.noID))
            stateBytes -= watch.size
            return removeFromMember(watch, to: outlet)
        }
        (watch.clientID, watches[id]) = (id, watch)
        if watch.request.start == 0 { watch.position = head.header.revision }
        outlet.toClient(encoded: head.encoded(id: id))
        let isAhead = watch.request.start > head.header.revision &+ 1 && now < place?.distrustsFutureUntil ?? .min
        if watch.isOfFormerHistory || isAhead { endAsCompacted(watch, at: head.header.revision, to: outlet) }
    }

    /// Chooses the ID as etcd does; nil if the wanted one is in use.
    private func clientID(wanted: Int64) -> Int64? {
        guard wanted == 0 else { return watches[wanted] == nil ? wanted : nil }
        while watches[nextID] != nil { nextID += 1 }
        nextID += 1
        return nextID - 1
    }

    private func cancelled(_ head: WatchHead, to outlet: some StreamOutlet) {
        guard let watch = confirmed[head.id], let id = watch.clientID else { return }
        outlet.toClient(encoded: head.encoded(id: id))
        if head.compactRevision == 0 {
            confirmed[head.id] = nil
            if !watch.isCancelled { watches[id] = nil }
            stateBytes -= watch.size
        } else if !watch.isCancelled {
            watch.isCompacted = true
            if hasMoved { hasLostWatch = true }
            // While the member keeps a compacted watch, it answers no progress request of the stream.
            removeFromMember(watch, to: outlet)
        }
    }

    private func progressed(_ head: WatchHead, now: Int64, to outlet: some StreamOutlet) {
        progress.noteAnswer()
        awaitsProgress = false
        let revision = head.header.revision
        var isComplete = !unconfirmed.contains { $0.clientID != nil }
        var isBehind = false
        for watch in confirmed.values {
            if revision < watch.position ?? 0 { isBehind = true }
            guard place?.hasReliableProgress == true else { continue }
            if watch.isCovered(byProgress: progress.answered, at: revision) {
                watch.advance(to: revision)
            } else {
                isComplete = false
            }
        }
        guard progress.owed > 0, !isBehind else { return }
        guard isComplete else { return requestProgress(now: now, to: outlet) }
        progress.notePassed()
        outlet.toClient(encoded: head.encoded(id: head.id))
    }

    private func removeFromMember(_ watch: RelayedWatch, to outlet: some StreamOutlet) {
        guard let id = watch.memberID else { return }
        (watch.memberID, confirmed[id]) = (nil, nil)
        outlet.toMember(encoded: ClientWatchMessage.encodedCancel(id))
    }

    private func endAsCompacted(_ watch: RelayedWatch, at revision: Int64, to outlet: some StreamOutlet) {
        (watch.isCompacted, hasLostWatch) = (true, true)
        removeFromMember(watch, to: outlet)
        var end = WatchHead(header: header, isCancelled: true, compactRevision: max(revision, 1))
        end.header.revision = 0
        outlet.toClient(encoded: end.encoded(id: watch.clientID ?? WatchHead.noID))
    }

    private func confirmCancellation(of watch: RelayedWatch, to outlet: some StreamOutlet) {
        stateBytes -= watch.size
        let confirmation = WatchHead(header: header, isCancelled: true)
        outlet.toClient(encoded: confirmation.encoded(id: watch.clientID ?? WatchHead.noID))
    }
}
