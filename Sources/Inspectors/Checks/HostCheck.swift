import Model

extension FindingCode {
    /// The disk of a machine with members is nearly full.
    static let hostDiskFull: FindingCode = "HostDiskFull"
    /// A machine with members has little free memory.
    static let hostMemoryShort: FindingCode = "HostMemoryShort"
    /// The disk of a machine with members stores a small write slowly.
    static let hostDiskSlow: FindingCode = "HostDiskSlow"
    /// The clock of a machine with members differs from the controller's.
    static let hostClockDiffers: FindingCode = "HostClockDiffers"
    /// The members' data on a machine is on a network file system.
    static let hostFileSystemRemote: FindingCode = "HostFileSystemRemote"
    /// The members' data on a machine is in memory.
    static let hostDataInMemory: FindingCode = "HostDataInMemory"
    /// A machine gives transparent huge pages to members that are large or have a memory limit.
    static let hostHugePages: FindingCode = "HostHugePages"
    /// The disk of a machine with members works at its limit.
    static let hostDiskSaturated: FindingCode = "HostDiskSaturated"
    /// The file system with the members' data has a mount option that endangers data or slows writes.
    static let hostMountOptions: FindingCode = "HostMountOptions"
}

/// Finds machines that run out of disk space or memory, store writes slowly, have a wrong clock, or keep the members'
/// data on a file system that does not suit etcd.
struct HostCheck: Check {
    let name = "host"
    let summary =
        "little free disk space or memory, slow or saturated disks, wrong clocks, transparent huge pages, and unsuitable "
        + "file systems or mount options on the machines of Local clusters"
    let limits = [
        CheckLimit("diskMebibytes", 1024, 1...1_000_000_000, "a warning if less disk space is free"),
        CheckLimit("memoryMebibytes", 128, 1...1_000_000_000, "a warning if less memory is available"),
        CheckLimit("fsyncMilliseconds", 1000, 1...60_000, "a warning if the disk takes longer for a small write"),
        CheckLimit(
            "clockMilliseconds", 5000, 1000...86_400_000, "a warning if the clock differs more from the controller's"),
        CheckLimit(
            "hugePagesMebibytes", 512, 0...1_000_000_000,
            "a finding if a member with a larger heap, or with a memory limit, gets transparent huge pages"),
    ]
    let series = LatencyCheck.fsync.series + [SkewCheck.memory]

    static let memoryFileSystems: Set<String> = ["ramfs", "tmpfs"]
    /// The counters only show which disks the check `latency` judges.
    let comparesCounters = false

    /// A machine reports every 10 seconds, and its record is written once a minute.
    private static let longestSilence = Duration.seconds(300)

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        guard let cluster = evidence.cluster, cluster.spec.provider == .local else {
            return .notApplicable("only the machines of Local clusters are known")
        }
        let names = Set(cluster.status.members.map { Self.machine(of: $0) })
        let now = evidence.observation.takenAt
        // A machine that does not answer keeps its last figures, which say nothing about its present state.
        let hosts = (evidence.hosts ?? []).filter { host in
            let isRecent = host.status.observedTime.map { now - $0 <= Self.longestSilence } ?? true
            return isRecent && names.contains(host.metadata.name)
        }
        let findings = HostFindings(hosts: hosts, cluster: cluster, evidence: evidence, limits: limits).all
        let known = hosts.filter { $0.status.disk != nil && $0.status.memory != nil }.map(\.metadata.name)
        let silent = names.subtracting(known).sorted()
        guard silent.isEmpty else {
            return .unknown("no figures of the disk and the memory of \(silent.listed) in the last 5 minutes", findings)
        }
        guard let least = hosts.compactMap(\.status.disk?.available).min() else {
            return .unknown("the machines of the members are not known yet", findings)
        }
        return CheckOpinion("\(least.rounded) of disk space left\(Self.settings(of: hosts))", findings)
    }

    static func machine(of member: MemberStatus) -> String { member.host.isEmpty ? "local" : member.host }

    /// The file systems, and the machines that use transparent huge pages for all memory.
    ///
    /// That mode is the default of many distributions and does not harm a small etcd, so it alone is no finding.
    private static func settings(of hosts: [EtcdHost]) -> String {
        let fileSystems = Set(hosts.compactMap(\.status.fileSystem)).sorted()
        let place = fileSystems.isEmpty ? "" : " on \(fileSystems.listed)"
        let eager = hosts.filter { $0.status.transparentHugePages == "always" }.map(\.metadata.name)
        return eager.isEmpty ? place : "\(place); transparent huge pages on \(eager.listed): always"
    }
}

