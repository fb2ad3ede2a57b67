import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct MirrorSimulationTests {
    @Test func aCustomResourceKeepsItsData() async {
        await Simulation<MirrorScenario>.check(lives: 36, long: 1_800)
    }
}

/// A cluster in Pods comes from a custom resource, meets what can happen to that, and must keep its data.
struct MirrorScenario: Scenario {
    private enum Event: String, CaseIterable {
        case edit = "the size changes"
        case badEdit = "a bad spec is applied"
        case request = "an annotation asks for work"
        case emptyList = "the list of resources is empty"
        case definition = "the definition is deleted"
        case reinstall = "the chart is removed and installed"
        case restore = "Kubernetes is restored"
        case lostRecord = "the record is lost"
        case lostBoth = "the record and the status are lost"
        case velero = "the resource returns with its annotations, and without status and record"
    }

    static let expected =
        Event.allCases.map(\.rawValue) + [
            "a record is detached", "a protected cluster stays", "a spec is refused", "event Adopted",
            "a record is deleted", "the controller is killed", "the spec is reached",
        ]

    private let life: Life
    private let simulator: Simulator
    private let resources: ResourceModel

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1)
        simulator.add(PoolModel(simulator.controller))
        simulator.patience = 3000
        // A comparison that became too old would rightly change the status of the idle resource.
        simulator.controller.inspections.loop.lateness = .seconds(600)
        let resources = ResourceModel(simulator.controller)
        simulator.controller.add(resources)
        MirrorScenario(life: life, simulator: simulator, resources: resources).run()
    }

    private var spec: Value { resources.resource?.spec ?? ["version": "3.5.30", "size": life.either(1, 1, 3)] }

    private func run() {
        resources.lag = .seconds(life.either(0, 0, 3))
        resources.didDelete = { _ in life.require(false, .deletedOnPurpose, "the mirror has deleted the record") }
        resources.create(spec)
        simulator.settle()
        guard let raft = simulator.clusters.first?.raft else { return life.require(false, .converges, "no cluster") }
        for round in 0..<life.draw(1...3) where !life.hasFailed {
            simulator.controller.mishaps = ControllerModel.Mishaps(
                kills: life.either(0, 0, 10), lostAnswers: life.either(0, 0, 20), lostWrites: life.either(0, 0, 10))
            let all = Event.allCases
            let event = round == 0 ? all[life.index % all.count] : life.pick(all) ?? .edit
            cause(event)
            simulator.run(steps: life.draw(0...15))
            if resources.resource?.spec["size"] == ResourceModel.refusedSize { resources.patch(["spec": ["size": 3]]) }
            simulator.settle { if event != .velero { adoptOnRequest() } }
            life.require(simulator.main.raft === raft, .neverStartsEmpty, "the resource has another cluster")
        }
        let asked = resources.requests
        life.require(Set(asked).count == asked.count, .writtenOnce, "a request was passed twice: \(asked)")
        requireRest()
        if life.chance(50) { deleteOnPurpose() }
    }

    private func cause(_ event: Event) {
        life.count(event.rawValue, "EVENT \(event.rawValue)")
        // A resource that was restored a moment ago has no annotations yet from which its members could be adopted.
        if event == .velero {
            simulator.run(atMost: 50) { resources.document?[path: "metadata", "annotations"] != [:] }
        }
        let (manifest, former) = (spec, resources.document)
        switch event {
        case .edit: resources.patch(["spec": ["size": manifest["size"] == 1 ? 3 : 1]])
        case .badEdit:
            let before = simulator.main.record?.spec
            resources.patch(["spec": ["size": ResourceModel.refusedSize]])
            simulator.settle()
            life.require(simulator.main.record?.spec == before, .editWins, "a refused spec has changed the record")
        case .request:
            resources.patch(["metadata": ["annotations": [EtcdCluster.retryKey: .string("\(life.serialNumber())")]]])
            simulator.run(steps: life.draw(2...8))
            simulator.main.edit { $0.metadata.annotations[EtcdCluster.retryKey] = nil }
            resources.patch(["metadata": ["labels": ["round": .string("\(life.serialNumber())")]]])
        case .emptyList:
            resources.isEmpty = true
            resources.wake()
            simulator.run(for: .seconds(life.either(5, 200)))
            resources.isEmpty = false
            resources.wake()
        case .definition:
            resources.patch(["spec": ["deletionProtection": false]])
            simulator.settle()
            resources.definitionTime = nil
            remove()
            life.require(resources.clientSecret != nil, .deletedOnPurpose, "the application has lost its Secret")
            resources.definitionTime = life.now.wholeSeconds
            resources.create(manifest)
        case .reinstall:
            remove()
            resources.create(manifest, annotations: former?[path: "metadata", "annotations"] ?? [:])
        case .restore, .lostBoth:
            resources.patch(["metadata": ["finalizers": nil, "deletionTimestamp": life.now.wholeSeconds.encoded]])
            if event == .lostBoth { loseRecord() }
            resources.create(manifest, status: event == .restore && life.chance(50) ? former?["status"] : .none)
        case .velero:
            resources.patch(["metadata": ["finalizers": nil, "deletionTimestamp": life.now.wholeSeconds.encoded]])
            loseRecord()
            resources.create(manifest, annotations: former?[path: "metadata", "annotations"] ?? [:])
        case .lostRecord: loseRecord()
        }
    }

    private func remove() {
        resources.delete()
        let isGone = simulator.run(atMost: 300) { resources.document == nil }
        life.require(isGone, .converges, "the resource keeps its finalizer")
    }

    private func loseRecord() {
        simulator.controller.kill()
        simulator.store.clusters.remove(ResourceModel.name)
    }

    /// Without the status of the resource, the cluster waits until a person asks for its members.
    private func adoptOnRequest() {
        guard resources.resource?.conditions[.ready]?.reason == "MembersExist" else { return }
        resources.patch(["metadata": ["annotations": [EtcdCluster.adoptionKey: .string(incarnation)]]])
    }

    private var incarnation: String { simulator.main.homes.first?.incarnation ?? "" }

    /// Clients write meanwhile, and inspections run.
    private func requireRest() {
        simulator.run(for: .seconds(900))
        let before = resources.writes
        simulator.run(for: .seconds(400))
        life.require(resources.writes == before, .noNeedlessChange, "an idle resource was written")
    }

    private func deleteOnPurpose() {
        resources.didDelete = { _ in }
        resources.patch(["spec": ["deletionProtection": false]])
        remove()
        let isGone = simulator.run(atMost: 300) { simulator.main.record == nil }
        life.require(isGone, .converges, "the record of an unprotected cluster stays")
    }
}
