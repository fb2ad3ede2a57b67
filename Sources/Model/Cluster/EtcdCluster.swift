/// One etcd cluster: its desired and its observed state.
public struct EtcdCluster: SpecifiedResource {
    public static let summary =
        "One etcd cluster. With provider Local, Lodestone runs its members as processes on the controller's machine; "
        + "with provider Imported, it inspects and backs up a cluster that runs elsewhere."
    public static let kind = Kind("EtcdCluster", plural: "etcdclusters", shortNames: ["ec"], reportsReady: true)
    /// The annotation that accepts another etcd cluster as the one of this record; its value is the cluster ID in
    /// hexadecimal.
    public static let acceptedClusterID = "lodestone.dev/accept-cluster-id"

    @usableFromInline var parts: RecordParts<EtcdClusterSpec, EtcdClusterStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdClusterSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdClusterStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdCluster>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The desired state of the cluster.", required: true),
        Field("status", \.status, "The observed state of the cluster, written by the controller."),
    ]

    public static let columns: [Column<EtcdCluster>] = [
        Column("Phase", "The phase of the cluster.") { record in
            let phase = record.status.shownPhase
            let progress = phase == .restoring ? record.status.restore.map { " \($0.progress)%" } : nil
            return .string(phase.rawValue + (progress ?? "") + (record.spec.paused ? " (paused)" : ""))
        },
        Column("Ready", "The number of serving and of all voting members.") { record in
            .string("\(record.status.readyMembers)/\(record.status.members.count(where: \.isVoter))")
        },
        Column("Leader", "The leader.") { record in .string(record.status.leader) },
        Column("Version", "The etcd version.") { record in .string(record.status.version) },
        Column("Revision", "The newest revision observed.", type: .integer) { record in
            record.status.revision.map { .integer($0) } ?? .null
        },
        Column("Consistency", "The last verdict of the consistency inspection.") { record in
            .string(record.status.inspections.first { $0.type == .consistency }?.verdict.rawValue ?? "")
        },
        Column(
            "Last Backup", "The time since the newest good backup was completed.",
            since: { record in record.status.backup?.lastSuccessTime }),
        .age,
        Column("Provider", "Whether Lodestone runs the members (Local) or not (Imported).", wide: true) { record in
            .string(record.spec.provider.rawValue)
        },
        Column("Cluster ID", "The cluster ID that etcd assigned.", wide: true) { record in
            .string(record.status.clusterID)
        },
        Column("DB Size", "The size of the largest database file of a member.", wide: true) { record in
            record.status.members.compactMap(\.dbSize).max().map { .string($0.rounded) } ?? .null
        },
        Column("DB In Use", "The largest part of a member's database file that is in use.", wide: true) { record in
            record.status.members.compactMap(\.dbSizeInUse).max().map { .string($0.rounded) } ?? .null
        },
        Column("Endpoints", "The client URLs of the members.", wide: true) { record in
            let own = record.status.members.map(\.endpoint).filter { !$0.isEmpty }
            return .string((own.isEmpty ? record.spec.endpoints : own).joined(separator: ","))
        },
        Column("Message", "The message of the condition Ready.", wide: true) { record in
            .string(record.status.conditions[.ready]?.message ?? "")
        },
    ]

    /// Whether requests to delete the record are rejected: `spec.deletionProtection`, or by default if the cluster is
    /// Local and has formed.
    ///
    /// The default protects data from `kubectl apply --force` and `kubectl replace --force`, which delete and recreate
    /// a record that they cannot update.
    public var isProtectedFromDeletion: Bool {
        spec.deletionProtection ?? (spec.provider == .local && !status.clusterID.isEmpty)
    }

    /// Sets `spec.size` of a Local cluster to 3 if it is missing.
    public mutating func applyDefaults() {
        if spec.provider == .local, spec.size == nil { spec.size = 3 }
    }

    /// Checks the rules that involve several fields.
    public func validate() -> [FieldProblem] {
        spec.validate(at: "spec")
    }
}

/// How the members of a cluster are run.
public enum Provider: String, Choice {
    /// Lodestone runs them as processes on its machines.
    case local = "Local"
    /// They run elsewhere; Lodestone only inspects them and makes backups.
    case imported = "Imported"
}

/// What happens to the data when its record is deleted.
public enum DeletionPolicy: String, Choice {
    /// The data is kept: data directories are quarantined, and backups stay in their storage.
    case retain = "Retain"
    case delete = "Delete"
}

