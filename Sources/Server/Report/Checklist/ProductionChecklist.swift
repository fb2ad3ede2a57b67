import Inspectors
package import Model

/// Judges one cluster by docs/production.md: a pure function of its record, its report and the controller's setup.
package struct ProductionChecklist: Sendable {
    private let cluster: EtcdCluster
    private let report: ClusterReport
    private let setup: ControllerSetup
    /// Whether the reader may know about the controller and its notifiers.
    package var showsController: Bool = true
    package var notifiers: [EtcdNotifier] = []
    /// The nodes whose files the backups get.
    package var nodes: [String] = []
    /// Whether the cluster has the keys of Kubernetes; nil if they could not be read.
    package var isKubernetes: Bool?
    /// The RoleBindings that give the key of the controller's backup to users who are no administrators.
    package var keyHolders: [String] = []
    /// The current key of the Secret from which the controller's backup has its key.
    package var currentKeyID: String?

    package init(_ cluster: EtcdCluster, _ report: ClusterReport, _ setup: ControllerSetup) {
        (self.cluster, self.report, self.setup) = (cluster, report, setup)
    }

    package var items: [ChecklistItem] {
        var all: [ChecklistItem?] = [backups]
        if let policy = cluster.spec.backup {
            all += [storage(policy), encryption(policy), changeLog(policy), trialRestore, nodeFiles(policy)]
        }
        if showsController { all += [controllerBackup, build, alerts] }
        all += [compaction, defragmentation]
        if !isImported { all += [machines, access] }
        all.append(findings)
        if cluster.spec.backup?.encryption != nil {
            all.append(keyFile)
        }
        all.append(ChecklistItem("Practice", .manual, "try a restore yourself; production.md lists what else to check"))
        return all.compactMap(\.self)
    }

    private var name: String { cluster.metadata.name }
    private var isImported: Bool { cluster.spec.provider == .imported }

    /// Whether `lodestone import` has left its Secret or its nodes in the record; a manifest leaves neither.
    private var isFromImport: Bool {
        let secrets: [String?] = [cluster.spec.tls?.secretRef?.name, cluster.spec.auth?.secretRef.name]
        return isImported && (secrets.contains(cluster.metadata.importSecretName) || !cluster.nodes.isEmpty)
    }

    private func setting(_ field: String) -> Remedy {
        "Set spec.\(field) with \(cluster.metadata.command("edit ec \(name)"))."
    }

    private func option(_ option: String, or field: String) -> Remedy {
        isFromImport ? "Run the import again with \(option)." : setting(field)
    }

    /// An open item for the first finding with one of these codes.
    private func problem(_ item: String, _ codes: [FindingCode]) -> ChecklistItem? {
        report.findings.map(\.finding).first { codes.contains($0.code) }.map {
            ChecklistItem(item, .open, $0.message, Remedy(stored: $0.remedy))
        }
    }

    // MARK: Backups

    private var backups: ChecklistItem {
        let item: String = "Backups"
        guard report.backup.isScheduled, !cluster.spec.paused else {
            let field: String = cluster.spec.paused ? "paused to false" : "backup.suspend to false"
            return ChecklistItem(
                item, .open, "no backups are scheduled",
                cluster.spec.backup == nil ? option("--to", or: "backup") : setting(field))
        }
        let codes: [FindingCode] = [
            .backupFolderShared, .backupFailing, .backupFailed, .backupOverdue, .backupLost, .backupInDoubt,
        ]
        if let found = problem(item, codes) { return found }
        guard let age = report.backup.age else { return ChecklistItem(item, .pending, "no backup exists yet") }
        return ChecklistItem(item, .done, "the newest is \(age.ageText) old")
    }

    private func storage(_ policy: BackupPolicy) -> ChecklistItem {
        let filled: [String] = report.backup.copies.filter { $0.state == .copied }.map(\.name)
        let storages: [BackupStorageSpec] =
            [policy.storage] + policy.copies.filter { filled.contains($0.name) }.map(\.storage)
        let all: [(state: ChecklistItem.State, text: String)] = storages.map(setup.distance)
        if let best = all.first(where: { $0.state == .done }) ?? all.first(where: { $0.state == .manual }) {
            return ChecklistItem("Storage", best.state, best.text)
        }
        return ChecklistItem(
            "Storage", .open, all[0].text, option("--to and a place on another machine", or: "backup.storage"))
    }

    private func encryption(_ policy: BackupPolicy) -> ChecklistItem {
        let item: String = "Encryption"
        guard let secret = policy.encryption?.secretRef.name else {
            return ChecklistItem(item, .open, "backups are not encrypted", option("--to", or: "backup.encryption"))
        }
        if let found = problem(item, [.backupKeyMissing, .backupsNotEncrypted]) { return found }
        guard let condition = cluster.status.conditions[.encrypted], condition.status == .true else {
            let cause: String? = cluster.status.conditions[.encrypted]?.message
            return ChecklistItem(
                item, cause == nil ? .pending : .manual, cause ?? "the stored backups are not checked yet")
        }
        return ChecklistItem(item, .done, "with the keys of Secret \"\(secret)\"")
    }

    private var keyFile: ChecklistItem {
        let item: String = "KeyFile"
        if let found = problem(item, [.backupKeyNotCopied]) { return found }
        guard let key = cluster.spec.backup?.copiedKey else {
            return ChecklistItem(item, .manual, "keep the key file on another machine, away from the storage")
        }
        return ChecklistItem(item, .done, "you have confirmed a copy of the key \"\(key.inert)\"")
    }

    private func changeLog(_ policy: BackupPolicy) -> ChecklistItem {
        let item: String = "ChangeLog"
        guard policy.log != nil else {
            return ChecklistItem(
                item, .open, "a restore loses all changes since the last backup",
                option("--change-log", or: "backup.log"))
        }
        if let found = problem(item, [.logBehind]) { return found }
        return cluster.status.conditions[.logged]?.status == .true
            ? ChecklistItem(item, .done, "every change is stored")
            : ChecklistItem(item, .pending, cluster.status.conditions[.logged]?.message ?? "it has not begun yet")
    }

    private var trialRestore: ChecklistItem {
        let item: String = "TrialRestore"
        guard let drill = report.drill, drill.isScheduled else {
            return ChecklistItem(item, .open, "none is scheduled", option("--drill", or: "backup.drill"))
        }
        if let found = problem(item, [.drillFailed, .drillNotMade, .drillOverdue]) { return found }
        guard drill.verdict == .passed, let age = drill.age else {
            return ChecklistItem(item, .pending, "none has ended yet")
        }
        return ChecklistItem(item, .done, "passed \(age.ageText) ago")
    }

    private func nodeFiles(_ policy: BackupPolicy) -> ChecklistItem? {
        let item: String = "NodeFiles"
        guard isImported else { return nil }
        guard policy.nodeFiles != nil else {
            if isKubernetes == true, ImportedPods(of: cluster) == nil {
                return ChecklistItem(
                    item, .open, "Kubernetes uses this etcd, and the backups lack its authorities and keys",
                    "Run the import on a control-plane node, with --to.")
            }
            return ChecklistItem(
                item, .manual, "if Kubernetes uses this etcd, import with --keep-node-files on its nodes")
        }
        if let found = problem(item, [.nodeFilesMissing, .nodeFilesOutdated, .nodeNotSynced]) { return found }
        let remedy: Remedy = NodeFindings.linking([], of: cluster.metadata)
        guard !nodes.isEmpty else { return ChecklistItem(item, .open, "their Secret has no files", remedy) }
        guard report.backup.age != nil else { return ChecklistItem(item, .pending, "no backup exists yet") }
        let members: [String] = cluster.status.members.map(\.name)
        let kept: String = "the files of \(nodes.joined(separator: ", ").inert) are kept"
        // The members of an external etcd have other names.
        let lacking: [String] = members.filter { member in
            !nodes.contains { $0 == member || cluster[node: $0].runs(member) }
        }
        if lacking.count == members.count {
            return ChecklistItem(item, .manual, "\(kept); check that no node is missing")
        }
        guard lacking.isEmpty else {
            return ChecklistItem(
                item, .open, "\(kept), but not those of \(lacking.joined(separator: ", ").inert)", remedy)
        }
        if let change = cluster.nodes.compactMap(\.changeTime).max(), let time = report.backup.time, time < change {
            return ChecklistItem(item, .pending, "a node has sent files that only the next backup contains")
        }
        return ChecklistItem(item, .done, kept)
    }

    // MARK: The controller

    private var controllerBackup: ChecklistItem {
        let item: String = "ControllerBackup"
        let options: Remedy = "Start the controller with --self-backup LOCATION and --self-backup-key-file FILE."
        guard setup.ownBackup.state != .off else {
            return ChecklistItem(
                item, .open, "the controller does not back itself up",
                options + " An import with --to sets this up too.")
        }
        if [.failing, .overdue].contains(setup.ownBackup.state) {
            return ChecklistItem(item, .open, "it fails or is late", "Run `lodestone report` for the cause.")
        }
        if let binding = keyHolders.first {
            return ChecklistItem(
                item, .open, "it contains all Secrets, and RoleBinding \"\(binding)\" gives access to its key",
                options + " Use another key and another storage than the clusters.")
        }
        if let used = setup.ownKeyID, used != currentKeyID {
            return ChecklistItem(
                item, .open, "it still uses the former key \"\(used)\"",
                "Repeat the import that has set it up, with --to and the new key file in --key-file.")
        }
        guard setup.ownBackup.state == .stored, let storage = setup.ownStorage else {
            return ChecklistItem(item, .pending, "the controller has reported none since its start")
        }
        let (state, text): (ChecklistItem.State, String) = setup.distance(of: storage)
        return ChecklistItem(item, state, text, state == .open ? "Use a place on another machine." : Remedy())
    }

    private var build: ChecklistItem? {
        guard setup.isQuickBuild else { return nil }
        return ChecklistItem("Build", .open, "the controller is a quick build", "Install the archive or the package.")
    }

    private var alerts: ChecklistItem {
        let own: [EtcdNotifier] = notifiers.filter {
            !$0.spec.suspend && $0.spec.codes.isEmpty
                && $0.spec.selects(namespace: cluster.metadata.namespace, labels: cluster.metadata.labels)
        }
        let working: EtcdNotifier? = own.first {
            $0.status.failures == 0 && ($0.status.test?.isDelivered ?? ($0.status.deliveredTime != nil))
        }
        if let working {
            return ChecklistItem("Alerts", .done, "the notifier \(working.metadata.name) delivers messages")
        }
        guard let name = own.first?.metadata.name else {
            return ChecklistItem(
                "Alerts", .manual, "no notifier sends all findings; add one, or the rules for Prometheus")
        }
        return ChecklistItem(
            "Alerts", .open, "the notifier \(name) is not known to work",
            "Run `lodestone notifier test \(shell: name)`.")
    }

    // MARK: The cluster

    private var compaction: ChecklistItem {
        let item: String = "Compaction"
        if let rule = cluster.spec.maintenance?.compaction {
            return ChecklistItem(item, .done, "old revisions are kept for \(rule.keep.goText)")
        }
        let remedy: Remedy = option("--compact", or: "maintenance.compaction")
        if let found = problem(item, [.compactionMissing]) { return ChecklistItem(item, .open, found.message, remedy) }
        if isKubernetes == true { return ChecklistItem(item, .done, "left to Kubernetes") }
        return ChecklistItem(item, .manual, "off; needed unless etcd or its application removes old revisions", remedy)
    }

    private var defragmentation: ChecklistItem {
        let item: String = "Defragmentation"
        guard let rule = cluster.spec.maintenance?.defragmentation else {
            return ChecklistItem(
                item, .manual, "off; without it, a database file never shrinks",
                option("--defragment", or: "maintenance.defragmentation"))
        }
        return ChecklistItem(item, .done, "when \(rule.freePercent) % and \(rule.freeSize.rounded) are unused")
    }

    private var machines: ChecklistItem {
        let places: [String] = cluster.status.members.filter(\.isVoter).map { $0.node.isEmpty ? $0.host : $0.node }
        guard let most = Dictionary(grouping: places, by: \.self).values.map(\.count).max() else {
            return ChecklistItem("Machines", .pending, "the cluster has no members yet")
        }
        return most * 2 < places.count
            ? ChecklistItem("Machines", .done, "the quorum survives the loss of any one machine")
            : ChecklistItem(
                "Machines", .open, "one machine runs \(most) of \(places.count) members",
                "Run three members on three machines; `lodestone host invite --help` shows how to add one.")
    }

    private var access: ChecklistItem {
        let isEncrypted: Bool =
            cluster.spec.tls != nil && cluster.status.members.allSatisfy { $0.endpoint.hasPrefix("https:") }
        guard isEncrypted else { return ChecklistItem("Access", .open, "not all clients need TLS", setting("tls")) }
        return cluster.spec.auth == nil
            ? ChecklistItem("Access", .open, "the cluster has no users", setting("auth"))
            : ChecklistItem("Access", .done, "TLS and users are set")
    }

    private var findings: ChecklistItem {
        guard report.state != .ok else { return ChecklistItem("Findings", .done, "the report says OK") }
        let codes: Set<String> = Set(report.findings.map(\.finding).filter { $0.severity > .info }.map(\.code.rawValue))
        return ChecklistItem(
            "Findings", .open,
            "the report says \(report.state.rawValue)"
                + (codes.isEmpty ? "" : ": " + codes.sorted().joined(separator: ", ")),
            "Run \(cluster.metadata.command("report \(name)")).")
    }
}
