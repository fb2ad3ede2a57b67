import Model

/// Writes the remedies for members that another system runs: on machines, or in Pods.
struct NodeRemedies {
    /// The record; nil if the cluster is checked without one.
    private let cluster: EtcdCluster?
    let pods: ImportedPods?

    /// Nil for a Local cluster.
    init?(of cluster: EtcdCluster?) {
        guard cluster?.spec.provider != .local else { return nil }
        (self.cluster, pods) = (cluster, cluster.flatMap { ImportedPods(of: $0) })
    }

    /// Whether the import has found a member on a machine, so that `recover` finds it too.
    var areKnown: Bool { cluster?.nodes.contains { !$0.member.isEmpty } ?? false }

    private var recovery: ShellCommand { cluster?.nodeRecovery ?? "lodestone recover" }

    private func recover(_ options: [String] = [], on place: String) -> Remedy {
        let command: ShellCommand = "\(recovery) \(options)"
        return "run \(command) as root on \(place)"
    }

    private static func machines(_ names: [String]) -> String {
        names.count == 1 ? "the machine of \(names[0])" : "the machines of \(names.listed), one after the other"
    }

    /// Leads to the diagnosis, which only the machine of a member can make.
    static func diagnose(_ names: [String]) -> Remedy {
        "Run `lodestone check` as root on \(machines(names)); it names the cause."
    }

    /// The options with which a machine without any file reads the backups.
    private var erased: Remedy {
        guard let cluster, let policy = cluster.spec.backup, policy.nodeFiles != nil else { return Remedy() }
        let storage: BackupStorageSpec = cluster.restoreMap?.storage ?? policy.storage
        var options: [String] = ["--from", storage.location]
        if let s3 = storage.s3 {
            options = [
                "--from", "s3://\(s3.bucket)" + (s3.prefix.isEmpty ? "" : "/\(s3.prefix)"), "--s3-endpoint",
                s3.endpoint,
            ]
            if s3.region != S3StorageSpec().region { options += ["--s3-region", s3.region] }
            if !s3.pathStyle { options.append("--s3-host-style") }
        }
        return " On an erased machine, add \(ShellCommand(arguments: options).line) --key-file keys.yaml."
    }

    /// For members that do not start while a majority serves.
    func repair(_ names: [String], if sign: String = "its data is lost or damaged") -> Remedy {
        " If \(sign), \(recover(on: Self.machines(names))).\(erased)"
    }

    /// For a cluster without a majority.
    func regainQuorum(survivors: [String], silent: [String]) -> Remedy {
        if pods != nil, let metadata = cluster?.metadata {
            return
                " If most volumes are lost, \(metadata.command("recover \(metadata.name)")) prints the steps of a restore."
        }
        guard let survivor = survivors.first, !silent.isEmpty else {
            return
                " If the members do not return, \(recover(on: "one of their machines")), then on the others.\(erased)"
        }
        return
            " If \(silent.listed) cannot return, \(recover(["--gone", silent.joined(separator: ",")], on: Self.machines([survivor]))). "
            + "Then \(recover(on: "each other machine")).\(erased)"
    }

    /// For members that serve, but with wrong data.
    func replace(_ names: [String]) -> Remedy { recover(["--replace"], on: Self.machines(names)) }

    /// Follows the steps by hand; it is only text, because all commands of a remedy can be run in their order.
    var shortcut: Remedy {
        "For a static Pod or a service of systemd, \"\(recovery.line) --replace\" on the member's machine does all these steps."
    }

    /// For the only member, whose data is damaged.
    func restore(_ names: [String]) -> Remedy {
        guard pods != nil, let metadata = cluster?.metadata else {
            return "To do so, \(recover(on: Self.machines(names)))."
        }
        return "\(metadata.command("recover \(metadata.name)")) prints the steps."
    }

    /// For members or endpoints that belong to another cluster.
    func bringBack(_ places: [String]) -> Remedy {
        guard pods == nil else { return "Stop \(places.listed), and replace each one with an empty member." }
        return "To bring a member back, \(recover(on: Self.machines(places))). Its present data is kept."
    }

    /// For the nodes of a former cluster beside a recovered one; only a person can say which writes count.
    func unite(_ places: [String]) -> Remedy {
        guard pods == nil else { return "Keep clients away from the former members. \(bringBack(places))" }
        return "Let clients use only one of the clusters. Then \(recover(on: Self.machines(places))). "
            + "If both clusters have writes of their own, the command shows both histories, and you choose."
    }

    /// For a recovered cluster that the record does not follow yet; nil for Pods.
    func followRecovered(_ places: [String]) -> Remedy? {
        guard pods == nil else { return nil }
        return
            "To let the record follow it, \(recover(on: Self.machines(Array(places.prefix(1))))), with the controller's kubeconfig."
    }

    /// Begins the remedy for another cluster at all endpoints, which a recovery without the controller has made.
    var followRecovery: Remedy? {
        guard areKnown, pods == nil else { return nil }
        return "If you have recovered it, \(recover(on: "a node with the controller's kubeconfig")). "
            + "Otherwise the endpoints may be wrong. "
    }

    /// For the controller's copy of a client certificate; nil unless an import has made that copy.
    var renewCertificate: Remedy? {
        guard let cluster, cluster.spec.tls?.secretRef?.name == cluster.metadata.importSecretName else { return nil }
        guard !cluster.nodes.isEmpty else {
            return "After a renewal of the client certificate, run your lodestone import again."
        }
        return "After a renewal of the client certificate, run `lodestone node sync` as root on a node, or "
            + "\(cluster.metadata.command("import \(cluster.metadata.name)")) if none is linked."
    }
}
