import Hosts
import Inspectors
import Model

extension FindingCode {
    /// The file system with the data of a node's member is full, or nearly so.
    static let nodeDiskFull: FindingCode = "NodeDiskFull"
    /// The file system with the data of a node's member is not mounted, is read-only, or reports errors.
    static let nodeDiskUnusable: FindingCode = "NodeDiskUnusable"
    /// The user of etcd's service may not use its data or one of its files, or another process has locked them.
    static let filesNotAccessible: FindingCode = "FilesNotAccessible"
    /// Live keys fill the quota of a member, so a compaction does not free enough space.
    static let quotaFilledByKeys: FindingCode = "QuotaFilledByKeys"
}

/// Finds the causes in the file systems of a node, and in the size of its database.
struct DiskCauses {
    let node: NodeSituation

    /// etcd allocates its write-ahead log in advance.
    private static let room: ByteCount = ByteCount(Int64(FileSystemSpace.memberOverhead))

    private var machine: MachineFacts { node.machine }

    var all: [NodeCause] {
        let mounts: [NodeCause] = unmounted
        guard mounts.isEmpty else { return mounts }
        return machine.volumes.compactMap { unusable($0) ?? full($0) } + closed
            + [locked, mountedLog, filledQuota ?? alarm].compactMap(\.self)
    }

    /// The space for a new database; a log on a file system of its own only has to fit there.
    var room: NodeFacts.Room? {
        let free: [ByteCount] = machine.volumes.map { $0.hasFreeInodes ? $0.available : ByteCount(0) }
        guard let first = free.first, let least = free.min() else { return nil }
        return NodeFacts.Room(free: least < Self.room ? least : first, overhead: Self.room)
    }

    private var unmounted: [NodeCause] {
        machine.lacks.compactMap { lack in
            guard case .mount(let point) = lack else { return nil }
            let message: String = "the disk at \(point) is not mounted, and may have the data of etcd"
            guard node.runs else {
                return node.cause(
                    .nodeDiskUnusable, .critical, message,
                    remedy:
                        "Run `mount \(shell: point)`, then \(node.recover()). If that disk is gone, remove it from /etc/fstab.",
                    .obstacle)
            }
            return node.cause(
                .nodeDiskUnusable, .critical,
                "\(message); etcd runs with other data below that mount point\(node.facts.ownSighting?.revision.map { ", at revision \($0)" } ?? "")",
                remedy: """
                    If etcd serves the right data, do not mount the disk over it; remove the disk from /etc/fstab. \
                    Otherwise save what etcd serves with "lodestone snapshot save", run `mount \(shell: point)`, and \(node.restart).
                    """, .obstacle)
        }
    }

    private func unusable(_ volume: MachineFacts.Volume) -> NodeCause? {
        guard volume.isReadOnly else { return nil }
        return node.hindrance(
            .nodeDiskUnusable, "the file system of \(volume.directory) is read-only",
            steps: """
                Run `dmesg --level=err,warn`. If it shows errors of the disk, repair or replace the disk. Otherwise run \
                `mount -o remount,rw \(shell: volume.mountPoint)`.
                """)
    }

    /// etcd creates its log beside --wal-dir and renames it, and a repair renames the former one; a mount forbids both.
    private var mountedLog: NodeCause? {
        guard node.wishes.replaces || !node.serves && !node.facts.disk.isWhole,
            let log = machine.volumes.first(where: { $0.directory != machine.dataDirectory }),
            log.directory.split(separator: "/") == log.mountPoint.split(separator: "/")
        else { return nil }
        return node.cause(
            .nodeDiskUnusable, .critical,
            "the directory of the write-ahead log, \(log.mountPoint), is a mount point, so no new log can replace it",
            remedy: """
                Stop etcd, and move any files of the log into \(log.mountPoint)/wal. Set --wal-dir in \(node.settings) \
                to that directory, and run \(node.recover(node.wishes.replaces ? ["--replace"] : [])).
                """, .obstacle)
    }

