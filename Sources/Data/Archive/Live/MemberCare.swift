package import Etcd
public import Model
import Threads
import Transport

/// How a reader of a serving cluster spares its members: it asks the `HoldRule` before each call that can hold one up, and otherwise
/// reads a snapshot.
public struct MemberCare: Sendable {
    /// The snapshot of a member in a scratch file: whole, or its outline.
    package struct Snapshot<Content: Sendable>: Sendable {
        /// The rule of the member's release.
        package let tombstones: TombstoneRule
        let content: Content
        let member: String
        let memberID: MemberID
        let purpose: String

        /// Reads the file on a separate thread.
        ///
        /// - Throws: `EtcdError` with `compacted` if it no longer has a revision; `SnapshotFailure`;
        ///   `CancellationError`.
        package func read<Result: Sendable>(
            _ body: @escaping @Sendable (Content) throws -> Result
        ) async throws -> Result {
            do {
                return try await BlockingTask.run { try body(content) }
            } catch let error as DatabaseError {
                try Task.checkCancellation()
                guard error.code == .revisionCompacted else { throw failure("\(error)") }
                throw EtcdError(.compacted, error.detail, endpoint: member, isIdempotent: true)
            }
        }

        func failure(_ cause: String) -> SnapshotFailure { SnapshotFailure(.unavailable, of: member, purpose, cause) }
    }

    /// The directory for snapshots, and for changes that wait for their reader.
    public var scratch: String
    /// How many bytes of changes may wait there.
    public var backlogSize: Int = 512 << 20

    private let rule: @Sendable () async -> HoldRule

    /// Creates the care; `rule` is asked each time, because readers outlive a cluster's limit and its health.
    public init(scratch: String = "/var/tmp", rule: @escaping @Sendable () async -> HoldRule = { HoldRule() }) {
        (self.scratch, self.rule) = (scratch, rule)
    }

    package func allows(_ call: CostlyCall) async -> Bool {
        // Frequent questions, such as that after each answer of a watch, need no record.
        if call.longestHold < .microseconds(100) { return true }
        return await rule().allows(call)
    }

    /// Whether a range over all keys of a member is short enough; not if their number is unknown.
    package func allowsFarRange(at member: EtcdClient) async throws(EtcdError) -> Bool {
        do {
            let bytes: Int64 = Int64(clamping: try await member.status().databaseSize)
            if await allows(.range(keys: CostlyCall.mostKeys(inBytes: bytes))) { return true }
        } catch {
            // Some releases show the status only to the role root.
            guard error.code == .permissionDenied else { throw error }
        }
        guard let keys = try? await EtcdPages(member).keysTotal() else { return false }
        return await allows(.range(keys: keys))
    }

    /// Receives the snapshot of a member; `purpose` begins with "to".
    ///
    /// - Throws: `SnapshotFailure`; `CancellationError`.
    package func snapshot(of member: EtcdClient, _ purpose: String) async throws -> Snapshot<DatabaseFile> {
        try await receive(from: member, purpose) {
            try await MemberSnapshot.read(member, named: member.endpoint.url, scratch: scratch).database
        }
    }

    /// Receives a snapshot in the same way, for questions that need no values.
    package func outline(of member: EtcdClient, _ purpose: String) async throws -> Snapshot<DatabaseOutline> {
        try await receive(from: member, purpose) {
            try await MemberSnapshot.outline(of: member, named: member.endpoint.url, scratch: scratch)
        }
    }

    private func receive<Content: Sendable>(
        from member: EtcdClient, _ purpose: String, _ read: @escaping @Sendable () async throws -> Content
    ) async throws -> Snapshot<Content> {
        let url: String = member.endpoint.url
        do {
            let status: EtcdStatus = try await member.status()
            let content: Content = try await read()
            return Snapshot(
                tombstones: TombstoneRule(etcdVersion: status.version), content: content, member: url,
                memberID: status.header.memberID, purpose: purpose)
        } catch {
            try Task.checkCancellation()
            throw SnapshotFailure(error, of: url, purpose)
        }
    }
}
