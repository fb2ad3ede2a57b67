public import Model
import Transport

extension EtcdClient {
    /// The status of the member.
    ///
    /// Learners also answer. A member serves for a second after its removal, and panics at a Status meanwhile
    /// (etcd#21966). So the member's own list is read first; both calls share the time limit.
    ///
    /// - Throws: `EtcdError`, with `unavailable` from a member that was removed.
    public func status(timeout: Duration? = nil) async throws(EtcdError) -> EtcdStatus {
        let (limit, start) = (timeout ?? self.timeout, ContinuousClock.now)
        var list: EtcdMemberList?
        do {
            list = try await memberList(linearizable: false, timeout: limit)
        } catch {
            // A member that only refuses the list, as a learner does, may answer a Status.
            let common: [EtcdError.Code] = [.timeout, .unavailable, .untrusted, .cancelled, .wrongPassword]
            if common.contains(error.code) { throw error }
        }
        guard list?.isOfRemovedMember != true else {
            throw EtcdError(
                .unavailable, "it is not in its own member list, as after its removal", endpoint: endpoint.url,
                wasSent: .no, isIdempotent: true)
        }
        return try await call(.status, timeout: max(limit / 4, limit - start.duration(to: .now)))
    }

    /// Sends a Status over a connection of its own, with a whole TLS handshake, and closes that connection.
    ///
    /// - Throws: `EtcdError` if the member does not answer; an answer that is an error counts as an answer.
    public func connectAnew(timeout: Duration) async throws(EtcdError) {
        let stream: GRPCStream = try await open(.status, sending: [], timeout: timeout, idleTimeout: timeout).stream
        do throws(GRPCError) {
            // A connection that is cut off before the end of the call is a warning in the log of the member.
            while try await stream.next() != nil {}
        } catch {
            if error.isTransport { throw EtcdError(error, isIdempotent: true) }
        }
    }

    /// The active alarms of the cluster.
    public func alarms(timeout: Duration? = nil) async throws(EtcdError) -> [EtcdAlarm] {
        try await alarm(.get, nil, timeout)
    }

    /// Activates an alarm.
    ///
    /// Until it is disarmed, the whole cluster rejects writes (`noSpace`) or all requests (`corrupt`).
    @discardableResult
    public func activateAlarm(_ alarm: EtcdAlarm, timeout: Duration? = nil) async throws(EtcdError) -> [EtcdAlarm] {
        try await self.alarm(.activate, alarm, timeout)
    }

    /// Disarms an alarm and returns the disarmed alarms.
    ///
    /// If its cause still exists, the alarm is activated again.
    @discardableResult
    public func deactivateAlarm(_ alarm: EtcdAlarm, timeout: Duration? = nil) async throws(EtcdError) -> [EtcdAlarm] {
        try await self.alarm(.deactivate, alarm, timeout)
    }

    /// Rewrites the member's database file without its free pages.
    ///
    /// The member answers no reads or writes during this time, for about 4 s per gigabyte or longer. Never defragment
    /// two members at the same time, and defragment the leader last.
    public func defragment(timeout: Duration = .seconds(120)) async throws(EtcdError) {
        let _: HeaderResponse = try await call(.defragment, timeout: timeout)
    }

    /// The hash of the member's key-value store at `revision`; 0 for the latest.
    ///
    /// The member answers nothing else during this time, so ask `HoldRule` first. Never request it from several
    /// members at the same time, and request it from the leader last.
    ///
    /// - Throws: `EtcdError` with `compacted` or `futureRevision` if the revision is not available.
    public func hashKV(
        revision: Int64 = 0, timeout: Duration = .seconds(60)
    ) async throws(EtcdError) -> HashKV {
        let start: ContinuousClock.Instant = .now
        defer { noteHold?(.now - start) }
        do throws(EtcdError) {
            return try await call(.hashKV, timeout: timeout) { $0.int64(1, revision) }
        } catch {
            guard error.code == .compacted, revision > 0 else { throw error }
            // etcd up to 3.4.26 and 3.5.9 rejects the compact revision itself, even if nothing was written since.
            let newest: HashKV = try await call(.hashKV, timeout: timeout) { $0.int64(1, 0) }
            guard newest.header.revision == revision else { throw error }
            return newest
        }
    }

    /// Streams the member's database file, followed by its SHA-256.
    ///
    /// This is the cheapest way to read all data. The stream fails after `idleTimeout` without a byte, and when the
    /// server sends messages without progress, which etcd does after an error of its disk.
    ///
    /// A member reuses no free page while a snapshot is open. The stream therefore also ends when its reader takes
    /// nothing for `readerTimeout`.
    public func snapshot(
        idleTimeout: Duration = .seconds(30), readerTimeout: Duration = .seconds(60)
    ) async throws(EtcdError) -> SnapshotStream {
        await confirmToken()
        let (stream, _) = try await open(.snapshot, sending: [], idleTimeout: idleTimeout)
        return SnapshotStream(stream, endpoint: endpoint.url, readerTimeout: readerTimeout)
    }

    /// Transfers the leadership to another member.
    ///
    /// Only the leader supports this call.
    ///
    /// - Throws: `EtcdError` with `notLeader`, or `badLeaderTransferee` if the target member has no vote or does not
    ///   exist.
    public func moveLeader(to member: MemberID, timeout: Duration? = nil) async throws(EtcdError) {
        let _: HeaderResponse = try await call(.moveLeader, timeout: timeout) { $0.uint64(1, member.rawValue) }
    }

    private func alarm(
        _ action: AlarmAction, _ alarm: EtcdAlarm?, _ timeout: Duration?
    ) async throws(EtcdError) -> [EtcdAlarm] {
        let response: AlarmResponse = try await call(.alarm, timeout: timeout) { writer in
            writer.uint64(1, action.rawValue)
            writer.uint64(2, alarm?.memberID.rawValue ?? 0)
            writer.uint64(3, alarm?.kind.rawValue ?? 0)
        }
        return response.alarms
    }
}
