import Diagnosis
import Etcd
import Model

/// One run of `lodestone recover --here`: the real decisions and the real plan, with modelled facts and steps.
final class RepairModel {
    /// A part of the design that a test takes out, to show that the simulation depends on it.
    enum Guard: CaseIterable {
        case room, trial, secondLook, comparison, confirmation, approval, storedChoice, endedLog, controller, review
    }

    enum Outcome { case running, done, refused, failed }

    let node: NodeSite.Node
    let facts: NodeFacts
    let plan: NodeRepairPlan
    /// Why a guard has stopped the run before its first step.
    private(set) var objection: NodeRefusal?
    private(set) var outcome = Outcome.running
    /// The steps that were performed.
    private(set) var done: [RepairStep] = []
    /// The data that each line had when the plan was made.
    let lines: [HistoryLine: NodeData]

    private let site: NodeSite
    private let reader: NodeFactReader
    private let missing: Guard?
    private var built: NodeData?
    private var waits = 0
    private var life: Life { site.life }

    init(
        on node: NodeSite.Node, _ wishes: NodeWishes, hasFailedToStart: Bool, in site: NodeSite, without missing: Guard?
    ) {
        (self.node, self.site, self.missing) = (node, site, missing)
        reader = NodeFactReader(
            node: node, wishes: wishes, hasFailedToStart: hasFailedToStart, site: site, missing: missing)
        let (facts, plan, objection) = reader.decide()
        (self.facts, self.plan, self.objection, lines) = (facts, plan, objection, reader.lines(of: facts))
        if case .refuse = plan.choice { outcome = .refused }
        if objection != nil || !plan.unchosenLoss.isEmpty && missing != .approval { outcome = .refused }
        if outcome == .running, plan.steps.isEmpty { outcome = .done }
    }

    /// The person has answered the question of a run without `--yes`.
    func confirm() {
        let review = PlanReview(of: facts, plan.wishes)
        var now = reader.look()
        if !review.needsStorage { (now.stored, now.successors) = (facts.stored, facts.successors) }
        if review.needsController { now.controllerView = reader.controllerView }
        objection = review.refusal(now: missing == .review ? facts : now)
        if objection != nil { outcome = .refused }
    }

    var next: RepairStep? { outcome == .running ? plan.steps[done.count] : nil }

    /// Performs the next step, or waits.
    func advance() {
        guard let step = next else { return }
        guard let isDone = perform(step) else {
            waits += 1
            return
        }
        life.note("\(node.name): \(caseName(of: step))\(isDone ? "" : " fails")")
        guard isDone else {
            life.count("\(caseName(of: step)) fails")
            if plan.goesBack(after: done, facts) { site.start(node) }
            outcome = .failed
            return
        }
        done.append(step)
        if done.count == plan.steps.count { outcome = node.serves ? .done : .failed }
        guard outcome == .done, let cluster = node.data?.cluster else { return }
        if site.stored != nil, cluster != facts.stored?.cluster, built == nil {
            site.notes.append((cluster, node.name, nil))
        }
        // The record follows a choice.
        if plan.wishes.hasChoice || !plan.abandoning.isEmpty || built != nil { site.followed = cluster }
        if plan.replacesStoredHistory(facts) { site.beginsHistory = true }
    }

    /// The members of the chosen cluster that serve now, and that this node reaches.
    private var group: [NodeSite.Node]? {
        let asked = plan.choice.group?.sightings.compactMap { site.node(at: $0.member) } ?? []
        return asked.first {
            $0 !== node && $0.serves && $0.side == node.side && $0.data?.cluster == plan.choice.group?.cluster
        }?
        .companions
    }

    /// Nil while the step waits.
    private func perform(_ step: RepairStep) -> Bool? {
        switch step {
        case .storeChoice(let abandoned):
            guard site.stored != nil, let chosen = built?.cluster ?? plan.choice.group?.cluster else { return true }
            site.abandoned = site.abandoned.union(abandoned).subtracting([chosen])
        case .stop: site.stop(node)
        case .confirmLoss(let last): return missing == .confirmation || node.data?.writes.last?.revision ?? 0 <= last
        case .awaitTurn: return missing == .secondLook ? true : turn()
        case .writeFiles: break
        case .tryEtcd: return missing == .trial || !node.cannotStart
        case .remove(let member): return changeMembers { $0.removeAll { $0.id == member.id } }
        case .addLearner: return addLearner()
        case .build(let fromDisk):
            built = (fromDisk ? node.data : lines[.storage])?.restored(as: node.member, life)
            return built != nil
        case .claim:
            guard site.stored != nil, let built else { return true }
            guard site.notes.count == facts.successors.count || missing == .secondLook else { return false }
            site.notes.append((built.cluster, node.name, built.skipped.last?.lowerBound))
        case .setAside:
            (node.data, node.isDamaged) = (built, false)
            if let built { node.id = built.members[0].id }
        case .start: return start()
        case .promote:
            guard node.answers, !node.companions.isEmpty else { return false }
            return changeMembers {
                for index in $0.indices where $0[index].id == node.id { $0[index].isLearner = false }
            }
        }
        return true
    }

    private func turn() -> Bool? {
        var now = facts
        now.sightings = site.sightings(from: node)
        switch FoundingTurn(planned: facts, now: now) {
        case .go: return true
        case .wait where waits < 30: return nil
        case .wait, .giveWay, .changed: return false
        }
    }

    private func changeMembers(_ body: (inout [EtcdMember]) -> Void) -> Bool {
        guard let group else { return false }
        site.change(group) { $0.change(life, body) }
        return true
    }

    private func addLearner() -> Bool {
        guard let members = group?.first?.data?.members else { return false }
        // etcd refuses a second learner, a second member at an address, and any addition beside a silent voter.
        let isPossible = members.allSatisfy { site.node(at: $0)?.serves == true && !$0.hasAddress(of: node.member) }
        var learner = node.member
        (learner.id, learner.isLearner) = (MemberID(UInt64(100 + life.serialNumber())), true)
        return isPossible && changeMembers { $0.append(learner) }
    }

    private func start() -> Bool {
        let isNew = plan.steps.contains(.setAside)
        if node.data == nil, let data = group?.first?.data, let own = data.members.first(where: node.member.hasAddress),
            !node.lacksRoom, !node.cannotStart
        {
            (node.id, node.data) = (own.id, NodeData(cluster: data.cluster, members: data.members))
        }
        guard !isNew || !node.lacksRoom else { return false }
        site.start(node)
        return node.isRunning
    }
}

/// The name of a case of an enum; a description of its values would take most of a life's time.
func caseName(of value: some Sendable) -> String { Mirror(reflecting: value).children.first?.label ?? "\(value)" }