/// The desired state of a cluster.
public struct EtcdClusterSpec: Structure {
    public var provider = Provider.local
    /// The etcd version to run; Local only.
    public var version: String?
    /// The etcd version that a lower `version` may leave; Local only.
    public var downgradeFrom: String?
    /// The number of voting members: 1, 3, 5 or 7; Local only.
    public var size: Int?
    /// Client URLs through which the members are found; Imported only.
    public var endpoints: [String] = []
    /// Addresses to use instead of advertised client URLs, as behind address translation; Imported only.
    public var endpointMap: [EndpointMapping] = []
    /// URLs at which the members serve `/metrics`, if their client ports do not; Imported only.
    public var metricsURLs: [String] = []
    @Declinable public var tls: ClusterTLS?
    @Declinable public var auth: ClusterAuth?
    /// How much data the members keep, and where; Local only.
    public var storage = ClusterStorage()
    /// The processor time and the memory of each member; Local only.
    public var resources: ClusterResources?
    /// Settings of etcd that have the same name for every version; Local only.
    public var tuning: ClusterTuning?
    /// On which machines the members run; Local only.
    public var placement: ClusterPlacement?
    /// The members that stay learners; Local only.
    public var learners: ClusterLearners?
    /// Additional etcd flags by name, without the leading dashes; Local only.
    public var args: [String: String] = [:]
    @Declinable public var backup: BackupPolicy?
    /// The backup that a new cluster is restored from; Local only, cannot be added later.
    @Indirect public var restore: ClusterRestore?
    /// What a new cluster does with stored backups of its name; nil waits beside those of another controller.
    public var bootstrap: BootstrapPolicy?
    public var inspections = InspectionSwitches()
    public var acceptedFindings: [FindingAcceptance] = []
    /// The longest time for which one call of Lodestone may hold up a member; `HoldRule.standardLimit` if not given.
    public var holdLimit: Duration?
    /// Whether damaged members are replaced without a request; Local only.
    public var repair = RepairPolicy.automatic
    /// Whether a newer etcd version is first started on a copy of each voting member; Local only.
    public var rehearseUpgrades: Bool?
    public var maintenance: ClusterMaintenance?
    /// Whether the controller advises on the size of the members, or sizes them within bounds.
    public var autopilot: ClusterAutopilot?
    /// Whether the members are stopped, with a verified backup, until this is false again; Local only.
    public var hibernated = false
    /// Whether the controller makes no changes to the cluster; its status is still updated.
    public var paused = false
    /// What happens to the members' data when the record is deleted; Local only.
    public var deletionPolicy = DeletionPolicy.retain
    /// Whether requests to delete the record are rejected; by default, only for a Local cluster with data.
    public var deletionProtection: Bool?

    public init() {}

    private static let sizes: [Int] = [1, 3, 5, 7]

