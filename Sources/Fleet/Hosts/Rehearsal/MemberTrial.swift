package import Etcd
import Glibc
package import Model
// Some builds find the members of `stat` only here.
import SwiftOverlayShims
import System

/// Runs etcd with the user and the settings of a member on a copy of its restored data, without any network.
///
/// The copy is in the data directory, so etcd meets the same disk and the same directories above it.
package struct MemberTrial: Sendable {
    /// What etcd has reported about the copy.
    package struct Reading: Sendable, Equatable {
        package let cluster: ClusterID?
        /// The hash at the latest revision.
        package let hash: KeyspaceHash
        package let keys: Int64?
        /// Nil without a quota.
        package let quota: DatabaseQuota?
    }

    package enum Outcome: Sendable, Equatable {
        /// etcd has committed an entry, has answered a linearizable read, and has no alarm.
        case served(Reading)
        /// etcd has ended with these words.
        case ended(String)
        /// The machine does not allow a trial, for this reason.
        case untried(String)
    }

    /// The size up to which the copy has the keys.
    ///
    /// etcd maps its whole database and indexes each record, which would double the time of a large restore.
    package static let largestWholeCopy: ByteCount = .mebibytes(64)

    package let program: String
    package let source: TrialSettings.Source
    /// The place on this machine of each file that the settings name.
    package var paths: [String: String] = [:]
    package var servesTLS: Bool = false
    /// Nil for the user of this process.
    package var account: Isolation.Account?
    /// The owner that the restored files will get; nil for the user of this process.
    package var owner: (user: UInt32, group: UInt32)?

    package init(program: String, source: TrialSettings.Source) {
        self.program = program
        self.source = source
    }

    /// Tries the files that will become `member` in a data directory; this blocks the thread.
    ///
    /// With `keylessAt`, the copy has users, members and raft state, but no keys, and starts at that revision.
    package func run(on draft: String, in directory: String, keylessAt revision: Int64?) throws -> Outcome {
        do {
            guard let room = try RehearsalRoom(in: directory) else { return .untried("a rehearsal uses \(directory)") }
            defer { room.remove() }
            try room.check()
            let (data, sockets): (String, String) = ("\(room.path)/copy", "\(room.path)/run")
            let settings: TrialSettings = TrialSettings(
                source, paths: paths, servesTLS: servesTLS, data: data, filePath: "\(sockets)/settings.json")
            try copy(draft, to: "\(data)/member", keylessAt: revision)
            try LocalFiles.makeDirectory(sockets)
            if let file = settings.file { try LocalFiles.append(file.jsonBytes, to: "\(sockets)/settings.json") }
            try share(room, data: data, like: directory, sockets: sockets)
            let etcd: IsolatedEtcd = try IsolatedEtcd(
                program, settings, as: account, in: room, sockets: sockets, timeout: .seconds(60))
            defer { etcd.stop() }
            return .served(try read(etcd))
        } catch let ended as IsolatedEtcd.Ended {
            return .ended(ended.evidence.replacing("\(RehearsalRoom.path(in: directory))/copy", with: directory))
        } catch let error as RehearsalError {
            return .untried(error.description)
        } catch let error as NodeError {
            return .untried("\(error)")
        }
    }

    private func copy(_ draft: String, to member: String, keylessAt revision: Int64?) throws {
        for folder in ["snap", "wal"] { try LocalFiles.makeDirectory("\(member)/\(folder)") }
        for name in try LocalFiles.entries(of: "\(draft)/snap") where name != "db" || revision == nil {
            try LocalFiles.copyFile("\(draft)/snap/\(name)", to: "\(member)/snap/\(name)")
        }
        for name in try LocalFiles.entries(of: "\(draft)/wal") {
            // The rest of the file is empty.
            let length: Int = try WriteAheadLog.validLength(of: "\(draft)/wal/\(name)")
            try LocalFiles.append(
                try LocalFiles.read("\(draft)/wal/\(name)", from: 0, upTo: length) ?? [], to: "\(member)/wal/\(name)")
        }
        guard let revision else { return }
        var content: SystemContent = try SystemContent(of: try DatabaseFile(path: "\(draft)/snap/db"))
        content.compact(at: revision)
        try content.writeWithoutKeys(to: "\(member)/snap/db")
    }

    /// Gives the copy the owners and the mode that the data will have, and lets only the account reach the sockets.
    private func share(_ room: RehearsalRoom, data: String, like directory: String, sockets: String) throws {
        guard geteuid() == 0 else { return }
        var real: stat = stat()
        guard stat(directory, &real) == 0 else { throw NodeError.failed("stat", directory) }
        if let owner { try Self.give("\(data)/member", to: owner.user, owner.group) }
        guard LinkGuard.chmod(data, real.st_mode & 0o777) == 0, LinkGuard.chown(data, real.st_uid, real.st_gid) == 0
        else { throw NodeError.failed("chown", data) }
        guard let account else { return }
        try Self.give(sockets, to: account.user, account.group)
        guard LinkGuard.chown(room.path, 0, account.group) == 0, LinkGuard.chmod(room.path, 0o710) == 0 else {
            throw NodeError.failed("chown", room.path)
        }
    }

    private static func give(_ path: String, to user: UInt32, _ group: UInt32) throws {
        for name in try LocalFiles.names(in: path) ?? [] { try give("\(path)/\(name)", to: user, group) }
        guard LinkGuard.chown(path, user, group, followsLast: false) == 0 else { throw NodeError.failed("chown", path) }
    }

    private func read(_ etcd: IsolatedEtcd) throws -> Reading {
        // etcd publishes its client URL by an entry in its log. Its health is bad without a leader, and with an alarm.
        try etcd.wait {
            try etcd.page("/members", at: .peer).contains(TrialSettings.clientURL)
                && (try? etcd.page("/health", at: .metrics)) != nil
        }
        let keys: Int64? = try etcd.metric("etcd_debugging_mvcc_keys_total")
        guard let quota = try etcd.metric("etcd_server_quota_backend_bytes") else {
            throw RehearsalError("etcd reports no quota of the copy")
        }
        return Reading(
            cluster: try etcd.cluster(), hash: try etcd.hash(at: 0), keys: keys,
            quota: DatabaseQuota(flags: ["quota-backend-bytes": "\(quota)"]))
    }
}
