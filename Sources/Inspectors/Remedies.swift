import Model

/// Writes remedies: commands with the real names of a cluster and its members.
///
/// Clusters with a record need only commands of Lodestone; without a record, remedies name commands of etcd.
struct Remedies {
    struct Member {
        var name: String
        var endpoint: String
        var id: MemberID?
        var peerURLs: [String] = []
    }

    /// The cluster's record; nil if the cluster is checked without a record.
    let cluster: EtcdCluster?
    let members: [Member]
    /// The user of a check without a record.
    var login: CommandLogin?

    private var isLocal: Bool { cluster?.spec.provider == .local }

    /// Nil for a Local cluster.
    var nodes: NodeRemedies? { NodeRemedies(of: cluster) }

    /// `lodestone VERB ec NAME`; nil without a record.
    private func onCluster(_ verb: ShellCommand) -> ShellCommand? {
        cluster.map { $0.metadata.command("\(verb) ec \($0.metadata.name)") }
    }

    /// `lodestone VERB NAME MEMBERS`; nil without a record.
    private func onMembers(_ verb: ShellCommand, _ names: [String] = []) -> ShellCommand? {
        cluster.map { $0.metadata.command("\(verb) \($0.metadata.name) \(names)") }
    }

    /// Commands that request operations, in order; admission accepts none while the cluster is paused.
    private func operations(_ commands: [ShellCommand]) -> Remedy {
        let resume: ShellCommand? = cluster.flatMap {
            $0.spec.paused ? $0.metadata.patchCommand(["spec": ["paused": false]]) : nil
        }
        return Remedy(inOrder: [resume].compactMap(\.self) + commands)
    }

    /// The command that changes fields in the spec of a Local cluster; nil for other clusters.
    func patch(_ spec: Value) -> ShellCommand? { isLocal ? cluster?.metadata.patchCommand(["spec": spec]) : nil }

    /// Where the log of members is read.
    func readLog(of names: [String]) -> Remedy {
        let logs = names.compactMap { onMembers("logs", [$0]) }
        if isLocal, !logs.isEmpty { return "Run \(Remedy(inOrder: logs)) for the cause." }
        if let pods = nodes?.pods {
            return "Run \(Remedy(inOrder: names.map { pods.kubectl("logs \(pods.pod(of: $0))") })) for the cause."
        }
        return "Read the log of etcd on \(names.listed) for the cause."
    }

    /// Commands of etcdctl with the members' client URLs, and what else has to be set for them.
    private func etcdctl(_ commands: ShellCommand..., at urls: [String]? = nil) -> Remedy {
        etcdctl(each: commands, at: urls)
    }

    private func etcdctl(each commands: [ShellCommand], at urls: [String]? = nil) -> Remedy {
        // A member that has never started has no client URL.
        let urls = urls ?? members.map(\.endpoint).filter { !$0.isEmpty }
        var secrets: [String] = []
        if urls.contains(where: { $0.hasPrefix("https://") }) {
            secrets += ["ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"]
        }
        if cluster?.spec.auth != nil { secrets.append("ETCDCTL_USER") }
        let list = urls.joined(separator: ",")
        let steps = Remedy(inOrder: commands.map { etcdctlLine(list, $0) })
        return secrets.isEmpty ? steps : "\(steps) (needs \(secrets.listed))"
    }

    /// With a user, etcdctl asks for the password.
    private func etcdctlLine(_ endpoints: String, _ command: ShellCommand) -> ShellCommand {
        let user: [String] = login.map { ["--user=\($0.user)"] } ?? []
        return "etcdctl --endpoints=\(endpoints) \(user) \(command)" as ShellCommand
    }

    /// Saves a snapshot of a member, with the options that the command also needs.
    private func save(_ file: String, of url: String) -> Remedy {
        var options: [String] = []
        if url.hasPrefix("https://") { options += ["--cacert", "--cert", "--key"] }
        if cluster?.spec.auth != nil { options.append("--user") }
        let command: ShellCommand = "lodestone snapshot save --endpoints \(url) \(login?.arguments ?? []) \(file)"
        return options.isEmpty ? "\(command)" : "\(command) (needs \(options.listed))"
    }

