package import Etcd
package import Model
import Synchronization
import Threads
import Transport

/// Follows the users and roles of one cluster, and has a note of their last state.
///
/// An idle cluster costs two reads in each round. After any entry of raft, one more request shows whether the rights have
/// changed. `RightsPace` says how they are read then.
package actor RightsRecorder {
    /// What the recorder asks the controller, each time that it needs it.
    package struct Sources: Sendable {
        /// The newest stored note.
        package var stored: @Sendable () async throws -> RightsNote? = { nil }
        /// Whether all members know AuthStatus; a member of etcd 3.4 ends when it applies that request.
        package var knowsAuthStatus: @Sendable () async -> Bool = { false }
        /// Adds what the record says to a new note, and passes it on.
        package var take: @Sendable (RightsNote) async -> Void = { _ in }

        package init() {}
    }

    /// The time between two rounds; a change is noted after two of them at most, and the time of one reading.
    package static let interval: Duration = .seconds(15)
    private static let timeout: Duration = .seconds(5)
    /// The answers that only a cluster with authentication gives.
    private static let refusals: [EtcdError.Code] = [
        .unauthenticated, .permissionDenied, .wrongPassword, .authPrecondition,
    ]

    private let clusterID: ClusterID
    private let scratch: String
    private let sources: Sources
    private var pace: RightsPace
    private var isRecalled: Bool = false
    /// The raft index up to which the note has all changes.
    private var settledIndex: UInt64?
    /// The number of raft entries without a revision before the last snapshot.
    private var otherEntries: UInt64?
    private var snapshot: Task<Void, Never>?

    /// The last state; nil while the cluster has no users.
    package private(set) var note: RightsNote?
    /// Why rights that have changed are not read; nil if they are, or if no member answers.
    package private(set) var problem: String?

    package init(clusterID: ClusterID, scratch: String, sources: Sources, interval: Duration = RightsRecorder.interval)
    {
        self.clusterID = clusterID
        self.scratch = scratch
        self.sources = sources
        pace = RightsPace(interval: interval)
    }

    /// Asks the members once; a snapshot that this begins continues in the background.
    ///
    /// - Throws: `EtcdError` if no member answers, or if the members refuse the controller.
    package func look(at members: EtcdEndpoints) async throws {
        let time: Timestamp = .now
        do {
            // A member that is cut off would show its old state for ever.
            let (member, status): (EtcdClient, EtcdStatus) = try await members.perform { (client) throws(EtcdError) in
                _ = try await client.latestRevision(timeout: Self.timeout)
                return (client, try await client.status(timeout: Self.timeout))
            }
            guard status.header.clusterID == clusterID else {
                throw EtcdError(.unavailable, "another cluster answers", endpoint: member.endpoint.url, wasSent: .no)
            }
            guard status.raftAppliedIndex != settledIndex else { return }
            try await look(at: member, status, time)
        } catch {
            await noteRefusal(error, at: time)
            throw error
        }
    }

    /// Waits for the snapshot that is being read, which ends early if it is `cancelled`.
    package func finish(cancelled: Bool) async {
        if cancelled { snapshot?.cancel() }
        await snapshot?.value
    }

    private func look(at member: EtcdClient, _ status: EtcdStatus, _ time: Timestamp) async throws {
        var index: UInt64 = status.raftAppliedIndex
        var mayBeEnabled: Bool = true
        if note?.state.version.isEnabled != true {
            let users: [String] = try await member.users(timeout: Self.timeout)
            index += 1
            mayBeEnabled = users.contains("root")
            if users.isEmpty, note?.state.hasUsers != true, note?.isRefused != true { return settle(at: index) }
        }
        await recall()
        var version: AuthState.Version?
        if EtcdVersion(status.version).map({ $0 >= EtcdVersion(3, 5, 0) }) ?? false, await sources.knowsAuthStatus() {
            let answer: AuthStatus = try await member.authStatus(timeout: Self.timeout)
            index += 1
            version = AuthState.Version(revision: UInt64(answer.authRevision), isEnabled: answer.isEnabled)
        } else {
            version = try await versionByMetrics(of: member, mayBeEnabled: mayBeEnabled)
        }
        let entries: UInt64 = status.raftAppliedIndex &- UInt64(clamping: status.header.revision)
        let lack: RightsPace.Lack = lack(at: version, otherEntries: entries)
        // Its own requests are no reason for another snapshot.
        let expected: UInt64 = entries &+ index &- status.raftAppliedIndex
        if lack == .nothing {
            settle(at: index)
            otherEntries = expected
        }
        var new: RightsNote = RightsNote()
        new.time = time
        new.revision = status.header.revision
        let begun: ContinuousClock.Instant = .now
        switch pace.begin(for: lack, at: begun) {
        case .snapshot:
            snapshot = Task { [new] in await readSnapshot(of: member, into: new, otherEntries: expected) }
        case .survey:
            defer { pace.end(.survey, begun: begun, at: .now) }
            if let version { try await survey(member, at: version, into: new) }
        case nil: break
        }
    }

    private func settle(at index: UInt64) {
        settledIndex = index
        problem = nil
    }

    private func lack(at version: AuthState.Version?, otherEntries entries: UInt64) -> RightsPace.Lack {
        guard let version else {
            return entries == otherEntries && note?.isRefused == false ? .nothing : .possibleChange
        }
        guard let note, !note.isRefused, note.state.version == version else { return .change }
        return note.passwordRevision == nil ? .nothing : .passwords
    }

    /// The version without AuthStatus; nil if the member serves no metrics.
    private func versionByMetrics(of member: EtcdClient, mayBeEnabled: Bool) async throws -> AuthState.Version? {
        let pages: EtcdPages = EtcdPages(member)
        defer { pages.close() }
        guard let counted = try? await pages.authRevisionMetric() else { return nil }
        let enabled: AuthState.Version = AuthState.Version(revision: UInt64(clamping: counted), isEnabled: true)
        // etcd counts `auth disable` as a change. The question that follows leaves a warning in its log.
        if enabled == note?.state.version { return enabled }
        let isEnabled: Bool = mayBeEnabled ? try await member.hasAuthentication(timeout: Self.timeout) : false
        return AuthState.Version(revision: enabled.revision, isEnabled: isEnabled)
    }

    /// Continues with the stored note, so that a start of the controller costs no snapshot.
    private func recall() async {
        guard !exchange(&isRecalled, with: true) else { return }
        // Without it, the rights are read again.
        if let stored = try? await sources.stored() { await publish(stored) }
    }

    private func survey(_ member: EtcdClient, at version: AuthState.Version, into begun: RightsNote) async throws {
        var new: RightsNote = begun
        new.state = try await AuthState.survey(member, at: version)
        if let note, !note.isRefused, note.passwordRevision == nil, note.state.version == version { return }
        new.state.takePasswords(of: note?.state ?? AuthState())
        new.passwordRevision = note?.passwordRevision ?? Int64(clamping: note?.state.version.revision ?? 0)
        await publish(new)
    }

    private func readSnapshot(
        of member: EtcdClient, into first: RightsNote, otherEntries entries: UInt64
    ) async {
        // The wait for a turn costs the member nothing.
        let begun: Mutex<ContinuousClock.Instant> = Mutex(.now)
        defer { pace.end(.snapshot, begun: begun.withLock { $0 }, at: .now) }
        let before: RightsNote? = note
        do {
            let outline: DatabaseOutline = try await MemberSnapshot.outline(
                of: member, named: member.endpoint.url, scratch: scratch
            ) { begun.withLock { $0 = .now } }
            var new: RightsNote = first
            new.state = try await BlockingTask.run { try AuthState(of: outline) }
            if var surveyed = note, surveyed != before, surveyed.state.version > new.state.version {
                surveyed.state.takePasswords(of: new.state)
                surveyed.passwordRevision = Int64(clamping: new.state.version.revision)
                new = surveyed
            }
            otherEntries = entries
            problem = nil
            await publish(new)
        } catch {
            guard !Task.isCancelled else { return }
            problem = "\(error)"
            await noteRefusal(error, at: first.time)
        }
    }

    /// Notes that the cluster requires a login, if an error shows that.
    private func noteRefusal(_ error: any Error, at time: Timestamp) async {
        guard let code = (error as? EtcdError)?.code, Self.refusals.contains(code) else { return }
        problem = "\(error)"
        settledIndex = nil
        await recall()
        guard note?.isRefused != true else { return }
        var refused: RightsNote = note ?? RightsNote()
        refused.isRefused = true
        refused.time = time
        await publish(refused)
    }

    private func publish(_ new: RightsNote) async {
        note = new
        await sources.take(new)
    }
}