/// The findings about the machines of one cluster.
private struct HostFindings {
    /// The machines that reported recently.
    let hosts: [EtcdHost]
    let cluster: EtcdCluster
    let evidence: CheckupEvidence
    let limits: CheckLimits

    /// With fewer writes of a member, the check `latency` does not judge its disk.
    private static let fewestWrites = 10.0
    /// File systems whose files are on other machines.
    ///
    /// `gfs2` and `ocfs2` are not among them: they write to a disk themselves and have reliable locks. Neither is `9p`,
    /// with which virtual machines usually use a directory of their own host.
    private static let networkFileSystems: Set<String> = [
        "afs", "beegfs", "ceph", "cifs", "fuse.ceph-fuse", "fuse.glusterfs", "fuse.sshfs", "lustre", "nfs", "nfs4",
        "smb3",
    ]

    var all: [Finding] {
        shortages + slowDisks + wrongClocks + unsuitableFileSystems + hugePages + saturatedDisks + mountOptions
    }

    /// One finding that names all machines with the same problem; none if no machine has it.
    private func finding(
        _ code: FindingCode, _ severity: Severity = .warning, on affected: [EtcdHost], _ problem: (EtcdHost) -> String,
        effect: String, remedy: (String) -> Remedy
    ) -> [Finding] {
        guard !affected.isEmpty else { return [] }
        let names = affected.map(\.metadata.name)
        let members = cluster.status.members.filter { names.contains(HostCheck.machine(of: $0)) }.map(\.name)
        return [
            Finding(
                code, severity, members: members, "\(affected.map(problem).listed); \(effect)",
                remedy: remedy(names.listed))
        ]
    }

    private var shortages: [Finding] {
        func isShort(_ capacity: HostCapacity?, _ limit: String, _ code: FindingCode) -> Bool {
            let edge = evidence.edge(limits[limit], of: code, isLowerWorse: true)
            return capacity.map { Double($0.available.bytes) < edge * 1_048_576 } ?? false
        }
        let full = finding(
            .hostDiskFull, on: hosts.filter { isShort($0.status.disk, "diskMebibytes", .hostDiskFull) },
            { "the disk of \($0.metadata.name) has \($0.status.disk?.available.rounded ?? "?") left" },
            effect: "etcd ends when its disk is full", remedy: { "Free disk space on \($0)." })
        let short = finding(
            .hostMemoryShort, on: hosts.filter { isShort($0.status.memory, "memoryMebibytes", .hostMemoryShort) },
            { "\($0.metadata.name) has \($0.status.memory?.available.rounded ?? "?") of memory left" },
            effect: "the system may end etcd",
            remedy: { "Stop other programs on \($0), or add memory." })
        return full + short
    }

    private var slowDisks: [Finding] {
        // Members that write measure their disk all the time; `latency` judges that, and one cause gives one message.
        let writing = evidence.readings.filter { reading in
            LatencyCheck.fsync.window(of: reading)?.samples ?? 0 >= Self.fewestWrites
        }.map(\.name)
        let measured = cluster.status.members.filter { writing.contains($0.name) }.map { HostCheck.machine(of: $0) }
        let slowest = evidence.edge(limits["fsyncMilliseconds"], of: .hostDiskSlow) / 1000
        let slow = hosts.filter { host in
            !measured.contains(host.metadata.name) && host.status.fsyncDuration?.seconds ?? 0 > slowest
        }
        return finding(
            .hostDiskSlow, on: slow,
            { "the disk of \($0.metadata.name) takes \($0.status.fsyncDuration?.figure ?? "?") for a small write" },
            effect: "slow writes delay clients and cause elections",
            remedy: { "Check which programs use the disk of \($0), and whether the disk is defective." })
    }

    private var wrongClocks: [Finding] {
        let largest = evidence.edge(limits["clockMilliseconds"], of: .hostClockDiffers)
        let wrong = hosts.filter { Double(($0.status.clockOffset ?? 0).magnitude) > largest }
        return finding(
            .hostClockDiffers, on: wrong,
            { host in
                let offset = host.status.clockOffset ?? 0
                return "the clock of \(host.metadata.name) is \(offset.magnitude / 1000)s "
                    + "\(offset > 0 ? "ahead of" : "behind") the controller's"
            },
            effect: "valid certificates may be refused as expired or not yet valid",
            remedy: { "Synchronize the clocks of \($0) and of the controller's machine, for example with chrony." })
    }