    // MARK: The way to the members

    /// For endpoints that lead to no member, or to members of another cluster.
    var correctEndpoints: Remedy {
        if isLocal, let describe = onCluster("describe") { return "Run \(describe) to see the state of each member." }
        guard let edit = onCluster("edit") else {
            return "Check that every endpoint is the client URL of a member of this cluster."
        }
        return "Run \(edit) and correct spec.endpoints."
    }

    /// For a record that no member has ever answered, where a typing error is likelier than an outage; else nil.
    var firstContact: Remedy? {
        guard let cluster, cluster.spec.provider == .imported, cluster.status.clusterID.isEmpty,
            members.allSatisfy({ $0.id == nil }), let edit = onCluster("edit")
        else { return nil }
        return "No member has ever answered, so check the host and the port of each endpoint. "
            + "By default, etcd serves clients on port 2379. "
            + "Check the scheme: https if the members use TLS, and http if they do not. "
            + "To correct spec.endpoints or spec.tls, run \(edit). "
            + "If both are right, check that etcd runs, and that no firewall blocks the controller's machine."
    }

    /// Why members that belonged together may now belong to different clusters.
    static let emptyStart = "A member that starts with an empty directory may form its own cluster."

    /// For rejected users, passwords and certificates.
    var correctAccess: Remedy {
        // A handshake with a port without TLS fails like one with a wrong certificate.
        guard firstContact != nil, members.contains(where: { $0.endpoint.hasPrefix("https://") }),
            let edit = onCluster("edit")
        else { return correctCredentials }
        return "No member has ever answered, so check the port and the scheme of each endpoint: members without TLS "
            + "need http. To correct spec.endpoints, run \(edit). If they are right, check the credentials. "
            + correctCredentials
    }

    private var correctCredentials: Remedy {
        let spec = cluster?.spec
        if let login {
            return "Check the password of the user \(login.user), and that it has the role root. With TLS, the members "
                + "must also accept the certificate in --cert."
        }
        guard cluster != nil else {
            return "Name a user with the role root: add --user root --password-file FILE. A user without a password "
                + "needs --cert and --key with its name as the common name. The members must accept that certificate."
        }
        guard let cluster, let secret = spec?.auth?.secretRef.name ?? spec?.tls?.secretRef?.name else {
            return "Use certificates that the members accept and an etcd user with the role root."
        }
        let start: Remedy = nodes?.renewCertificate.map { "\($0) Otherwise run" } ?? "Run"
        return
            "\(start) \(cluster.metadata.command("edit secret \(secret)")) and correct the user, password or certificates. "
            + "The user needs the role root."
    }

    /// For members that serve their open connections, and no new ones.
    func admitClients(at names: [String], isOfCertificates: Bool) -> Remedy {
        guard isOfCertificates else {
            return "Check the firewall and the limit of open files of \(names.listed). \(readLog(of: names))"
        }
        let secret: Remedy? = cluster.flatMap { cluster in
            cluster.spec.tls?.secretRef.map { "\(cluster.metadata.command("edit secret \($0.name)"))" }
        }
        guard !isLocal else { return secret.map { "Run \($0) and correct the certificates." } ?? readLog(of: names) }
        let files: Remedy =
            "Correct the certificate files of \(names.listed); etcd uses them from the next connection on."
        if let renewal = nodes?.renewCertificate { return "\(renewal) If the finding stays: \(files)" }
        return secret.map { "\(files) If the change is intended, or the client certificate has expired, run \($0)." }
            ?? files
    }

