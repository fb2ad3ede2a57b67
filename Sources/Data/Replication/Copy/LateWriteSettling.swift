internal import Etcd

/// Copies late writes to the destination and notes conflicts there.
struct LateWriteSettling: Sendable {
    let source: ReadOnlySource
    let destination: CopyDestination
    let selection: KeySelection
    let rule: LateWriteRule
    /// Whether moved keys are being removed from the source.
    let ignoresDeletions: Bool

    /// How many keys are handled at the same time.
    private static let keysInFlight = 16
    /// The value of a conflict whose write has a lease, so that the conflict ends with the key.
    private static let leased = [UInt8]("leased".utf8)

    /// Settles the present state of a key of the source, which is nil if the key is deleted.
    ///
    /// `deletion` is the revision of a deletion that may be copied.
    ///
    /// - Returns: whether the write was copied.
    func settle(_ key: [UInt8], _ state: KeyValue?, deletion: Int64? = nil) async throws -> Bool {
        guard let target = selection.target(of: key), state != nil || !ignoresDeletions else { return false }
        for _ in 0..<5 {
            let (present, copied) = try await read(target, destination.state.late(key))
            switch rule.decide(state, present, copied, deletion: deletion) {
            case .same: return false
            case .conflict:
                try await note(key, isLeased: state.map { $0.lease != 0 } ?? false)
                return false
            case .carry:
                guard let state else {
                    guard let present, let deletion, try await delete(present, key, at: deletion) else { continue }
                    return true
                }
                // A key whose lease has ended is about to be deleted.
                guard let lease = try await lease(state.lease) else { return false }
                guard try await write(state, lease, to: target, key, over: present) else { continue }
                return true
            }
        }
        // Clients of the destination write the key all the time.
        try await note(key, isLeased: false)
        return false
    }

    /// Whether the deletion of a client can be copied; if not, it is settled.
    func admits(deletionOf key: [UInt8], at revision: Int64) async throws -> Bool {
        guard let target = selection.target(of: key), !ignoresDeletions else { return false }
        let (present, copied) = try await read(target, destination.state.late(key))
        let decision: LateWriteRule.Decision = rule.decide(nil, present, copied, deletion: revision)
        if decision == .conflict { try await note(key, isLeased: false) }
        return decision == .carry
    }

    /// Copies all these deletions, or none if more than `limit` keys would then be missing at the destination.
    ///
    /// - Returns: how many were copied.
    func settle(deletions: [[UInt8]: Int64], limit: Int) async throws -> Int {
        guard !deletions.isEmpty else { return 0 }
        let state: CopyState = destination.state
        let earlier: Int64 = try await destination.perform { (client) throws(EtcdError) in
            try await client.range(
                RangeRequest(.prefix(state.deleted), content: .countOnly), timeout: destination.timeout)
        }.count
        let wasCleanUp: Bool = try await destination.get(state.cleanUp) != nil
        let isCleanUp: Bool = wasCleanUp || Int(earlier) + deletions.count > limit
        if isCleanUp, !wasCleanUp {
            try await destination.perform { (client) throws(EtcdError) in
                _ = try await client.put(PutRequest(state.cleanUp, []), isIdempotent: true)
            }
        }
        return try await Self.forEach(Array(deletions)) { deletion in
            try await settle(deletion.key, nil, deletion: isCleanUp ? nil : deletion.value)
        }.count { $0 }
    }

