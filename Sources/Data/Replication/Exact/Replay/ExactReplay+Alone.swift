import Etcd

// A destination may have no higher limits than the source, such as the old source on a way back. A revision that does
// not fit into the usual transaction is sent alone, without conditions, and in ever shorter forms.

extension ExactReplay {
    /// The largest transaction that is sent with others: etcd's default for `--max-request-bytes`, less the conditions.
    private static let largestUsual: Int = (3 << 19) - (4 << 10)
    /// The most bytes that an operation has beside its key and its value.
    private static let overhead: Int = 32

    private enum Answer {
        case applied(Int64)
        /// The request exceeds the limit of this flag, and had no effect.
        case exceeds(flag: String)
    }

    /// Whether a revision is sent while no other one is pending.
    func goesAlone(_ changes: RevisionChanges) -> Bool {
        // Two levels hold that many operations.
        changes.events.count > max(operationLimit, operationLimit * operationLimit / 4) || Self.isLarge(changes)
            || isMassDeletion(changes)
    }

    /// Applies the next revision with a normal call; no transaction may be pending.
    ///
    /// - Returns: false if the destination lacks one of its leases, which the next attempt grants.
    /// - Throws: `ReplicationError` with `unrepeatable` if no request is small enough, or with `diverged`; `EtcdError`.
    func applyAlone(_ changes: RevisionChanges) async throws -> Bool {
        lastSent = max(lastSent, changes.revision)
        timeout.begin(revision: changes.revision, changes: changes.events.count)
        let answer: Answer
        do {
            answer = try await sendShortEnough(changes)
        } catch let error as EtcdError where error.code == .leaseNotFound {
            leases.forget(changes)
            return false
        } catch let error as EtcdError where error.code == .timeout {
            timeout.noteTimeout()
            throw error
        }
        switch answer {
        case .applied(changes.revision): return true
        case .applied(let landed):
            throw diverged("revision \(changes.revision) of the source became \(landed) at the destination")
        case .exceeds(let flag):
            throw ReplicationError(
                .unrepeatable, name,
                "revision \(changes.revision) fits into a request of \(name) only with a higher \(flag)",
                remedy: "start its members with the \(flag) of the source")
        }
    }

    /// Asks for the `--max-txn-ops` of the destination, if that is below etcd's default; it writes nothing.
    func readOperationLimit() async throws(EtcdError) -> Int {
        var accepted: Int = 1
        var rejected: Int = RevisionTransaction.width + 1
        var count: Int = RevisionTransaction.width
        while count > accepted {
            let trial: Transaction = Transaction(if: Array(repeating: .isAbsent([0]), count: count), then: [])
            do throws(EtcdError) {
                _ = try await destination.perform { (client) throws(EtcdError) in try await client.commit(trial) }
                accepted = count
            } catch {
                guard error.code == .tooManyOperations else { throw error }
                rejected = count
            }
            count = (accepted + rejected) / 2
        }
        return accepted
    }

    private static func isLarge(_ changes: RevisionChanges) -> Bool {
        var byteCount: Int = 0
        changes.events.forEachView { byteCount += $0.keyValue.key.count + $0.keyValue.value.count + overhead }
        return byteCount > largestUsual
    }

    private func isMassDeletion(_ changes: RevisionChanges) -> Bool {
        changes.events.count >= options.massDeletion && RevisionTransaction.deletedRange(changes) != nil
    }

    /// Tries the forms of a revision, beginning with those that need the fewest reads.
    private func sendShortEnough(_ changes: RevisionChanges) async throws -> Answer {
        let isMass: Bool = isMassDeletion(changes)
        if isMass, let revision = try await deleteAtOnce(changes) { return .applied(revision) }
        if !Self.isLarge(changes) {
            let answer: Answer = try await send(changes.events.map(RevisionTransaction.operation))
            if case .applied = answer { return answer }
        }
        if !isMass, let revision = try await deleteAtOnce(changes) { return .applied(revision) }
        var short: RevisionShortening = try await RevisionShortening(joining: changes) { try await self.count($0) }
        var answer: Answer = try await send(short.operations)
        if case .applied = answer { return answer }
        try await short.omitUnchanged { try await self.present($0) }
        answer = try await send(short.operations)
        if case .applied = answer { return answer }
        try await short.shortenBounds()
        return try await send(short.operations)
    }

    /// Deletes one range or revokes one lease, if it has exactly the deleted keys; etcd deletes both in key order.
    ///
    /// - Returns: the new revision; nil if nothing was written.
    private func deleteAtOnce(_ changes: RevisionChanges) async throws -> Int64? {
        guard let range = RevisionTransaction.deletedRange(changes) else { return nil }
        if try await count(range) == changes.events.count,
            case .applied(let revision) = try await send([.deleteRange(DeleteRangeRequest(range))])
        {
            return revision
        }
        guard let lease = try await present(range.start)?.lease, lease != 0 else { return nil }
        // The leader lists the keys of a lease, and may apply a revision later than the member that has answered.
        for member in destination.clients { _ = try? await member.latestRevision(timeout: options.silence) }
        var keys: [[UInt8]] = try await destination.perform { (client) throws(EtcdError) in
            try await client.leaseTimeToLive(lease, includesKeys: true, timeout: timeout.limit).keys
        }
        guard keys.count == changes.events.count else { return nil }
        keys.sort { left, right in left.withUnsafeBytes { left in right.withUnsafeBytes { left.compare($0) < 0 } } }
        guard keys.elementsEqual(changes.events.lazy.map(\.keyValue.key)) else { return nil }
        try await destination.preferred.leaseRevoke(lease, timeout: timeout.limit)
        leases.forget(revoked: lease)
        return try await latestRevision()
    }

    /// Sends operations in the request with the fewest bytes, and in nested levels only if etcd demands that.
    private func send(_ operations: [Transaction.Operation]) async throws(EtcdError) -> Answer {
        for limit in [RevisionTransaction.noLimit, operationLimit] {
            do {
                return .applied(try await commit(RevisionTransaction.make(operations, if: [], limit: limit)))
            } catch {
                if error.code == .requestTooLarge { return .exceeds(flag: "--max-request-bytes") }
                guard error.code == .tooManyOperations else { throw error }
            }
        }
        return .exceeds(flag: "--max-txn-ops")
    }

    /// Sends a single operation without its transaction, which would add some bytes.
    private func commit(_ transaction: Transaction) async throws(EtcdError) -> Int64 {
        let member: EtcdClient = destination.preferred
        switch transaction.success.count == 1 ? transaction.success.first : nil {
        case .put(let put): return try await member.put(put, timeout: timeout.limit).header.revision
        case .deleteRange(let request):
            return try await member.deleteRange(request, timeout: timeout.limit).header.revision
        default: return try await member.commit(transaction, timeout: timeout.limit).header.revision
        }
    }

    private func count(_ range: KeyRange) async throws(EtcdError) -> Int64 {
        try await destination.perform { (client) throws(EtcdError) in
            try await client.count(range, timeout: timeout.limit)
        }
    }

    private func present(_ key: [UInt8]) async throws(EtcdError) -> KeyValue? {
        try await destination.perform { (client) throws(EtcdError) in
            try await client.get(key, timeout: timeout.limit)
        }
    }
}