    /// For members that do not run, or cannot be reached.
    func start(_ names: [String], hasQuorum: Bool = true) -> Remedy {
        if let firstContact { return firstContact }
        if let removal = removeStrays(among: names) {
            let own = names.filter { !isStray($0) }
            return own.isEmpty ? removal : "\(start(own)) \(removal)"
        }
        if isLocal, let describe = onCluster("describe") {
            return "The controller restarts members that end. Run \(describe) to see the state and the last error of "
                + "\(names.listed)."
        }
        let added = members.filter { names.contains($0.name) && $0.endpoint.isEmpty }.map(\.name)
        let stopped = names.filter { !added.contains($0) }
        guard !stopped.isEmpty else { return startAdded(added, hasQuorum: hasQuorum) }
        let further: Remedy = added.isEmpty ? Remedy() : " \(startAdded(added, hasQuorum: hasQuorum))"
        if let pods = nodes?.pods {
            return "Run \(pods.kubectl("describe pod \(stopped.map(pods.pod))")) to see why etcd does not run."
                + further
        }
        let place: String = cluster == nil ? "this machine" : "the controller's machine"
        return
            "\(NodeRemedies.diagnose(stopped)) If etcd serves there, check the network and the firewall from \(place)."
            + further
    }

    /// For members that do not run while the others have a quorum.
    func startOrRepair(_ names: [String]) -> Remedy {
        let stopped: [String] = members.filter { names.contains($0.name) && !$0.endpoint.isEmpty }.map(\.name)
        guard let nodes, !stopped.isEmpty, firstContact == nil else { return start(names) }
        guard nodes.pods != nil else { return start(names) + nodes.repair(stopped) }
        return "\(start(names)) If its data is lost, follow \"Replace a member by hand\" in import.md."
    }

    /// For a member that only the database has remembered; nil for any other one.
    ///
    /// etcd adds no member with the peer URL of another, so such an entry is from before a restore with etcd 3.4.
    func removeLeftover(_ member: MemberHealth) -> Remedy? {
        guard let id = member.id, !member.peerURLs.isEmpty,
            let present = members.first(where: { $0.id != id && $0.peerURLs == member.peerURLs })
        else { return nil }
        let removal: Remedy = etcdctl("member remove \(id)", at: [present.endpoint])
        return "Member \(id) has the peer URL of another member, so it is left from a restore. Remove it: \(removal)."
    }

    /// For members that advertise the same URL as another one.
    func reachEach(_ names: [String]) -> Remedy {
        let endpoints = cluster == nil ? "--endpoints" : "spec.endpoints"
        let urls: [String] = members.filter { names.contains($0.name) }.map(\.endpoint)
        if urls.compactMap(MemberStatus.host(of:)).contains(where: HostName.isLoopback) {
            return "\(names.listed) advertises only a loopback address, as in k0s, so it may well serve. Run "
                + "`lodestone check` on its machine. To observe it from here, add a URL or a tunnel that leads only to "
                + "it to \(endpoints)."
        }
        return
            "Add a URL at which only \(names.listed) answers to \(endpoints), or start it with its own "
            + "--advertise-client-urls."
    }

    /// For members that accept connections but do not answer.
    func wake(_ names: [String]) -> Remedy {
        if let firstContact { return firstContact }
        if isLocal, let restart = onMembers("restart", names) {
            return "While a quorum serves, the controller restarts \(names.listed) after a minute. To do it now, run "
                + "\(operations([restart])). Without a quorum, follow the cluster's condition Progressing."
        }
        let check: Remedy =
            "Check the log, the disk and the CPU load of \(names.listed), and that the process is not suspended."
        return nodes != nil && nodes?.pods == nil ? "\(NodeRemedies.diagnose(names)) \(check)" : check
    }

    /// The same while the others have a quorum; an erased member that they reject opens its port, and then waits for ever.
    func wakeOrRepair(_ names: [String]) -> Remedy {
        guard let nodes, nodes.pods == nil else { return wake(names) }
        return wake(names) + nodes.repair(names, if: "etcd cannot join the others")
    }

