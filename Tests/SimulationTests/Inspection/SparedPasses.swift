import Model

@testable import Plans

/// Gives a probe that had no pass to the real stages, and compares their results with what readers get.
struct SparedPasses {
    static let occurrence = "both records are as after their passes"

    let controller: ControllerModel
    /// The records before the probe.
    let cluster: EtcdCluster
    let inspection: EtcdInspection

    private var life: Life { controller.life }

    func check(_ seen: HealthObservation, after former: HealthObservation) {
        var facts = InspectionStep.Facts(jobs: [:])
        let news = controller.clusters.observer(of: cluster).news(of: cluster)
        facts.run = InspectionRun(.health(seen), of: cluster, began: seen.takenAt, news: news)
        let judged = InspectionStep.step(inspection, facts, now: life.now)
        require(judged.record, in: controller.store.inspections)
        life.require(judged.events.isEmpty, .likePasses, "events are missing: \(judged.events)")
        // What a pass would change without this probe, such as the verdict of a checkup, is left to that pass.
        guard pass(with: former, inspection) == cluster else { return life.count("a probe comes before a pass") }
        let written = pass(with: seen, judged.record)
        require(written, in: controller.store.clusters)
        life.require(written.status.isRoutine(since: cluster.status), .likePasses, "a pass would have stored its news")
        life.count(Self.occurrence)
    }

    /// The cluster after the stages that put an observation into its status.
    private func pass(with seen: HealthObservation, _ health: EtcdInspection) -> EtcdCluster {
        var driver = ClusterDriver(over: cluster, at: life.now)
        var inspections = OwnedInspectionStage.facts(of: cluster, in: driver.pass, controller)
        inspections[.health] = health
        let evidence = EvidenceStage.Seen(.seen(seen), processes: processes)
        driver.cluster = OwnedInspectionStage.step(driver.cluster, inspections, in: &driver.pass).record
        driver.cluster = EvidenceStage.step(driver.cluster, evidence, in: &driver.pass).record
        driver.cluster = StatusStage.step(driver.cluster, (), in: &driver.pass).record
        return driver.result
    }

    /// A host reports each exit once, and the next real pass must still get it.
    private var processes: [String: ProcessView] {
        guard cluster.spec.provider == .local else { return [:] }
        let exits = controller.world.homes.map { ($0, $0.newExits) }
        defer { for (home, count) in exits { home.newExits = count } }
        return controller.members.views(of: cluster)
    }

    private func require<Record>(_ written: Record, in table: Table<Record>) {
        let shown = table[written.metadata.name]
        life.require(
            shown == written, .likePasses,
            "a reader gets \(text(shown?.document ?? .null)), and a pass writes \(text(written.document))")
    }

    private func text(_ document: Value) -> String {
        String(decoding: document["status"]?.jsonBytes ?? [], as: UTF8.self)
    }
}
