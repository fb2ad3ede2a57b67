/// Which connections a member accepts.
public enum MemberTLS: String, Choice {
    /// Only connections without TLS.
    case off = "Off"
    /// Both, while clients and members change over.
    case optional = "Optional"
    /// Only TLS connections with a client certificate.
    case required = "Required"
}

/// The settings with which the controller runs a member.
///
/// The spec says what users want for the cluster. These settings are stored for each member, and the controller changes
/// them for one member at a time. A member that exits is therefore always restarted as it ran before.
public struct MemberSettings: Structure {
    public var version = ""
    /// The database size at which the member rejects writes; nil for etcd's default.
    public var quota: ByteCount?
    public var args: [String: String] = [:]
    public var resources: ClusterResources?
    public var tuning: ClusterTuning?
    /// The directory below which the write-ahead log is; nil for the data directory.
    public var walPath: String?
    /// Where the data is; nil for the disk.
    public var medium: StorageMedium?
    public var tls = MemberTLS.off
    /// The fingerprint of the authorities that the member trusts; empty without TLS.
    public var trust = ""
    /// Whether the member writes a raft snapshot at once, as it must before it gets etcd 3.6 or 3.7.
    public var forcesRaftSnapshot: Bool?

    /// The additional flags with which the member starts.
    ///
    /// With a `snapshot-count` of 1, a member that serves has applied at most its own announcement since the snapshot.
    public var flags: [String: String] {
        let flags = tuning.map { args.merging($0.flags(for: version)) { $1 } } ?? args
        return forcesRaftSnapshot == true ? flags.merging(["snapshot-count": "1"]) { $1 } : flags
    }

    /// The size of the member's files in memory at a full database, in bytes; 0 on the disk.
    public var sharedMemory: Int64 { medium == .memory ? ClusterStorage.sharedMemory(for: quota) : 0 }

    public init() {}

    public static let fields: [Field<MemberSettings>] = [
        Field("version", \.version, "The etcd version."),
        Field("quota", \.quota, "The database size at which the member rejects writes."),
        Field("args", \.args, "Additional etcd flags."),
        Field("resources", \.resources, "The limits of processor time and memory."),
        Field("tuning", \.tuning, "The settings of etcd that have the same name for every version."),
        Field("walPath", \.walPath, "The directory below which the write-ahead log is."),
        Field("medium", \.medium, "Where the data is; Disk if not given."),
        Field("tls", \.tls, "Which connections the member accepts: Off, Optional or Required (TLS)."),
        Field("trust", \.trust, "The fingerprint of the authorities that the member trusts."),
        Field(
            "forcesRaftSnapshot", \.forcesRaftSnapshot,
            "Whether the member writes a raft snapshot at once, as it must before it gets etcd 3.6 or 3.7."),
    ]
}

extension MemberSettings {
    /// Whether etcd confuses connections with and without TLS at one port if it starts too fast.
    ///
    /// Before 3.4.25 and 3.5.8, the server for the first kind may take over those of the second. A slow start, as
    /// with many copies of the trusted authorities, makes this rare, but any start on a busy machine can do it.
    package var needsSlowStart: Bool {
        guard tls == .optional, let version = EtcdVersion(version) else { return false }
        let fixed = (version.major, version.minor) == (3, 4) ? EtcdVersion("3.4.25") : EtcdVersion("3.5.8")
        return fixed.map { version < $0 } ?? false
    }
}