    /// For member lists that differ.
    var compareMemberLists: Remedy {
        if isLocal, let describe = onCluster("describe") { return "Run \(describe) to see the members." }
        let urls = members.map(\.endpoint).filter { !$0.isEmpty }
        return "Compare the lists: \(Remedy(inOrder: urls.map { etcdctlLine($0, "member list") }))."
    }

    /// Shows the members with their peer URLs.
    var listMembers: Remedy { (isLocal ? onCluster("describe") : nil).map { "\($0)" } ?? etcdctl("member list") }

    /// For members that could not be compared, which proves no difference.
    var restoreComparison: Remedy {
        let health: Remedy? = onCluster("describe").map {
            " If this persists, run \($0) and fix what the health inspection reports."
        }
        return "No difference in the data is known. The next inspection compares again." + (health ?? "")
    }

    // MARK: Space, speed and alarms

    /// By default, etcdctl gives up on a member after 5 s and asks the next one, while the first one is still busy.
    private static let patience = "--command-timeout=10m"

    /// For a slow member.
    func checkDisk(of names: [String]) -> Remedy {
        "Check the disk latency and the CPU load of \(names.listed): 99 % of the writes in "
            + "etcd_disk_wal_fsync_duration_seconds must take less than \(DiskLimits.syncMilliseconds) ms."
    }

    /// For a database that is at its quota, or close to it.
    func freeSpace(compactingTo revision: Int64, clearingAlarms: Bool) -> Remedy {
        guard let cluster, let compact = onMembers("compact", ["--all"]), let defragment = onMembers("defrag"),
            let disarm = onMembers("alarm disarm"), let edit = onCluster("edit")
        else {
            let compaction: ShellCommand = "compaction \(revision) --physical \(Self.patience)"
            let defragmentation: ShellCommand = "defrag \(Self.patience)"
            let commands =
                clearingAlarms
                ? etcdctl(compaction, defragmentation, "alarm disarm") : etcdctl(compaction, defragmentation)
            return
                "Remove old revisions: \(commands). If that does not free enough space, live keys fill the database: "
                + "add --only keyspace to see them, and delete unneeded ones or raise --quota-backend-bytes."
        }
        guard !cluster.status.isFollowing else {
            return "A standby is compacted together with its source. Compact the source, or run \(edit) and raise "
                + "spec.storage.quota."
        }
        if let cure = FullDatabase.remedy(for: cluster) { return cure }
        let steps = [compact, defragment] + (clearingAlarms ? [disarm] : [])
        let more: Remedy =
            cluster.spec.provider == .local
            ? "run \(edit) and raise spec.storage.quota"
            : "live keys fill the database: delete unneeded ones and repeat, or raise --quota-backend-bytes"
        return
            "Remove all old revisions: run \(operations(steps)). Clients that are behind then read all keys again. "
            + "If that does not free enough space, \(more)."
    }

    /// For database files with much free space.
    var defragment: Remedy {
        onMembers("defrag").map { "Run \(operations([$0])): it defragments one member after the other." }
            ?? "Defragment one member after the other: \(etcdctl("defrag \(Self.patience)"))."
    }

    /// For members that should run another version; `additions` are the commands that install it, if it is missing.
    func upgrade(to version: EtcdVersion, after additions: [ShellCommand] = []) -> Remedy {
        let isMirrored: Bool = cluster?.metadata.isFromCustomResource == true
        let change: ShellCommand? =
            isMirrored ? patch(["version": .string("\(version)")]) : onMembers("upgrade", ["--to", "\(version)"])
        if isLocal, let upgrade = change {
            guard !additions.isEmpty else { return "Run \(upgrade) to upgrade one member after the other." }
            return "Add etcd \(version) as an administrator: \(Remedy(inOrder: additions)). Then run \(upgrade) to "
                + "upgrade one member after the other."
        }
        return "Upgrade one member after the other to etcd \(version)."
    }