    public static let fields: [Field<EtcdClusterSpec>] = [
        Field(
            "provider", \.provider,
            "Local: Lodestone runs the members on its machines. Imported: they run elsewhere.", .immutable),
        Field("version", \.version, "The etcd version to run, such as \"3.4.23\". Local only."),
        Field(
            "downgradeFrom", \.downgradeFrom,
            "The etcd version that the cluster leaves for a lower spec.version. Local only. Without it, a lower version "
                + "is rejected. Each value permits only the first write that sets it, so it can stay in the manifest. "
                + "To leave the same version again, add a number, such as \"3.5.30@2\"."),
        Field(
            "size", \.size,
            "The number of voting members: 1, 3, 5 or 7. Local only; 3 if not given. A new member joins as a "
                + "learner, and gets a vote when it lacks less than 1,000 revisions. A smaller size first removes "
                + "members that are down, then those with wrong data, then those with the highest numbers.",
            .choices(sizes)),
        Field("endpoints", \.endpoints, "Client URLs through which the members are found. Imported only.", .atMost(64)),
        Field(
            "endpointMap", \.endpointMap,
            "Addresses to use instead of advertised client URLs, as behind address translation.", .atMost(64),
            .keyed(by: "advertised")),
        Field(
            "metricsURLs", \.metricsURLs,
            "URLs at which the members serve /metrics (--listen-metrics-urls), if their client ports do not, as with "
                + "k3s and RKE2. One for each member, in any order. Imported only.", .atMost(64)),
        Field(
            "tls", \._tls,
            "How connections to the members are encrypted. A new Local cluster gets automatic certificates. Members "
                + "that other machines reach have TLS also with enabled: false.",
            .protects(safe: ["automatic": true], ifLocal: true)),
        Field(
            "auth", \._auth, "The etcd user for requests, and the users and roles of a Local cluster.", .protects()),
        Field("storage", \.storage, "How much data the members keep, and where. Local only."),
        Field(
            "resources", \.resources,
            "The processor time and the memory of each member. Local only. Machines reserve these amounts, and enforce "
                + "them where systemd delegates cgroups to the service (condition ResourcesEnforced). After a change, "
                + "the members restart one after the other. After a kill for memory, a higher limit applies at once."),
        Field(
            "tuning", \.tuning,
            "Settings of etcd that have the same name for every version. Local only. After a change, the members "
                + "restart one after the other."),
        Field("placement", \.placement, "On which machines the members run. Local only."),
        Field(
            "learners", \.learners,
            "Members that copy all data, with users and leases, but never vote and serve no clients: a copy in "
                + "another city, from which `lodestone recover` creates the cluster again. Local only."),
        Field(
            "args", \.args,
            "Additional etcd flags by name, without the leading dashes. Local only. Flags that the etcd version "
                + "does not know are rejected. After a change, the first member gets its former flags back if it does "
                + "not serve within 90 s, or 15 minutes while it reads a large database. The members of a new cluster "
                + "have no former flags: they wait for a correction, and keep their data.",
            .atMost(64)),
        Field(
            "bootstrap", \.bootstrap,
            "What a new cluster does if the storage or a copy in spec.backup has backups of its namespace and name. "
                + "RestoreOrEmpty: it gets their latest state, with the key of spec.backup.encryption, and starts "
                + "empty if there are none; it waits while the former cluster answers or writes. Empty: it starts "
                + "empty. If not given, it waits beside backups that this controller never knew. Local only. It has "
                + "no effect with spec.restore, or once the cluster has members.", .protects()),
        Field(
            "restore", indirect: \._restore,
            "The backup that a new cluster is restored from. Local only; cannot be added later.", .protects()),
        Field(
            "backup", \._backup,
            "When backups are made, where they are stored and how many are kept. A new Local cluster gets hourly "
                + "backups in the controller's own directory, the change log and a daily trial restore.",
            .protects(safe: [:], ifLocal: true)),
        Field("inspections", \.inspections, "The inspections of the cluster, with their intervals and thresholds."),
        Field(
            "acceptedFindings", \.acceptedFindings,
            "Findings that stay in the report, but do not count for the state, notifiers and alerts. Each counts again "
                + "after its end, or if it gets worse than status.acceptedFindings. Repairs and guards ignore this.",
            .atMost(32), .keyed(by: "code")),
        Field(
            "holdLimit", \.holdLimit,
            "The longest time for which one call of Lodestone may hold up the clients of a member; 100ms if not "
                + "given. Lodestone estimates the worst case before a hash, a count, a far range or a watch from the "
                + "past, and reads a snapshot if that is longer. A hash counts as 15 s for each GiB.",
            .between(.milliseconds(1), .seconds(3600))),
        Field(
            "repair", \.repair,
            "Automatic: damaged members are replaced, and their data is quarantined. Manual: they are only "
                + "reported. Local only. With Manual, the controller still frees space, runs operations and reduces "
                + "the size; new members, versions and settings wait for the repair."),
        Field(
            "rehearseUpgrades", \.rehearseUpgrades,
            "Whether a newer etcd version is first started on a copy of each voting member's directory, without a "
                + "network. No member gets the version unless all copies serve the same data as before. Local only."),
        Field(
            "maintenance", \.maintenance,
            "When and how the databases of the members are compacted and defragmented. The work stops until the "
                + "next window if a member is slow, lags or does not serve, or if the leader changes."),
        Field(
            "autopilot", \.autopilot,
            "Whether the controller advises on quota, memory and CPU, or changes them within bounds. Its values are in "
                + "status.autopilot.settings; the spec stays as you wrote it. An edit of a value in the spec wins. "
                + "Without this field, the members get the values of the spec again."),
        Field(
            "hibernated", \.hibernated,
            "Whether the members are stopped, after a verified backup, until this is false again. Local only. "
                + "Without spec.backup, or if the backup fails, the members keep running (finding NotHibernated). No "
                + "inspection, backup or trial restore runs meanwhile. The members keep their addresses and data."),
        Field(
            "paused", \.paused,
            "Whether the controller makes no changes to the cluster; its status is still updated. Nothing is "
                + "started, stopped, backed up or deleted, and a crashed member stays down."),
        Field(
            "deletionPolicy", \.deletionPolicy,
            "What happens to the members' data when the record is deleted: Retain (quarantine) or Delete."),
        Field(
            "deletionProtection", \.deletionProtection,
            "Whether requests to delete the record are rejected. By default, only for a Local cluster with data.",
            .protects(lowering: false)),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        func problem(_ field: String, _ reason: FieldProblem.Reason, _ message: String) {
            problems.append(FieldProblem(path.appending(field), reason, message))
        }
        func refuse(_ given: Bool, _ field: String) {
            if given { problem(field, .forbidden, "does not apply to provider \(provider.rawValue); remove it") }
        }
        switch provider {
        case .local:
            if let version {
                if EtcdVersion(version) == nil {
                    problem("version", .invalid, LikelyValue.problem(ofVersion: version))
                }
            } else if endpoints.isEmpty {
                problem("version", .required, "must be given: the etcd version to run, such as \"3.4.23\"")
            }
            if let downgradeFrom, DowngradeConsent(downgradeFrom) == nil {
                problem("downgradeFrom", .invalid, LikelyValue.problem(ofVersion: downgradeFrom))
            }
            if let size, !Self.sizes.contains(size) {
                problem("size", .unsupported, "\(size) is not supported; use 1, 3, 5 or 7")
            }
            if !endpoints.isEmpty {
                problem(
                    "endpoints", .forbidden,
                    "does not apply to provider Local; for an existing cluster set \"provider: Imported\", or remove it"
                )
            }
            refuse(!endpointMap.isEmpty, "endpointMap")
            refuse(!metricsURLs.isEmpty, "metricsURLs")
            refuse(tls?.serverName != nil, "tls.serverName")
            refuse(tls?.insecureSkipVerify ?? false, "tls.insecureSkipVerify")
            if let tls, tls.automatic == (tls.secretRef != nil) {
                problem("tls", .required, "must have either automatic: true or a secretRef, or enabled: false")
            }
        case .imported:
            if endpoints.isEmpty {
                problem(
                    "endpoints", .required, "must be given: at least one client URL, such as \"http://10.0.0.5:2379\"")
            }
            refuse(version != nil, "version")
            refuse(downgradeFrom != nil, "downgradeFrom")
            refuse(restore != nil, "restore")
            refuse(bootstrap != nil, "bootstrap")
            refuse(size != nil, "size")
            refuse(!args.isEmpty, "args")
            refuse(storage != ClusterStorage(), "storage")
            refuse(resources != nil, "resources")
            refuse(tuning != nil, "tuning")
            refuse(tls?.automatic ?? false, "tls.automatic")
            refuse(auth?.enabled ?? false, "auth.enabled")
            refuse(!(auth?.users ?? []).isEmpty, "auth.users")
            refuse(!(auth?.roles ?? []).isEmpty, "auth.roles")
            refuse(repair != .automatic, "repair")
            refuse(rehearseUpgrades == true, "rehearseUpgrades")
            refuse(placement != nil, "placement")
            refuse(hibernated, "hibernated")
        }
        for (index, endpoint) in endpoints.enumerated() where !Self.isURL(endpoint) {
            problems.append(
                FieldProblem(
                    path.appending("endpoints").appending(index), .invalid,
                    "\"\(endpoint)\" is not a client URL; write it like \"https://10.0.0.5:2379\""))
        }
        for (index, url) in metricsURLs.enumerated() where !Self.isURL(url) {
            problems.append(
                FieldProblem(
                    path.appending("metricsURLs").appending(index), .invalid,
                    "\"\(url)\" is not a metrics URL; write it without a path, like \"http://10.0.0.5:2381\""))
        }
        for (index, mapping) in endpointMap.enumerated() {
            for (field, url) in [("advertised", mapping.advertised), ("reachable", mapping.reachable)]
            where !url.isEmpty && !Self.isURL(url) {
                problems.append(
                    FieldProblem(
                        path.appending("endpointMap").appending(index).appending(field), .invalid,
                        "\"\(url)\" is not a client URL; write it like \"https://10.0.0.5:2379\""))
            }
        }
        if Set(endpoints).count < endpoints.count {
            problem("endpoints", .duplicate, "contains an endpoint twice; remove one")
        }
        problems += storage.validate(at: path.appending("storage"), backup: backup)
        problems += resources?.validate(at: path.appending("resources")) ?? []
        problems += ClusterTuning.problems(of: self, at: path)
        problems += learners?.validate(in: self, at: path.appending("learners")) ?? []
        problems += poolProblems(at: path)
        problems += FindingAcceptance.problems(of: acceptedFindings, at: path.appending("acceptedFindings"))
        problems += auth?.validate(at: path.appending("auth")) ?? []
        problems += backup?.validate(at: path.appending("backup")) ?? []
        problems += restore?.validate(at: path.appending("restore")) ?? []
        problems += autopilot?.validate(in: self, at: path.appending("autopilot")) ?? []
        problems += maintenance?.validate(at: path.appending("maintenance")) ?? []
        return problems
    }

