import Crypto
import Etcd
import Model

extension ExactReplay {
    /// The revision of the destination after it is stable: two equal answers with a pause between them.
    ///
    /// Requests of a killed process or a broken connection may still be in the raft log. Each answer therefore comes
    /// from a proposal that changes nothing. It is applied after all earlier proposals of the leader, which a
    /// linearizable read does not wait for.
    func settled(for pause: Duration) async throws -> Int64 {
        var last = try await fence()
        while true {
            try await Task.sleep(for: pause)
            let present = try await fence()
            if present == last { return present }
            last = present
        }
    }

    /// The revision after a proposal that changes nothing.
    private func fence() async throws -> Int64 {
        let header = try await destination.perform { (client) throws(EtcdError) in
            try await client.proposeNothing(timeout: options.silence)
        }
        return try checked(header)
    }

    /// The latest revision of the destination, by a linearizable read.
    func latestRevision() async throws -> Int64 {
        try checked(try await ClusterHead.read(destination, timeout: options.silence))
    }

    private func checked(_ head: ResponseHeader) throws(ReplicationError) -> Int64 {
        if clusterID == 0 { clusterID = head.clusterID }
        guard head.clusterID == clusterID else {
            throw diverged("another cluster answers (\(head.clusterID))")
        }
        return head.revision
    }

    /// Checks that the recorded changes continue the history of the destination.
    func verifyStart(_ position: Int64) async throws {
        guard position >= spool.base else {
            throw diverged("it is at revision \(position), but the recorded changes start after \(spool.base)")
        }
        let clock = ContinuousClock()
        let deadline = clock.now + options.patience
        while position > spool.last {
            let source = board.now.recorder.sourceRevision
            // The source was read after the destination, so its revision should be at least as high.
            if source < position, await isSourceRecorded(through: source) || clock.now > deadline {
                throw diverged("it is at revision \(position), but the source is only at \(source)")
            }
            try await Task.sleep(for: .milliseconds(20))
        }
        try await verifyEvent(at: position)
    }

    /// Whether the source still has the recorded history, and nothing after this revision; false if that is unknown.
    ///
    /// Waiting for it would then be in vain, and sealed gateways serve nothing meanwhile.
    private func isSourceRecorded(through revision: Int64) async -> Bool {
        guard let source, board.now.recorder.isSynced, spool.last == revision,
            let head = try? await ClusterHead.read(source, timeout: .seconds(1))
        else { return false }
        return head.clusterID == spool.clusterID && head.revision == revision
    }

    /// Checks that the last revisions of the destination match the source: written keys exist, and deleted keys do not.
    ///
    /// A check of only one revision is not sufficient: a write of another client moves all later revisions by one, and
    /// a deletion leaves no trace. If the content cannot show the last revision, the histories are compared.
    func verifyEvent(at revision: Int64) async throws {
        guard revision > spool.base, revision <= spool.last else { return }
        let start = max(revision - 32, spool.base)
        let reader = try spool.reader(after: start)
        var net: [[UInt8]: WatchEvent] = [:]
        var showsInContent = true
        while let changes = try reader.read(), changes.revision <= revision {
            if changes.revision == revision { showsInContent = RevisionTrail.showsInContent(changes.events) }
            for var event in changes.events.suffix(16) {
                event.keyValue = Self.digested(event.keyValue)
                net[event.keyValue.key] = event
            }
            // Only the last changes of a revision are checked. The others may have been reverted unnoticed.
            for event in changes.events.dropLast(16) { net[event.keyValue.key] = nil }
        }
        for event in Self.samples(of: Array(net.values)) {
            let pair = event.keyValue
            let found = try await get(pair.key, at: revision).map(Self.digested)
            guard found == (event.kind == .put ? pair : nil) else {
                throw diverged("its revision \(revision) differs from the source at key \(EtcdKey(pair.key).label)")
            }
        }
        if !showsInContent { try await verifyHistory((start + 1)...revision) }
    }

    /// A key with the digest in place of its value, because each of the values can fill a request.
    private static func digested(_ pair: KeyValue) -> KeyValue {
        var small: KeyValue = pair
        small.value = SHA256.hash(pair.value)
        return small
    }

    /// Checks that each of the revisions changed the same keys at the destination as at the source.
    private func verifyHistory(_ revisions: ClosedRange<Int64>) async throws {
        let reader = try spool.reader(after: revisions.lowerBound - 1)
        var recorded = RevisionTrail()
        while let changes = try reader.read(), revisions.contains(changes.revision) {
            for event in changes.events { recorded.add(event.keyValue.key, at: changes.revision) }
        }
        let limit: Duration = timeout.limit(forChanges: recorded.keys.values.reduce(0) { $0 + $1.count })
        let found = try await RevisionTrail.read(revisions, of: destination, timeout: limit)
        if let revision = recorded.firstDifference(from: found) {
            throw diverged("its revision \(revision) changed other keys than that of the source")
        }
    }

    /// Selects the changes to check: the latest ones of both kinds.
    ///
    /// The last revision is always among them. If it was a deletion that is not checked, a write of another client in
    /// its place would stay unnoticed, and the replay would continue after it.
    static func samples(of changes: [WatchEvent]) -> [WatchEvent] {
        let latest = changes.sorted { $0.keyValue.modRevision > $1.keyValue.modRevision }
        return Array(latest.filter { $0.kind == .put }.prefix(24) + latest.filter { $0.kind == .delete }.prefix(8))
    }

    /// A key at the checked revision.
    ///
    /// Later requests of a broken connection may have changed it since.
    private func get(_ key: [UInt8], at revision: Int64) async throws(EtcdError) -> KeyValue? {
        try await destination.perform { (client) throws(EtcdError) in
            do throws(EtcdError) {
                return try await client.get(key, revision: revision)
            } catch {
                guard error.code == .compacted else { throw error }
                return try await client.get(key)
            }
        }
    }

    /// Checks that the destination has only revisions that this replication can have written.
    func checkReach(_ present: Int64, from reached: Int64) throws(ReplicationError) {
        guard present >= reached, present <= max(lastSent, reached) else {
            throw diverged("it is at revision \(present), but the migration wrote only up to \(reached)")
        }
    }

    /// Applies the next revision with a normal call, whose error shows the reason of a failure.
    func step(after position: Int64) async throws -> Int64 {
        guard position < spool.last, let recorded = try spool.reader(after: position).read() else {
            try await Task.sleep(for: options.quiescence)
            return position
        }
        let changes = try repeatable(recorded)
        try await leases.grant(leases.missing(for: changes))
        do {
            return try await applyAlone(changes) ? changes.revision : position
        } catch let error as EtcdError where error.isPassing {
            board.change { $0.failure = error.description }
            let present = try await settled(for: options.quiescence * 3)
            try checkReach(present, from: position)
            try await verifyEvent(at: present)
            return present
        }
    }

    /// The permanent error for a wrong destination, because a revision cannot be undone.
    func diverged(_ what: String) -> ReplicationError {
        ReplicationError(
            .diverged, name, "\(what); another client wrote to it, a lease expired there, or it was replaced",
            remedy: "refill it from the snapshot and the recorded changes, and block all other clients")
    }
}