    /// For members that were added and have never started, by their names or IDs; only a founder has a name by then.
    func startAdded(_ names: [String], hasQuorum: Bool) -> Remedy {
        if let removal = removeStrays(among: names) { return removal }
        if isLocal, let describe = onCluster("describe") { return "Run \(describe) to see why it does not start." }
        guard hasQuorum else {
            return
                "Start member \(names.listed) with --initial-cluster-state=existing. Without a quorum, it cannot be removed."
        }
        let ids: [String] = names.map { name in members.first { $0.name == name }?.id?.text ?? name }
        return
            "Start member \(names.listed) with --initial-cluster-state=existing, or remove it: "
            + "\(etcdctl(each: ids.map { "member remove \($0)" }))."
    }

    /// Whether a Local cluster has a member of this name or ID that the controller has not added.
    private func isStray(_ name: String) -> Bool {
        let members = cluster?.status.members ?? []
        let planned = members.filter { !$0.peerURL.isEmpty }
        guard isLocal, !planned.isEmpty, !planned.contains(where: { $0.name == name || $0.id == name }) else {
            return false
        }
        // The ID of a member that joins is stored a moment after etcd lists it.
        return members.contains { $0.name == name } || !planned.contains { $0.id.isEmpty }
    }

    /// For members of a Local cluster that were added by hand; nil if there is none among the names.
    func removeStrays(among names: [String]) -> Remedy? {
        let strays = names.filter(isStray)
        guard !strays.isEmpty else { return nil }
        let commands = strays.compactMap { onMembers("remove-member", [$0]) }
        return
            "The controller does not run \(strays.listed). To keep only its own members, run \(operations(commands))."
    }

    /// For flags of members.
    func changeFlags(of names: [String]) -> Remedy {
        if isLocal, let edit = onCluster("edit") { return "Run \(edit) and correct spec.args." }
        return "Restart \(names.listed), one after the other, with corrected flags."
    }

    /// Ends a freeze that no known migration has made.
    var endFreeze: Remedy {
        onMembers("alarm disarm").map { operations([$0]) }
            ?? "\(etcdctl("alarm disarm")), which clears all alarms of the cluster"
    }

    // MARK: Wrong data

    /// Ends the alarm CORRUPT after a repair; etcd never ends it by itself.
    var endCorruptionAlarm: Remedy {
        guard let compare = onMembers("inspect", ["consistency"]), let disarm = onMembers("alarm disarm") else {
            return "When all members hold the same data again, run \(etcdctl("alarm disarm"))."
        }
        let commands: Remedy = operations([compare, disarm])
        return isLocal && cluster?.spec.repair == .automatic
            ? "The controller replaces a member that differs from the majority, and then ends the alarm. If the alarm stays, run \(commands)."
            : "When all members hold the same data again, run \(commands)."
    }

    /// For members that differ while the others are not known to agree.
    static let awaitMajority: Remedy =
        "Do not remove, add or stop a member. Start all members, so that a comparison can show a majority that agrees."

    /// For members that hold other data than the majority, or whose database is damaged.
    ///
    /// `trusted` are the members that are known to agree; without them, all others count.
    func replace(_ names: [String], from trusted: [String]? = nil) -> Remedy {
        let others: [Member] = members.filter { trusted?.contains($0.name) ?? !names.contains($0.name) }
        guard isLocal || members.count > 1 else {
            return
                "No other member has the data. Stop \(names.listed), keep its data directory, and restore it from a backup. "
                + (nodes?.restore(names) ?? Remedy())
        }
        guard let cluster else {
            let healthy = others.first?.endpoint ?? "URL"
            return
                "Save the data of another member: \(save("backup.db", of: healthy)). \(rejoin(names, through: others))"
        }
        let name = cluster.metadata.name
        let backup = cluster.metadata.command("backup \(name)")
        guard isLocal else { return "Run \(backup) to back up a healthy member. \(rejoin(names, through: others))" }
        guard members.count > 1 else {
            let restore = cluster.metadata.command("restore \(name)-restored --source-cluster \(name) --latest")
            return "Run \(restore). Connect the clients to the new cluster \(name)-restored."
        }
        let replaced = "replaces \(names.listed) with a new member and quarantines the old data"
        guard cluster.spec.repair == .manual else { return "The controller \(replaced)." }
        let edit = cluster.metadata.command("edit ec \(name)")
        return "Run \(edit) and set spec.repair to Automatic: the controller then \(replaced)."
    }