    static func isURL(_ text: String) -> Bool {
        ServerURL(text).map { $0.isHTTP && $0.port != nil && !text.hasSuffix("/") } ?? false
    }
}

/// An advertised client URL and the URL to use instead, as behind address translation.
public struct EndpointMapping: Structure {
    public var advertised = ""
    public var reachable = ""

    public init() {}

    public static let fields: [Field<EndpointMapping>] = [
        Field(
            "advertised", \.advertised, "The client URL that the member advertises in the member list.", required: true,
            .nonEmpty),
        Field("reachable", \.reachable, "The URL to connect to instead.", required: true, .nonEmpty),
    ]
}

extension EtcdCluster {
    /// Takes over labels and settings of the cluster whose data this cluster receives, except for the dropped fields.
    public mutating func succeed(_ source: SourceSettings, without dropped: [String]) {
        metadata.labels.merge(source.labels) { own, _ in own }
        Inheritance.fill(&spec, from: source.spec, without: dropped)
    }

    /// Takes over labels and settings from a record, whose Secrets exist only in its own namespace.
    public mutating func succeed(_ source: EtcdCluster, without dropped: [String] = []) {
        let settings = SourceSettings(of: source)
        succeed(source.metadata.namespace == metadata.namespace ? settings : settings.limited(to: []), without: dropped)
    }
}

