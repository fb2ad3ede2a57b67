import Model

@testable import Plans

/// Checks the verdicts of inspections against what the members really did at the time of their runs.
final class InspectionPromises: Activity {
    private unowned let controller: ControllerModel
    /// The seconds in which all voting members of a cluster served, by its name.
    private var wholeTimes: [String: Set<Timestamp>] = [:]
    /// The members that were ever found with other data than their cluster, by the name of the cluster.
    private var diverged: [String: Set<String>] = [:]

    init(_ controller: ControllerModel) { self.controller = controller }

    private var life: Life { controller.life }

    func work() {
        for raft in controller.world.rafts where raft.hasQuorum {
            if raft.voters.allSatisfy({ raft.home(of: $0.id)?.serves ?? false }) {
                wholeTimes[raft.cluster, default: []].insert(life.now.wholeSeconds)
            }
            for home in raft.connected where home.data?.hasDiverged ?? false {
                diverged[raft.cluster, default: []].insert(home.name)
            }
        }
    }

    /// Checks what a pass has stored.
    func check(_ inspection: EtcdInspection, since base: EtcdInspection) {
        let (status, name, cluster) = (inspection.status, inspection.metadata.name, inspection.spec.clusterRef.name)
        let isGreen = status.conditions[.ready]?.status == .true
        life.require(!isGreen || !inspection.spec.suspend, .freshEvidence, "\(name) is Ready while it is suspended")
        guard let time = status.lastRunTime, time != base.status.lastRunTime || status.verdict != base.status.verdict
        else { return }
        life.count("\(inspection.spec.type.rawValue) is \(status.verdict.rawValue)")
        if status.verdict != base.status.verdict { life.note("\(name): \(status.verdict.rawValue): \(status.message)") }
        for member in status.evidence where member.verdict == .diverged {
            life.require(diverged[cluster] != nil, .freshEvidence, "\(name) accuses \(member.member) without a reason")
        }
        for member in MemberVerdict(status.evidence).outvoted {
            life.require(
                diverged[cluster]?.contains(member.member) ?? false, .freshEvidence,
                "\(name) names the sound \(member.member)")
        }
        guard isGreen else { return }
        life.require(
            wholeTimes[cluster]?.contains(time) ?? false, .freshEvidence,
            "\(name) is \(status.verdict.rawValue), but not all members served at its run")
        life.require(inspection.spec.type != .checkup, .freshEvidence, "\(name) is Ready without any metrics")
        let serving = controller.world.homes(of: cluster).filter(\.serves)
        let differing = serving.count > 1 ? serving.first { $0.data?.hasDiverged ?? false } : nil
        life.require(
            inspection.spec.type != .consistency || differing == nil, .freshEvidence,
            "\(name) is Consistent, but \(differing?.name ?? "") has other data")
    }
}
