public enum StorageMedium: String, Choice {
    case disk = "Disk"
    /// In the memory of their machine, which loses it when it restarts.
    case memory = "Memory"
}

/// How much data members keep, and where.
public struct ClusterStorage: Structure {
    /// The database size at which etcd rejects writes; 2Gi, etcd's default, if not given.
    public var quota: ByteCount?
    /// The directory below which the members keep their write-ahead logs; nil for their data directories.
    public var walPath: String?
    /// Where the members keep their data; the disk if not given.
    public var medium: StorageMedium?
    /// Whether a cluster in memory may start again without data if no backup exists.
    public var acceptDataLoss: Bool?

    public init() {}

    /// Whether the members keep their data in memory.
    public var isInMemory: Bool { medium == .memory }

    /// The size of a member's files in memory at a full database, in bytes; 0 on the disk.
    public var sharedMemory: Int64 { isInMemory ? Self.sharedMemory(for: quota) : 0 }

    /// The size of the write-ahead log in bytes: etcd keeps five files and prepares a sixth, of 64 MB each.
    public static let logSize: Int64 = 384 << 20

    /// The size of a member's files at a full database, in bytes; small enough that the sum of a fleet cannot overflow.
    public static func sharedMemory(for quota: ByteCount?) -> Int64 {
        min((quota ?? .gibibytes(2)).bytes, 1 << 46) + logSize
    }

    public static let fields: [Field<ClusterStorage>] = [
        Field(
            "quota", \.quota,
            "The database size at which etcd rejects writes; 2Gi if not given. It can be raised later: the "
                + "members then restart one after the other. It cannot be less than the size of the database.",
            .decision),
        Field(
            "walPath", \.walPath,
            "A directory on another disk, in which each member gets a directory for its write-ahead log. Use a "
                + "directory inside the disk, not its mount point: a disk that is not mounted would look like lost data. "
                + "It must exist "
                + "on every machine of the cluster, and the user of the service must be able to write to it. After a "
                + "change, the members restart one after the other and move their logs. Needs rights in all "
                + "namespaces, unless a cluster of the namespace has the same path."),
        Field(
            "medium", \.medium,
            "Where the members keep their data; Disk if not given. Memory (/dev/shm) needs spec.backup or "
                + "acceptDataLoss. If most members lose their data, as after a restart of their machines, the controller "
                + "creates the cluster again from a remaining member or the newest backup, with a higher revision. "
                + "After a change, the members restart one after the other and move their data. Each member reserves "
                + "its quota and 384Mi in /dev/shm."),
        Field(
            "acceptDataLoss", \.acceptDataLoss,
            "Whether a cluster with medium Memory may start again without any data if no backup exists. Like a new "
                + "cluster, it then needs no password until the controller has applied spec.auth again."),
    ]

    func validate(at path: FieldPath, backup: BackupPolicy?) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        func problem(_ field: String, _ reason: FieldProblem.Reason, _ message: String) {
            problems.append(FieldProblem(path.appending(field), reason, message))
        }
        if let objection = walPath.flatMap(Self.objection(toPath:)) { problem("walPath", .invalid, objection) }
        if isInMemory, walPath != nil {
            problem("walPath", .forbidden, "must not be given together with medium Memory; remove one of them")
        }
        if isInMemory, backup == nil, acceptDataLoss != true {
            problem(
                "medium", .forbidden,
                "Memory loses all data when the machines restart; add spec.backup, or set "
                    + "spec.storage.acceptDataLoss: true")
        }
        return problems
    }

    /// Why a text cannot be the directory for write-ahead logs; nil if it can.
    public static func objection(toPath path: String) -> String? {
        let parts = path.split(separator: "/")
        guard path.hasPrefix("/"), !parts.isEmpty, !parts.contains("."), !parts.contains(".."),
            path.utf8.count <= 1024, path.unicodeScalars.allSatisfy({ $0.properties.generalCategory != .control })
        else { return "must be an absolute path without \".\" and \"..\", such as \"/mnt/wal/etcd\"" }
        guard parts != ["tmp"], parts != ["var", "tmp"] else {
            return "the system deletes the files in \(path); use another directory"
        }
        return nil
    }
}
