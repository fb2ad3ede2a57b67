import Diagnosis
import Etcd
import Model

/// What must hold of the repairs on nodes, judged by the true data.
final class RepairPromises {
    private let site: NodeSite
    private var life: Life { site.life }
    /// The writes whose loss a plan has stated.
    private var stated: Set<NodeData.Write> = []
    /// The writes of clusters against which a person has chosen, with a storage that keeps the choice.
    private var rejected: Set<NodeData.Write> = []
    private var founders: [RepairModel] = []

    init(_ site: NodeSite) { self.site = site }

    /// Judges a new cluster by the moment of its approval, because nothing can show later writes to the run.
    func noteApproval(_ run: RepairModel) {
        guard run.outcome == .running, case .found = run.plan.choice, let kept = keptData(of: run) else { return }
        let planned = run.lines[.storage]?.writes ?? []
        let late = site.newestState(knowing: run.facts.abandoned)?.writes(notIn: kept).filter { !planned.contains($0) }
        life.require(
            late?.isEmpty != false, .writesKept,
            "\(run.node.name) founds a cluster without writes that the storage has got since the plan")
        // A majority that keeps serving takes writes which the new cluster never gets.
        guard let serving = site.observed else { return }
        let isInLog =
            site.isBusy && serving.cluster == run.facts.stored?.cluster && !site.hasGoneBack(serving)
            && !run.facts.groups.contains { $0.cluster == serving.cluster }
        life.require(
            !isInLog, .writesKept, "\(run.node.name) founds a cluster without the writes that the change log still gets"
        )
        life.require(
            !site.answersNodes || !run.facts.groups.isEmpty, .writesKept,
            "\(run.node.name) founds a cluster without the writes of a majority that the controller sees")
    }

    /// Judges the step that a run is about to perform.
    func check(_ run: RepairModel) {
        guard run.next == .setAside, let kept = keptData(of: run) else { return }
        if let disk = run.node.data { checkLoss(of: .disk, disk.writes(notIn: kept), run) }
        if let stored = run.lines[.storage], run.plan.choice.group == nil {
            checkLoss(of: .storage, stored.writes(notIn: kept), run)
        }
        guard case .found(let fromDisk) = run.plan.choice else { return }
        // The backups of an abandoned cluster are read only if a person names their incarnation.
        let isNamed = run.facts.abandoned.contains(kept.cluster)
        let isDefault = !run.plan.wishes.keeps && !fromDisk && !isNamed
        life.require(
            !isDefault || rejected.isDisjoint(with: kept.writes), .personChooses,
            "\(run.node.name) founds a cluster with writes that a person has given up")
        // A founder that has started empty since then has its first cluster's ID again, and its new cluster is lost.
        founders.removeAll { $0.outcome == .done && $0.node.data?.cluster == site.firstCluster }
        let rival = founders.first {
            $0.facts.peers.contains { $0.member.matches(run.facts.own) } && hasSeen($0, by: run)
        }
        life.require(rival == nil, .oneFounder, "\(rival?.node.name ?? "") and \(run.node.name) both found a cluster")
        founders.append(run)
    }

    /// Judges a run that has ended without a new fault; `voters` served before it in the cluster that it has chosen.
    func checkEnd(_ run: RepairModel, servingBefore voters: [NodeSite.Node]) {
        guard run.objection == nil else { return }
        let hasChanged = run.done.contains { caseName(of: $0) == "remove" || $0 == .setAside }
        life.require(
            run.outcome != .failed || !hasChanged, .provenFirst, "the repair of \(run.node.name) has failed half-way")
        let lost = voters.filter { !$0.serves }
        life.require(lost.isEmpty, .quorumKept, "\(lost.map(\.name)) served before the repair of \(run.node.name)")
        if case .refuse(.twoHistories(let one, let other)) = run.plan.choice, !run.plan.wishes.hasChoice {
            let decided = [one, other].count { site.abandoned.contains(run.lines[$0]?.cluster ?? 0) }
            life.require(decided != 1, .personChooses, "\(run.node.name) asks for a choice that a person has made")
        }
        guard run.outcome == .done, let kept = run.node.data else { return }
        // A repair leaves the backups of the cluster's own ID as they are.
        if let stored = run.lines[.storage], run.plan.choice.group != nil, !isHidden(stored, by: kept),
            stored.cluster != kept.cluster || stored.revision > kept.revision,
            !site.abandoned.contains(stored.cluster) || run.plan.abandoning.contains(stored.cluster)
        {
            checkLoss(of: .storage, stored.writes(notIn: kept), run)
        }
    }

    /// Notes what a person has chosen, also if the run has not come to its end.
    func noteChoice(_ run: RepairModel) {
        guard site.stored != nil, run.done.contains(where: { !$0.concernsMember }), let kept = keptData(of: run) else {
            return
        }
        rejected.subtract(kept.writes)
        for line in run.plan.givenUp {
            guard let data = run.lines[line.pair.line], run.plan.abandoning.contains(data.cluster) else { continue }
            rejected.formUnion(data.writes(notIn: kept))
        }
        for (data, _) in site.stored ?? [] where !site.abandoned.contains(data.cluster) {
            rejected.subtract(data.writes)
        }
    }

    func endNight() { founders = [] }

    /// Whether the plan has a known limit for this stored state.
    ///
    /// A cluster that was restored from a later revision of an ID is not compared with the backups of that ID, also if a
    /// person has given them another history since. That history keeps its cluster and its backups.
    private func isHidden(_ stored: NodeData, by kept: NodeData) -> Bool {
        site.replacedHistories.contains(stored.cluster)
            && RestoredCluster.isRestored(kept.cluster, from: stored.cluster)
    }

    private func hasSeen(_ other: RepairModel, by run: RepairModel) -> Bool {
        run.facts.peers.contains {
            $0.member.matches(other.facts.own) && $0.cluster == other.facts.ownSighting?.cluster
        }
    }

    private func keptData(of run: RepairModel) -> NodeData? {
        if let group = run.plan.choice.group { return run.lines[HistoryLine(group)] }
        return run.plan.choice == .found(fromDisk: true) ? run.lines[.disk] : run.lines[.storage]
    }

    private func checkLoss(of line: HistoryLine, _ lost: [NodeData.Write], _ run: RepairModel) {
        let fresh = lost.filter { !stated.contains($0) && !isInServingCluster($0, of: run) }
        stated.formUnion(lost)
        guard !fresh.isEmpty else { return }
        let givenUp = run.plan.givenUp.first { $0.pair.line == line }
        // A member that serves keeps writing, so its plan counts a minimum.
        let counted = givenUp.map { $0.measured.writes.map { $0.count + $0.unverified } ?? .max } ?? 0
        let planned = lost.count { run.lines[line]?.writes.contains($0) == true }
        life.count("writes of \(line == .disk ? "a disk" : "the storage") are dropped")
        life.require(
            counted >= max(1, planned), .writesKept,
            "\(run.node.name) drops \(lost.count) writes of \(line), and its plan counts \(counted)")
        life.require(
            givenUp?.measured.hasOwn != true || givenUp?.isChosen == true, .personChooses,
            "--yes has accepted the loss of \(lost.count) writes on \(run.node.name)")
    }

    /// The chosen cluster has gone on since the plan.
    private func isInServingCluster(_ write: NodeData.Write, of run: RepairModel) -> Bool {
        let members = run.plan.choice.group?.sightings.compactMap { site.node(at: $0.member) } ?? []
        return members.contains { $0 !== run.node && $0.data?.writes.contains(write) == true }
    }
}