    private func full(_ volume: MachineFacts.Volume) -> NodeCause? {
        let isExhausted: Bool = volume.available < .mebibytes(1) || !volume.hasFreeInodes
        guard isExhausted || volume.available < Self.room else { return nil }
        let state: String =
            volume.hasFreeInodes
            ? "\(volume.available.rounded) of free space, and etcd needs \(Self.room.rounded)" : "no free inode"
        let message: String = "the file system of \(volume.directory) has \(state)"
        let measure: String = volume.hasFreeInodes ? "--human-readable" : "--inodes"
        let steps: Remedy = """
            Free space in \(volume.mountPoint), or enlarge it; `du --one-file-system --max-depth=2 \(shell: measure) \
            \(shell: volume.mountPoint)` shows what uses it. Delete nothing in \(machine.dataDirectory)/member.
            """
        guard !node.serves, isExhausted || !node.runs && node.exitReason == .diskFull else {
            return node.cause(.nodeDiskFull, isExhausted ? .critical : .warning, message, remedy: steps, .advice)
        }
        return node.hindrance(.nodeDiskFull, message, steps: steps)
    }

    /// An access control list can allow what the mode forbids, so an etcd that has ended otherwise is believed.
    private var closed: [NodeCause] {
        guard !node.runs, let user = machine.closedPaths.first?.user,
            [nil, .permissionDenied, .terminated, .unexplained, .panicked, .invalidFlag].contains(node.exitReason)
        else { return [] }
        let commands: [ShellCommand] = machine.closedPaths.map { closed in
            switch closed.role {
            case .data: "chown -R \(shell: user): \(shell: closed.path)"
            case .file: "chown \(shell: user) \(shell: closed.path)"
            case .passage: "chmod o+x \(shell: closed.path)"
            }
        }
        return [
            node.hindrance(
                .filesNotAccessible, "the user \(user) may not use \(machine.closedPaths.map(\.path).listed)",
                steps: "Run \(Remedy(inOrder: commands)).")
        ]
    }

    private var locked: NodeCause? {
        machine.lockHolder.map { holder in
            node.cause(
                .filesNotAccessible, .critical,
                "\(holder.program) (process \(holder.process)) has locked the database, and etcd waits for it",
                remedy: "Wait until that program has ended, or run `kill \(shell: holder.process)` if it hangs.",
                .obstacle)
        }
    }

    /// The health inspection has the steps, which concern all members.
    private var alarm: NodeCause? {
        node.facts.ownSighting?.alarms.first.map { name in
            node.cause(
                name == "NOSPACE" ? .alarmNoSpace : .alarmCorrupt, .critical,
                "\(node.name) answers reads, but the alarm \(name) stops all writes",
                remedy: "Follow the remedy of this alarm in the health inspection of `lodestone check`.", .advice)
        }
    }

    private var filledQuota: NodeCause? {
        guard let use = machine.databaseUse, use.liveSize.bytes > use.quota.bytes / 10 * 8 else { return nil }
        // The files of the members differ a little, but their quotas should not.
        var raised: ByteCount = ByteCount(use.quota.bytes * 2)
        while raised <= use.fileSize { raised = ByteCount(raised.bytes * 2) }
        let largest: String = use.largestPrefix.isEmpty ? "keys without a common prefix" : use.largestPrefix
        let isCurable: Bool = node.isRepairable && node.serves && node.mayRestart
        let raise: Remedy =
            node.isRepairable
            ? "Run \(node.recover()) here and then on each other node, while all members serve; it raises the quota to \(raised.rounded)."
            : "Restart one member after the other with --quota-backend-bytes=\(shell: raised.bytes), and then end the alarm NOSPACE."
        let isFull: Bool = node.facts.ownSighting?.alarms.contains("NOSPACE") == true
        return node.cause(
            .quotaFilledByKeys, isFull ? .critical : .warning,
            "live keys fill about \(use.liveSize.rounded) of the quota of \(use.quota.rounded), so a compaction does not "
                + "help; \(largest) has \(use.largestShare) % of them",
            remedy: "\(raise) Afterwards delete the keys that you do not need, and stop the client that writes them.",
            isCurable ? .cure(.raiseQuota(raised)) : .advice)
    }
}
