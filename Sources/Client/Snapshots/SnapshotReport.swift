import Archive
import Etcd
import Model
import Threads

/// The result of `lodestone snapshot inspect`.
struct SnapshotReport: Structure {
    /// The result of comparing the database with the SHA-256 at its end.
    enum Checksum: String, Choice {
        /// The SHA-256 matches.
        case right
        /// The SHA-256 does not match: the file is damaged.
        case wrong
        /// The file has no SHA-256, as the databases of members.
        case none
    }

    var file = ""
    var size = ByteCount(0)
    var checksum = Checksum.none
    var compressed = false
    var keyID = ""
    var etcdVersion = ""
    var clusterVersion = ""
    var storageVersion = ""
    var revision: Int64 = 0
    var compactRevision: Int64?
    var keys = 0
    var records = 0
    var tombstones = 0
    var versionGaps = 0
    var inUse = ByteCount(0)
    var leases = 0
    var authEnabled = false
    var users = 0
    var roles = 0
    var hashKV: Int64 = 0
    var raftIndex: Int64 = 0
    var alarms: [String] = []
    var members: [SnapshotMember] = []
    var leftovers: [SnapshotMember] = []
    var prefixes: [SnapshotPrefix] = []
    var largestKeys: [SnapshotKey] = []

    init() {}

    static let fields: [Field<SnapshotReport>] = [
        Field("file", \.file, "The file."),
        Field("size", \.size, "The size of the plain database with its checksum."),
        Field("checksum", \.checksum, "Whether the checksum matches: right, wrong (damaged), or none (no checksum)."),
        Field("compressed", \.compressed, "Whether the file is compressed."),
        Field("keyID", \.keyID, "The name of the key with which the file is encrypted."),
        Field("etcdVersion", \.etcdVersion, "The version of the member, from the manifest of the backup."),
        Field("clusterVersion", \.clusterVersion, "The cluster version: the lowest version of all members."),
        Field("storageVersion", \.storageVersion, "The version of the storage format; etcd 3.6 and later."),
        Field("revision", \.revision, "The newest revision."),
        Field("compactRevision", \.compactRevision, "The revision up to which the history is compacted."),
        Field("keys", \.keys, "The number of keys at the newest revision."),
        Field("records", \.records, "The number of stored versions of all keys, tombstones included."),
        Field("tombstones", \.tombstones, "The number of tombstones (deletions)."),
        Field("versionGaps", \.versionGaps, "The number of versions that are missing or duplicated."),
        Field("inUse", \.inUse, "The size of the pages with data; defragmentation frees the rest."),
        Field("leases", \.leases, "The number of leases."),
        Field("authEnabled", \.authEnabled, "Whether authentication is enabled."),
        Field("users", \.users, "The number of users."),
        Field("roles", \.roles, "The number of roles."),
        Field("hashKV", \.hashKV, "etcd's HashKV at the newest revision."),
        Field("raftIndex", \.raftIndex, "The index of the last applied raft entry."),
        Field("alarms", \.alarms, "The active alarms."),
        Field("members", \.members, "The members of the cluster."),
        Field("leftovers", \.leftovers, "The members that the database remembers, but not as members of raft."),
        Field("prefixes", \.prefixes, "The number and size of the keys with each prefix."),
        Field("largestKeys", \.largestKeys, "The largest keys."),
    ]

    /// Reads a whole snapshot, on two separate threads.
    ///
    /// - Parameters:
    ///   - snapshot: The snapshot.
    ///   - file: The name of the file for the report.
    ///   - depth: The number of path elements in a prefix.
    ///   - prefixes: The maximum number of prefixes to report.
    ///   - largest: The number of the largest keys to report.
    /// - Returns: the report.
    /// - Throws: the errors of the database file.
    static func read(
        _ snapshot: SnapshotFile, file: String, depth: Int, prefixes: Int, largest: Int
    ) async throws -> SnapshotReport {
        let database = snapshot.database
        // Without a manifest the release is unknown, and nearly all that run follow the newer rule.
        let rule = snapshot.manifest.map { TombstoneRule(etcdVersion: $0.etcdVersion) } ?? .skipped
        // The SHA-256 takes as long as all figures, so each gets a processor.
        async let checksum = BlockingTask.run { try Self.checksum(of: database) }
        async let figures = BlockingTask.run {
            try database.profile(ProfileRequest(grouping: .names(depth), keyCount: largest), tombstones: rule)
        }
        var report = SnapshotReport()
        report.file = file
        report.compressed = snapshot.isCompressed
        report.keyID = snapshot.keyID ?? ""
        report.etcdVersion = snapshot.manifest?.etcdVersion ?? ""
        let (summary, profile) = try await figures
        report.add(summary)
        report.prefixes = profile.prefixes.prefix(prefixes).map { SnapshotPrefix($0) }
        report.largestKeys = profile.largest.map { SnapshotKey($0) }
        report.checksum = try await checksum
        return report
    }

    private static func checksum(of database: DatabaseFile) throws(DatabaseError) -> Checksum {
        guard database.trailer != nil else { return .none }
        do throws(DatabaseError) {
            try database.verifyTrailer()
            return .right
        } catch {
            guard error.code == .trailerMismatch else { throw error }
            return .wrong
        }
    }

    private mutating func add(_ summary: DatabaseSummary) {
        size = ByteCount(Int64(summary.byteCount))
        clusterVersion = summary.clusterVersion ?? ""
        storageVersion = summary.storageVersion ?? ""
        revision = summary.revision
        compactRevision = summary.compactRevision
        keys = summary.liveKeys
        records = summary.records
        tombstones = summary.tombstones
        versionGaps = summary.versionGaps
        inUse = ByteCount(Int64(summary.bytesInUse))
        leases = summary.leases
        authEnabled = summary.authEnabled
        users = summary.users
        roles = summary.roles
        hashKV = Int64(summary.hash.hash)
        raftIndex = Int64(clamping: summary.consistentIndex)
        alarms = summary.alarms.map { alarm in
            let kind =
                switch alarm.kind {
                case .noSpace: "NOSPACE"
                case .corrupt: "CORRUPT"
                case .other(let number): "alarm \(number)"
                }
            return "\(kind) of member \(alarm.memberID)"
        }
        members = summary.members.map { SnapshotMember($0) }
        leftovers = summary.membership.leftovers.map { SnapshotMember($0) }
    }
}
