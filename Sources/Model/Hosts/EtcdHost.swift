/// A machine that runs members of Local clusters.
public struct EtcdHost: SpecifiedResource {
    public static let summary =
        "A machine that runs members of Local clusters. The controller's own machine is \"local\"; every other one runs "
        + "`lodestone host` and joins by an invitation."
    public static let kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "EtcdHost", plural: "etcdhosts", shortNames: ["eh"],
        categories: ["etcd"], isNamespaced: false, hasStatus: true, reportsReady: true)

    @usableFromInline var parts: RecordParts<EtcdHostSpec, EtcdHostStatus> = RecordParts()

    /// Standard object metadata; clusters select machines by its labels.
    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdHostSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdHostStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdHost>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "How the machine is reached and used."),
        Field("status", \.status, "The observed state of the machine, written by the controller."),
    ]

    public static let columns: [Column<EtcdHost>] = [
        Column("Ready", "Whether the machine answers, and has no members left if it is drained.") { record in
            let ready = record.status.conditions[.ready]?.status ?? .unknown
            let use = record.spec.drained ? " (drained)" : record.spec.unschedulable ? " (cordoned)" : ""
            return .string(ready.rawValue + use)
        },
        Column("Zone", "The zone of the machine.") { record in .string(record.spec.zone) },
        Column("Members", "The number of members on the machine.", type: .integer) { record in
            .integer(record.status.members)
        },
        Column("Free Disk", "The free space for members' data.") { record in
            record.status.disk.map { .string($0.available.rounded) } ?? .null
        },
        Column("Free Memory", "The memory that is available to new processes.") { record in
            record.status.memory.map { .string($0.available.rounded) } ?? .null
        },
        Column("Seen", "The time since the last answer.", since: { record in record.status.observedTime }),
        .age,
        Column("Address", "The address at which the members listen.", wide: true) { record in
            .string(record.status.address)
        },
        Column("Node", "The node of Kubernetes, if the machine is a Pod.", wide: true) { record in
            record.status.pod.map { .string($0.node) } ?? .null
        },
        Column("File System", "The type of the file system with the members' data.", wide: true) { record in
            record.status.fileSystem.map { .string($0) } ?? .null
        },
        Column("Etcd", "The installed etcd versions.", wide: true) { record in
            .string(record.status.etcdVersions.joined(separator: ","))
        },
        Column("Message", "The message of the condition Ready.", wide: true) { record in
            .string(record.status.conditions[.ready]?.message ?? "")
        },
    ]

    /// Checks the URL.
    public func validate() -> [FieldProblem] {
        guard !spec.url.isEmpty, !(spec.url.hasPrefix("https://") && EtcdClusterSpec.isURL(spec.url)) else { return [] }
        return [
            FieldProblem("spec.url", .invalid, "\"\(spec.url)\" is not a URL; write it like \"https://10.0.0.5:2378\"")
        ]
    }
}

/// How a machine is reached and used.
public struct EtcdHostSpec: Structure {
    /// The URL of `lodestone host` there; empty for the controller's own machine.
    public var url = ""
    public var zone = ""
    /// Whether the machine gets no new members.
    public var unschedulable = false
    public var drained = false
    /// The pool and the record for which the machine is a Pod; nil for a machine that has joined.
    public var pod: HostPod?

    public init() {}

    public static let fields: [Field<EtcdHostSpec>] = [
        Field("url", \.url, "The URL of `lodestone host` there; not given for the controller's own machine."),
        Field("zone", \.zone, "The zone, such as a rack or site; the members of a cluster are spread over zones."),
        Field(
            "unschedulable", \.unschedulable, "Whether the machine gets no new members (`lodestone host cordon`).",
            .decision),
        Field("drained", \.drained, "Whether its members move to other machines (`lodestone host drain`).", .decision),
        Field("pod", \.pod, "The pool and the record for which the machine is a Pod. Set by the controller."),
    ]
}

/// The observed state of a machine.
public struct EtcdHostStatus: Structure {
    public var address = ""
    public var sourceAddresses: [String] = []
    public var version = ""
    public var etcdVersions: [String] = []
    public var architecture: String = ""
    /// The versions of the added releases for that architecture.
    public var fetchableVersions: [String] = []
    /// The SHA-256 of each release that the machine has fetched, by version.
    public var fetchedReleases: [String: String] = [:]
    public var members: Int64 = 0
    /// Whether the machine is silent, and may have members that no record lists.
    public var membersUnknown: Bool = false
    public var disk: HostCapacity?
    public var fileSystem: String?
    /// The mount options of that file system, without those that contain paths.
    public var mountOptions: [String] = []
    /// How much the disk of that file system works.
    public var diskLoad: HostDiskLoad?
    public var memory: HostCapacity?
    /// The file system in memory, `/dev/shm`; nil if it has no limit.
    public var sharedMemory: HostCapacity?
    public var cpu: CPUCount?
    /// `Enforced`, or why the machine does not enforce `spec.resources`.
    public var limits: String?
    public var reserved: ClusterResources?
    public var transparentHugePages: String?
    public var fsyncDuration: Duration?
    /// How far the machine's clock is ahead of the controller's, in milliseconds.
    public var clockOffset: Int64?
    public var certificateExpires: Timestamp?
    /// The state of the Pod, if the machine is one.
    public var pod: HostPodStatus?
    public var observedTime: Timestamp?
    public var observedGeneration: Int64?
    public var conditions: [Condition] = []