    private var unsuitableFileSystems: [Finding] {
        func isOn(_ types: Set<String>, _ host: EtcdHost) -> Bool {
            host.status.fileSystem.map { types.contains($0) } ?? false
        }
        let remote = finding(
            .hostFileSystemRemote, on: hosts.filter { isOn(Self.networkFileSystems, $0) },
            { "\($0.metadata.name) has the members' data on a network file system (\($0.status.fileSystem ?? "?"))" },
            effect: "slow writes cause elections, and a lock that remains after a crash can keep etcd from starting",
            remedy: { "Move the members' data on \($0) to a local disk." })
        // Tests and trials do this on purpose.
        let inMemory = finding(
            .hostDataInMemory, .info, on: hosts.filter { isOn(HostCheck.memoryFileSystems, $0) },
            { "\($0.metadata.name) has the members' data in memory (\($0.status.fileSystem ?? "?"))" },
            effect: "a restart of the machine deletes it",
            remedy: { "Move the members' data on \($0) to a disk." })
        return remote + inMemory
    }

    // The following findings are for information. They name causes; `latency` warns if the members suffer.

    /// The source is "A Guide to the Go Garbage Collector", section "Linux transparent huge pages".
    private var hugePages: [Finding] {
        let least = evidence.edge(limits["hugePagesMebibytes"], of: .hostHugePages) * 1_048_576
        let large = evidence.readings.filter { $0[SkewCheck.memory] ?? -1 >= least }.map(\.name)
        let machines = cluster.status.members.filter {
            large.contains($0.name) || $0.settings?.resources?.memory != nil
        }
        .map { HostCheck.machine(of: $0) }
        return finding(
            .hostHugePages, .info,
            on: hosts.filter { $0.status.transparentHugePages == "always" && machines.contains($0.metadata.name) },
            { "\($0.metadata.name) uses transparent huge pages for all memory" },
            effect: "etcd can then need much more memory, and pauses while the kernel collects such pages",
            remedy: {
                """
                On \($0), write madvise to /sys/kernel/mm/transparent_hugepage/enabled. To keep this after a reboot, \
                add transparent_hugepage=madvise to the command line of the kernel.
                """
            })
    }

    private var saturatedDisks: [Finding] {
        finding(
            .hostDiskSaturated, .info, on: hosts.filter { $0.status.diskLoad?.ceiling != nil },
            { "the disk of \($0.metadata.name) stays at \($0.status.diskLoad?.ceiling ?? "?") while requests wait" },
            effect: "this is probably its limit, and writes of etcd wait behind those of others",
            remedy: {
                """
                Move other writers off the disk of \($0), or get a faster disk; the limits of cloud disks grow with \
                their size. Or put the write-ahead log on another disk with spec.storage.walPath.
                """
            })
    }

    /// Mount options with their effects; the sources are mount(8), ext4(5) and the kernel's overlayfs.rst.
    private static let harmfulOptions: [String: String] = [
        "nobarrier": losesWrites, "barrier=0": losesWrites, "volatile": ignoresSync, "fsync=volatile": ignoresSync,
        "sync": "every write waits for the disk", "data=journal": "all data is written twice",
    ]
    private static let losesWrites: String =
        "a power failure loses confirmed writes unless the disk's cache has a battery"
    private static let ignoresSync: String = "a power failure loses confirmed writes"

    private var mountOptions: [Finding] {
        func harmful(_ host: EtcdHost) -> [String] {
            host.status.mountOptions.filter { Self.harmfulOptions[$0] != nil }
        }
        let options = Set(hosts.flatMap(harmful)).sorted()
        return finding(
            .hostMountOptions, .info, on: hosts.filter { !harmful($0).isEmpty },
            { "\($0.metadata.name) has the members' data on a file system with \(harmful($0).listed)" },
            effect: options.map { "with \($0), \(Self.harmfulOptions[$0] ?? "")" }.joined(separator: "; "),
            remedy: {
                "Remove \(options.listed) from the mount options on \($0), usually in /etc/fstab, and mount again."
            })
    }
}

extension HostDiskLoad {
    /// The rate at which the disk has stayed in all periods while it was busy and requests waited; nil if there is none.
    ///
    /// A disk that serves many requests at once is always busy long before its limit, so that alone shows nothing.
    fileprivate var ceiling: String? {
        guard periods.count >= Self.keptPeriods,
            periods.allSatisfy({ $0.busyPercent >= 90 && $0.waitMilliseconds >= 10 })
        else { return nil }
        func level(_ rates: [Int64]) -> Int64? {
            rates.max().flatMap { most in most > 0 && rates.allSatisfy { $0 >= most - most / 10 } ? most : nil }
        }
        let rates = [
            level(periods.map(\.bytesPerSecond)).map { ByteCount($0).rounded },
            level(periods.map(\.operationsPerSecond)).map { "\($0) operations" },
        ].compactMap(\.self)
        return rates.isEmpty ? nil : "\(rates.listed) a second"
    }
}