    /// Replaces members that Lodestone does not run.
    private func rejoin(_ names: [String], through healthy: [Member]) -> Remedy {
        guard let nodes, nodes.pods == nil else { return "Then \(rejoinByHand(names, through: healthy))" }
        guard !nodes.areKnown else { return "Then \(nodes.replace(names)). The former data is kept." }
        return "Then \(rejoinByHand(names, through: healthy)) \(nodes.shortcut)"
    }

    /// The steps of "Replace a failed machine" in etcd's manual.
    private func rejoinByHand(_ names: [String], through healthy: [Member]) -> Remedy {
        // A member with wrong data may not serve, and one that is removed cannot answer.
        let urls = healthy.map(\.endpoint).filter { !$0.isEmpty }
        guard let member = members.first(where: { names.contains($0.name) }), let id = member.id, !urls.isEmpty,
            !member.peerURLs.isEmpty
        else { return "replace \(names.listed) with an empty member and keep the old data directory." }
        let (name, peers) = (member.name, member.peerURLs.joined(separator: ","))
        let removal = etcdctl("member remove \(id)", at: urls)
        let addition = etcdctl("member add \(name) --peer-urls=\(peers)", at: urls)
        let pods: ImportedPods? = nodes?.pods
        var steps: Remedy = "replace \(name). 1. "
        steps +=
            pods == nil
            ? "Stop etcd on \(name), and rename its data directory. "
            : "Keep its data: set the reclaim policy of its PersistentVolume to Retain. "
        steps += "2. Run \(removal). "
        if names.count > 1, let leader = healthy.first?.id {
            let running: [String] = members.filter { $0.name != name && names.contains($0.name) }.map(\.endpoint) + urls
            steps +=
                "A new member gets the data of the leader, so run \(etcdctl("move-leader \(leader)", at: running)). "
        }
        steps += "3. Run \(addition); while etcd answers \"unhealthy cluster\", retry. "
        if let pods {
            steps +=
                "4. Make sure that the Pod starts with --initial-cluster-state=existing. Delete its PersistentVolumeClaim "
                + "with --wait=false, then run \(pods.kubectl("delete pod \(pods.pod(of: name))"))."
        } else {
            steps +=
                "4. Start etcd on \(name) with --initial-cluster-state=existing and the --initial-cluster that step 3 prints."
        }
        let others = names.filter { $0 != name }
        return others.isEmpty ? steps : "\(steps) When \(name) serves, replace \(others.listed) in the same way."
    }

    /// For members that differ while no majority shows which of them is right; `examples` hold different data.
    func compareData(of examples: [String]) -> Remedy {
        let urls = examples.compactMap { name in members.first { $0.name == name }?.endpoint }
        let warning: Remedy = "Do not remove a member or its data. Start the members that do not run."
        guard urls.count > 1 else { return warning }
        return "\(warning) \(listDifferences(at: urls))"
    }

    /// For endpoints that are separate clusters, as after restores without `--name` and `--initial-cluster`.
    func joinSeparate(_ urls: [String]) -> Remedy {
        var join: Remedy =
            "rename the data directories of the other members, and add them to that cluster as new members"
        if let nodes, nodes.areKnown { join = nodes.replace(["each other member"]) }
        return "Do not remove any data: each cluster can have writes of its own. Connect all clients to one of them. "
            + "\(listDifferences(at: urls)) Copy what you need. Then \(join)."
    }

    private func listDifferences(at urls: [String]) -> Remedy {
        var steps: Remedy = "List the keys that differ: "
        for (number, url) in zip(1..., urls) { steps += "\(save("\(number).db", of: url)), " }
        return "\(steps)then `lodestone snapshot diff 1.db 2.db`."
    }
}
