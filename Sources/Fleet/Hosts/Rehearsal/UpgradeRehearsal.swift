import Etcd
import Glibc
import Model
import System
import Threads

/// Starts a new etcd version on a copy of a member's files, and compares what it serves with the current version.
///
/// 1. The current version applies the log, because only etcd knows what its entries lead to.
/// 2. The new version does the same, with the member's identity and its list of peers, as in a real upgrade.
/// 3. The new version runs as the only member, so that it leads, converts the data and serves clients.
///
/// The last start alone would hide a wrong list of members, which `--force-new-cluster` replaces.
///
/// The copies take at most half of the free space, and only their user can read them. A rehearsal ends if less than 256
/// MiB of disk or memory stay free, or if its container uses 80 % of its limit; a fast rise can come before that check,
/// so the kernel kills the copy first. If the command is killed, its etcd ends too, and the next rehearsal removes
/// `.lodestone-rehearsal-UID`. Without the seccomp filter, no copy starts. For a Local cluster, the rehearsal writes a
/// raft snapshot as the upgrade does, so old entries of the log do no harm.
package struct UpgradeRehearsal: Sendable {
    package struct Outcome: Sendable {
        /// What the current version serves.
        package let expected: ServedState
        /// nil if the new version serves the same.
        package let obstacle: UpgradeObstacle?
    }

    /// Whether the current version writes a raft snapshot first, as it does in the upgrade of a Local cluster.
    package var writesSnapshot: Bool = false
    /// The flag `--v2-deprecation` of the new version, which decides what it does with the v2 store.
    package var v2Deprecation: String?
    /// The command line of the member, which the new version must accept.
    package var arguments: [String] = []
    /// The time limit for each start of etcd.
    package var timeout: Duration = .seconds(900)

    private let member: MemberFiles
    private let current: EtcdBinary
    private let next: EtcdBinary
    private let place: String

    /// With these flags even a single member does not lead at once, so that no lease expires before it is compared.
    private static let following: [String] = [
        "--election-timeout=50000", "--heartbeat-interval=5000", "--initial-election-tick-advance=false",
    ]
    private static let leading: [String] = ["--force-new-cluster", "--election-timeout=500", "--heartbeat-interval=50"]

    /// Describes a rehearsal whose copies are made in the existing directory `place`.
    package init(of member: MemberFiles, from current: EtcdBinary, to next: EtcdBinary, in place: String) {
        (self.member, self.current, self.next, self.place) = (member, current, next, place)
    }

    /// Asks the program at a path, or `etcd` in that directory, for its version.
    package static func binary(at place: String) async throws -> EtcdBinary {
        let path: String = LocalFiles.isDirectory(place) ? "\(place)/etcd" : place
        return try await BlockingTask.run {
            let output: String? = try? Spawn.run(path, ["--version"], timeout: .seconds(30)).output
            guard let version = output.flatMap(EtcdBinaries.version(in:)) else {
                throw RehearsalError(
                    "\(path) is no etcd that runs on this machine; unpack a release, and name its file etcd")
            }
            return EtcdBinary(path: path, version: version)
        }
    }

    /// Makes the rehearsal and removes its copies; `progress` gets a line for each step.
    ///
    /// - Throws: an error if the rehearsal could not be made, which says nothing about the new version.
    package func run(progress: @escaping @Sendable (String) throws -> Void = { _ in }) async throws -> Outcome {
        guard let from = EtcdVersion(current.version), let to = EtcdVersion(next.version), from.major == to.major,
            from >= EtcdVersion(3, 4, 0), (0...1).contains(to.minor - from.minor)
        else {
            throw RehearsalError(
                "a member cannot restart from etcd \(current.version) to \(next.version); rehearse the same or the next "
                    + "minor version, from 3.4 on")
        }
        return try await BlockingTask.run {
            try member.requirePresent()
            var hasWaited: Bool = false
            while true {
                if let room = try RehearsalRoom(in: place) {
                    defer { room.remove() }
                    return try rehearse(in: room, line: "\(to.major).\(to.minor)", progress)
                }
                if !hasWaited { try progress("waiting for another rehearsal in \(place)") }
                hasWaited = true
                try await Task.sleep(for: .milliseconds(500))
            }
        }
    }

    private func rehearse(in room: RehearsalRoom, line: String, _ progress: (String) throws -> Void) throws -> Outcome {
        let size: Int = try member.byteCount()
        try room.requireSpace(for: writesSnapshot ? size : 2 * size)
        try progress("copying \(ByteCount(Int64(size)).rounded) to \(place)")
        let copy: MemberFiles = try member.copy(as: "new", in: room)
        // Damage of the database must not count against the new version.
        _ = try DatabaseFile(path: copy.database, isLockIgnored: true, name: member.database).summary()
        try progress("starting etcd \(current.version) on the copy, without a network")
        let expected: ServedState
        do {
            // A start can repair the files, and the real upgrade has no such start unless it writes a snapshot.
            let reference: MemberFiles = writesSnapshot ? copy : try copy.copy(as: "current", in: room)
            expected = try replay(reference, with: current, flags: [], writesSnapshot: writesSnapshot, room)
            if !writesSnapshot { try LocalFiles.removeTree(reference.directory) }
        } catch let end as IsolatedEtcd.Ended {
            throw RehearsalError(
                "the current etcd \(current.version) does not start on the copy, so the member may not survive any "
                    + "restart (\(end.evidence))")
        }
        let flags: [String] = v2Deprecation.map { ["--v2-deprecation=\($0)"] } ?? []
        do {
            try progress("starting etcd \(next.version) on the copy, without a network")
            var served: ServedState = try replay(copy, with: next, flags: flags, writesSnapshot: false, room)
            if UpgradeObstacle(of: next.version, serving: served, insteadOf: expected) == nil {
                try progress("starting etcd \(next.version) as the only member, without a network")
                served.hash = try lead(copy, serving: served, flags: flags, line: line, room)
            }
            return Outcome(
                expected: expected,
                obstacle: try UpgradeObstacle(of: next.version, serving: served, insteadOf: expected)
                    ?? UpgradeObstacle(of: next.version, rejecting: rejectedFlags()))
        } catch let end as IsolatedEtcd.Ended {
            return Outcome(expected: expected, obstacle: UpgradeObstacle(of: next.version, end))
        }
    }

    /// The names of the member's flags that the new version rejects; etcd parses all flags before it prints its version.
    private func rejectedFlags() throws -> [String] {
        func accepts(_ words: [String]) throws -> Bool {
            try Spawn.run(next.path, words + ["--version"], timeout: .seconds(30)).status == .code(0)
        }
        guard !arguments.isEmpty, try !accepts(arguments) else { return [] }
        var flags: [[String]] = []
        for word in arguments {
            let isName: Bool = word.hasPrefix("-") && word.dropFirst().first?.isNumber != true
            if isName || flags.isEmpty { flags.append([word]) } else { flags[flags.count - 1].append(word) }
        }
        return try flags.filter { try !accepts($0) }.map { String($0[0].prefix { $0 != "=" }) }
    }

    /// Lets a version apply the whole log, and reads the result.
    private func replay(
        _ copy: MemberFiles, with binary: EtcdBinary, flags: [String], writesSnapshot: Bool, _ room: RehearsalRoom
    ) throws -> ServedState {
        let (last, snapshot) = (try committedLog(of: copy).committed, try copy.snapshotIndex())
        let more: [String] = Self.following + (writesSnapshot ? ["--snapshot-count=1"] : [])
        let etcd: IsolatedEtcd = try start(binary, on: copy, flags: flags + more, room)
        defer { etcd.stop() }
        // The metric stays 0 if no entry follows the snapshot.
        try etcd.wait { try last <= snapshot || etcd.metric("etcd_server_proposals_applied_total") ?? 0 >= last }
        // etcd writes a snapshot when more than one entry follows the last one, and logs it when it counts.
        if writesSnapshot, last > snapshot + 1 {
            try etcd.wait {
                let log: String = try etcd.log()
                return [last - 1, last].contains { log.contains(#""snapshot-index":\#($0)}"#) }
            }
        }
        return try etcd.state()
    }

    /// Lets the new version lead until the cluster has its minor version, and returns the hash of the former revision.
    private func lead(
        _ copy: MemberFiles, serving former: ServedState, flags: [String], line: String, _ room: RehearsalRoom
    ) throws -> KeyspaceHash {
        var log: WriteAheadLog = try committedLog(of: copy)
        let own: MemberID? = try copy.logs().first.flatMap { RaftIdentity(logFile: $0) }?.member
        if let learner = former.members.first(where: { $0.id == own && $0.isLearner }) { try log.promote(learner.id) }
        let etcd: IsolatedEtcd = try start(next, on: copy, flags: flags + Self.leading, room)
        defer { etcd.stop() }
        // etcd answers clients only after it has committed an entry of its own. From 3.6 on it reports its storage.
        try etcd.wait {
            let answer: Value = try Value(json: Array(try etcd.page("/version", at: .client).utf8))
            return answer["etcdcluster"]?.string == "\(line).0"
                && answer["storage"]?.string ?? "\(line).0" == "\(line).0"
        }
        let latest: KeyspaceHash = try etcd.hash(at: 0)
        guard latest.revision > former.hash.revision else { return latest }
        // Leases have expired. etcd cannot hash its compact revision any more then, so the second start has to suffice.
        return former.hash.revision > latest.compactRevision ? try etcd.hash(at: former.hash.revision) : former.hash
    }

    /// Marks all entries as committed: etcd writes that mark late, so its database can be ahead of it.
    private func committedLog(of copy: MemberFiles) throws -> WriteAheadLog {
        var log: WriteAheadLog = try WriteAheadLog(files: try copy.logs())
        try log.commitAll()
        return log
    }

    private func start(
        _ binary: EtcdBinary, on copy: MemberFiles, flags: [String], _ room: RehearsalRoom
    ) throws -> IsolatedEtcd {
        // From 3.6 on, etcd does not start with more learners than this flag allows. The comparison finds wrong ones.
        let learners: [String] = EtcdVersion(binary.version)?.minor ?? 0 >= 6 ? ["--max-learners=100"] : []
        return try IsolatedEtcd(binary, on: copy, flags: flags + learners, in: room, timeout: timeout)
    }
}