extension EtcdCluster {
    /// The label of a Secret that an import and the nodes may change; its value is the name of the cluster.
    package static let importLabel: String = "lodestone.dev/imported-for"
    // These two are annotations, because the sync of a node changes them together with the spec, in one write.
    private static let formerIDsKey: String = "lodestone.dev/former-cluster-ids"
    private static let formerSizeKey: String = "lodestone.dev/former-size"

    package var nodes: [ClusterNode] {
        get {
            guard let text = metadata.annotations[ClusterNode.key] else { return [] }
            var decoding: Decoding = .ignoringUnknownFields
            return ((try? Value(json: text))?.array ?? []).compactMap { ClusterNode.decode($0, &decoding) }
        }
        set {
            metadata.annotations[ClusterNode.key] =
                newValue.isEmpty ? nil : newValue.sorted { $0.name < $1.name }.encoded.json
        }
    }

    /// The entry of a node; a new one if the record has none.
    package subscript(node name: String) -> ClusterNode {
        get {
            var node: ClusterNode = nodes.first { $0.name == name } ?? ClusterNode()
            node.name = name
            return node
        }
        set { nodes = nodes.filter { $0.name != name } + [newValue] }
    }

    /// The ID of the cluster that the record is for, also before that cluster has answered; empty if it is unknown.
    package var wantedClusterID: String { metadata.annotations[Self.acceptedClusterID] ?? status.clusterID }

    /// The IDs of the clusters that the record has left, oldest first; only a person can accept one of them again.
    package var formerClusterIDs: [String] {
        get { everLeftClusterIDs.filter { $0 != wantedClusterID } }
        set { metadata.annotations[Self.formerIDsKey] = newValue.isEmpty ? nil : newValue.joined(separator: ",") }
    }

    /// The same with a cluster that a person has just accepted again.
    package var everLeftClusterIDs: [String] {
        (metadata.annotations[Self.formerIDsKey] ?? "").split(separator: ",").map(String.init)
    }

    /// The most members that a cluster had when the record left it; releases before 1.2.0 did not note that.
    package var formerSize: Int? {
        get { metadata.annotations[Self.formerSizeKey].flatMap { Int($0) } }
        set { metadata.annotations[Self.formerSizeKey] = newValue.map { String($0) } }
    }

    /// Whether a recovered cluster with so many members lacks nodes; with as many as before, the owner has replaced them.
    package func awaitsNodes(beside members: Int) -> Bool {
        !formerClusterIDs.isEmpty && members < formerSize ?? spec.endpoints.count
    }

    /// The command that repairs the member of the machine on which it runs.
    package var nodeRecovery: ShellCommand { metadata.command("recover \(metadata.name) --here") }
}