    public init() {}

    /// The etcd versions that the machine has or can fetch.
    public var usableVersions: [String] { etcdVersions + fetchableVersions.filter { !etcdVersions.contains($0) } }

    public static let fields: [Field<EtcdHostStatus>] = [
        Field("address", \.address, "The address at which the members listen."),
        Field("sourceAddresses", \.sourceAddresses, "The addresses from which the machine's connections can come."),
        Field("version", \.version, "The version of `lodestone` on the machine."),
        Field("etcdVersions", \.etcdVersions, "The installed etcd versions."),
        Field("architecture", \.architecture, "The architecture of its processors, such as amd64."),
        Field("fetchableVersions", \.fetchableVersions, "The etcd versions that it can fetch from the controller."),
        Field("fetchedReleases", \.fetchedReleases, "The SHA-256 of each release that it has fetched, by version."),
        Field("members", \.members, "The number of members on the machine."),
        Field(
            "membersUnknown", \.membersUnknown,
            "Whether the machine is silent, and may have members that no record lists. New clusters that could run "
                + "there wait until it answers or is drained."),
        Field("disk", \.disk, "The file system with the members' data."),
        Field("fileSystem", \.fileSystem, "The type of the file system with the members' data, such as ext4."),
        Field("mountOptions", \.mountOptions, "The mount options of the file system with the members' data."),
        Field("diskLoad", \.diskLoad, "How much the disk with the members' data works, for all programs."),
        Field("memory", \.memory, "The memory of the machine."),
        Field("sharedMemory", \.sharedMemory, "The file system /dev/shm, which holds members with medium Memory."),
        Field("cpu", \.cpu, "The processor cores of the machine."),
        Field("limits", \.limits, "Enforced, or why the machine does not enforce spec.resources of clusters."),
        Field("reserved", \.reserved, "The sum of spec.resources of the members on the machine."),
        Field(
            "transparentHugePages", \.transparentHugePages,
            "The mode of transparent huge pages: always, madvise or never."),
        Field("fsyncDuration", \.fsyncDuration, "How long the disk takes to store a small write."),
        Field(
            "clockOffset", \.clockOffset, "How far the machine's clock is ahead of the controller's, in milliseconds."),
        Field("certificateExpires", \.certificateExpires, "When the certificate of the machine expires."),
        Field("pod", \.pod, "The state of the Pod, if the machine is one."),
        Field("observedTime", \.observedTime, "When the machine last answered."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last applied."),
        Field("conditions", \.conditions, "The conditions of the machine.", .keyed(by: "type")),
    ]
}

/// The size of a machine's disk or memory.
public struct HostCapacity: Structure {
    public var total = ByteCount(0)
    public var available = ByteCount(0)

    public init() {}

    public init(total: ByteCount, available: ByteCount) {
        self.total = total
        self.available = available
    }

    public static let fields: [Field<HostCapacity>] = [
        Field("total", \.total, "The whole size."),
        Field("available", \.available, "The free part."),
    ]
}

/// On which machines the members of a Local cluster run.
public struct ClusterPlacement: Structure {
    /// The labels that a machine must have.
    public var hostSelector: [String: String] = [:]
    /// The pool in which the members run as Pods; empty for machines.
    public var pool: String = ""
    public var replaceAfter = Duration.seconds(300)

    public init() {}

    public static let fields: [Field<ClusterPlacement>] = [
        Field("hostSelector", \.hostSelector, "The labels that a machine must have to get members of the cluster."),
        Field(
            "pool", \.pool,
            "The EtcdHostPool in which each member gets a Pod, instead of a machine. After a change, the members move "
                + "one after the other; for that, Pods and machines must reach each other's names and addresses."),
        Field(
            "replaceAfter", \.replaceAfter,
            "How long a machine may be away before its members are replaced on other machines.",
            .between(.seconds(10), .seconds(7 * 86400))),
    ]
}

extension EtcdHostStatus {
    /// The reason with which Ready is False while members still have to leave a machine that answers.
    package static let drainingReason: String = "Draining"
    /// The reason with which AgentSupported is False, and with which a restore waits for the upgrade of an agent.
    package static let outdatedReason: String = "AgentTooOld"

    /// Whether the machine answered the last call.
    package var answers: Bool {
        conditions[.ready].map { $0.status == .true || $0.reason == Self.drainingReason } ?? false
    }
}
