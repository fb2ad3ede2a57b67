import Model

/// The finding that sums up a cluster which is degraded, has no quorum or has failed.
///
/// It explains the findings about single members, which then get no message. So it has their names and their remedy.
struct PhaseFinding {
    let cluster: EtcdCluster
    /// The findings of the cluster's inspections.
    let found: [Finding]
    let now: Timestamp

    /// The finding; nil in all other phases.
    var finding: Finding? {
        let ready = cluster.status.conditions[.ready]
        let said = ready?.message ?? ""
        let message = said.isEmpty ? "the cluster is \(cluster.status.phase.rawValue)" : said
        var finding: Finding
        switch cluster.status.phase {
        case .failed: finding = failed(message)
        case .quorumLost: finding = lostQuorum(message)
        case .degraded: finding = degraded(message)
        default: return nil
        }
        finding.since = finding.since ?? ready?.lastTransitionTime
        return PlannedWork(on: cluster, at: now)?.explaining(finding) ?? finding
    }

    /// Whether the condition Ready reports the loss of the quorum, and not an obstacle that comes with it.
    private var isReadyAboutQuorum: Bool {
        let reason: String? = cluster.status.conditions[.ready]?.reason
        return reason == "QuorumLost" || reason == "MemberFailed" && cluster.status.membersWithData != nil
    }

    private var describe: Remedy {
        "Run \(cluster.metadata.command("describe ec \(cluster.metadata.name)")) to see the members, conditions and events."
    }

    private var afterLossOfData: Remedy {
        if cluster.status.isFollowing, cluster.spec.repair == .automatic {
            return " If the majority of the members lost their data, the migration refills the standby."
        }
        guard cluster.spec.provider == .local else { return Remedy() }
        return " If the majority of the members lost their data, run "
            + "\(cluster.metadata.command("recover \(cluster.metadata.name)")) to see what is left."
    }

    private func failed(_ message: String) -> Finding {
        if let wait = cluster.status.bootstrap, wait.reason == cluster.status.conditions[.ready]?.reason {
            return Finding(.clusterFailed, .critical, wait.problem, remedy: Remedy(stored: wait.remedy))
        }
        var remedy: Remedy = isReadyAboutQuorum ? describe + afterLossOfData : describe
        if cluster.status.conditions[.ready]?.reason == "MigrationOver" {
            let name: String = cluster.metadata.name
            remedy = "\(name) does not start again, but its members keep what was copied. If you need that data, run "
            remedy += "`lodestone snapshot export DATA-DIRECTORY/member/snap/db saved.db` for one member. Then run "
            remedy += "\(cluster.metadata.command("delete ec \(name) --unprotect"))."
        }
        var finding: Finding = Finding(.clusterFailed, .critical, message, remedy: remedy)
        // Ready has been false since the restore began.
        if let restore = cluster.status.restore, restore.phase == .failed { finding.since = restore.completionTime }
        return finding
    }

    private func degraded(_ message: String) -> Finding {
        let missing = cluster.status.members.filter { $0.isVoter && $0.phase != .running }.map(\.name)
        let problems = found.filter { $0.severity > .info }
        let cause =
            problems.first { $0.message == message } ?? problems.first { !missing.isEmpty && $0.members == missing }
        return Finding(.clusterDegraded, .warning, members: missing, message, remedy: cause?.remedySteps ?? describe)
    }

    private func lostQuorum(_ said: String) -> Finding {
        let voters = cluster.status.members.filter(\.isVoter)
        // A member that hangs is unhealthy like one that waits for the others; only its finding shows the difference.
        let silent = Set(found.filter { $0.code == .memberSilent || $0.code == .memberUnreachable }.flatMap(\.members))
        let down = voters.filter { ![.running, .unhealthy].contains($0.phase) || silent.contains($0.name) }.map(\.name)
        let names = down.isEmpty ? voters.map(\.name) : down
        let message: String =
            isReadyAboutQuorum
            ? said : LostQuorum.headline(answering: voters.count - down.count, of: voters.count)
        let isImported: Bool = cluster.spec.provider == .imported
        let cause: Finding? = found.first { $0.code == .quorumLost || isImported && $0.code == .clusterUnreachable }
        var remedy: Remedy = cause?.remedySteps ?? "Do not remove members or data. \(describe)"
        // The controller does not restart these members, so the quorum does not return by itself.
        let failed: Int = voters.count { $0.phase == .failed }
        if failed > 0, failed * 2 >= voters.count {
            remedy = "Do not remove members or data. \(describe)"
        }
        remedy += afterLossOfData
        var finding = Finding(.clusterQuorumLost, .critical, members: names, message, remedy: remedy)
        // Ready has been false since the first member failed.
        let available = cluster.status.conditions[.available]
        finding.since = available?.status == .true ? nil : available?.lastTransitionTime
        return finding
    }
}