    /// Deletes a key of the destination and keeps its value; false if it has changed.
    private func delete(
        _ present: KeyValue, _ key: [UInt8], at revision: Int64
    ) async throws(ReplicationError) -> Bool {
        let state: CopyState = destination.state
        // The removal of the moved keys may have begun during this run, and its last batch can be one key.
        let transaction: Transaction = Transaction(
            if: [.isUnchanged(present.key, since: present.modRevision), .isAbsent(state.removal)],
            then: [
                .deleteRange(DeleteRangeRequest(.key(present.key))),
                .put(PutRequest(state.deleted + key, present.value)),
                .put(PutRequest(state.late(key), Array("\(revision)".utf8))),
            ])
        return try await destination.perform { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: destination.timeout)
        }.succeeded
    }

    /// Reads a key of the destination and the note about its last copy, at the same revision.
    private func read(
        _ target: [UInt8], _ note: [UInt8]
    ) async throws(ReplicationError) -> (present: KeyValue?, copied: LateWriteRule.Copied?) {
        let reads = Transaction(then: [.range(RangeRequest(.key(target))), .range(RangeRequest(.key(note)))])
        let found = try await destination.perform { (client) throws(EtcdError) in
            try await client.commit(reads, timeout: destination.timeout)
        }.results.map { result -> KeyValue? in
            if case .range(let range) = result { range.keyValues.first } else { nil }
        }
        guard found.count == 2 else { return (nil, nil) }
        let copied = found[1].flatMap { note in
            Int64(String(decoding: note.value, as: UTF8.self)).map {
                LateWriteRule.Copied(revision: $0, position: note.modRevision)
            }
        }
        return (found[0], copied)
    }

    /// Writes a key and its note if the destination's key is unchanged; false if it has changed.
    private func write(
        _ state: KeyValue, _ lease: PutRequest.Lease, to target: [UInt8], _ key: [UInt8], over present: KeyValue?
    ) async throws(ReplicationError) -> Bool {
        let condition = present.map { Compare.isUnchanged(target, since: $0.modRevision) } ?? .isAbsent(target)
        let transaction = Transaction(
            if: [condition],
            then: [
                .put(PutRequest(target, state.value, lease: lease)),
                .put(PutRequest(destination.state.late(key), Array("\(state.modRevision)".utf8))),
                .deleteRange(DeleteRangeRequest(.key(destination.state.deleted + key))),
            ])
        // If an earlier attempt was applied, the next reading finds the same value.
        return try await destination.perform { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: destination.timeout)
        }.succeeded
    }

    /// The lease of a key, which the destination gets with the same ID and the remaining time to live; nil if the lease
    /// has ended.
    private func lease(_ id: Int64) async throws(ReplicationError) -> PutRequest.Lease? {
        guard id != 0 else { return PutRequest.Lease.none }
        let status = try await source.perform { (client) throws(EtcdError) in
            try await client.leaseTimeToLive(id, timeout: source.timeout)
        }
        guard status.exists else { return nil }
        try await destination.perform { (client) throws(EtcdError) in
            do throws(EtcdError) {
                _ = try await client.leaseGrant(
                    timeToLive: max(status.remaining, .seconds(1)), id: id, timeout: destination.timeout)
            } catch {
                guard error.code == .leaseExists else { throw error }
                // It may be about to end.
                _ = try await client.leaseKeepAliveOnce(each: [id])
            }
        }
        return .id(id)
    }

    // MARK: Conflicts

    private func note(_ key: [UInt8], isLeased: Bool) async throws(ReplicationError) {
        let request = PutRequest(destination.state.conflict(key), isLeased ? Self.leased : [])
        try await destination.perform { (client) throws(EtcdError) in
            _ = try await client.put(request, isIdempotent: true, timeout: destination.timeout)
        }
    }

    /// Checks the noted conflicts again: one ends when both clusters agree.
    ///
    /// - Returns: the first keys that are still in conflict, and the number of all.
    func openConflicts() async throws -> (keys: [[UInt8]], count: Int) {
        let prefix = destination.state.conflicts
        let noted = try await destination.perform { (client) throws(EtcdError) in
            try await PageLimit.firstKeys(
                of: .prefix(prefix), at: client, limit: LateWrites.mostChecked, timeout: destination.timeout)
        }
        let checked = try await Self.forEach(noted.keyValues) { note -> [UInt8]? in
            let key = Array(note.key.dropFirst(prefix.count))
            if try await isOpen(key, isLeased: note.value == Self.leased) { return key }
            try await destination.perform { (client) throws(EtcdError) in
                _ = try await client.deleteRange(DeleteRangeRequest(.key(note.key)), isIdempotent: true)
            }
            return nil
        }
        let open = checked.compactMap { $0 }.sorted { $0.lexicographicallyPrecedes($1) }
        return (Array(open.prefix(LateWrites.mostNamed)), Int(noted.count) - (checked.count - open.count))
    }

    /// Calls `body` for all elements, some at the same time; the results have no order.
    static func forEach<Element: Sendable, Result: Sendable>(
        _ elements: [Element], _ body: @escaping @Sendable (Element) async throws -> Result
    ) async throws -> [Result] {
        try await withThrowingTaskGroup(of: Result.self) { group in
            var results: [Result] = []
            for (index, element) in elements.enumerated() {
                if index >= keysInFlight, let result = try await group.next() { results.append(result) }
                group.addTask { try await body(element) }
            }
            while let result = try await group.next() { results.append(result) }
            return results
        }
    }

    private func isOpen(_ key: [UInt8], isLeased: Bool) async throws(ReplicationError) -> Bool {
        guard let target = selection.target(of: key) else { return false }
        let state = try await source.perform { (client) throws(EtcdError) in
            try await client.get(key, timeout: source.timeout)
        }
        if state == nil, isLeased || ignoresDeletions { return false }
        return try await destination.get(target)?.value != state?.value
    }
}
