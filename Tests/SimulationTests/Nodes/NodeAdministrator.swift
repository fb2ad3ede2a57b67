import Diagnosis
import Etcd
import Model

/// A person who runs `lodestone recover --here` on nodes, and then types what it prints.
final class NodeAdministrator {
    /// A command that is to be typed on a node.
    struct Command {
        let node: NodeSite.Node
        var options = NodeWishes()
        var hasFailedToStart = false
    }

    private let site: NodeSite
    private let promises: RepairPromises
    private let missing: RepairModel.Guard?
    private var life: Life { site.life }
    /// Whether members are called lost only because they are silent.
    var isRash = false
    /// Whether runs are killed, and clients write during them.
    var isDisturbed = false
    /// A write of the history that the person wants to keep.
    private var treasure: NodeData.Write?

    init(_ site: NodeSite, _ promises: RepairPromises, without missing: RepairModel.Guard?) {
        (self.site, self.promises, self.missing) = (site, promises, missing)
    }

    /// Repairs one node, as far as the printed steps lead.
    ///
    /// The `distraction` happens while the person reads a plan; without one, the commands have `--yes`.
    func repair(_ node: NodeSite.Node, distraction: (() -> Void)? = nil) {
        var command: Command? = Command(node: node)
        for _ in 1...8 {
            guard let typed = command, typed.node.isOn, !life.hasFailed else { return }
            let run = begin(typed, distraction: distraction)
            let before = run.plan.choice.group?.sightings.compactMap { site.node(at: $0.member) } ?? []
            let killedAt = isDisturbed && life.chance(20) ? life.draw(0...run.plan.steps.count) : nil
            while run.outcome == .running, run.done.count != killedAt {
                if isDisturbed { site.write(percent: 15) }
                step(run)
            }
            promises.noteChoice(run)
            guard run.outcome != .running else {
                life.count("killed", "the run on \(typed.node.name) is killed")
                continue
            }
            promises.checkEnd(run, servingBefore: before)
            command = follow(run, typed)
        }
    }

    /// Two persons call all silent members lost, and type their commands at about the same time.
    func repairAtOnce(_ first: NodeSite.Node, _ second: NodeSite.Node) {
        let silent = site.nodes.filter { !$0.answers || $0.side != first.side }.map(\.name)
        var runs = [begin(Command(node: first, options: .init(gone: silent)))]
        for _ in 0..<life.either(0, 0, 1, 3) { step(runs[0]) }
        runs.append(begin(Command(node: second, options: .init(gone: silent))))
        if runs.allSatisfy({ $0.plan.steps.contains(.claim) }) { life.count("two founders at once") }
        while let run = life.pick(runs.filter { $0.outcome == .running }) { step(run) }
        for run in runs { promises.noteChoice(run) }
    }

    private func begin(_ command: Command, distraction: (() -> Void)? = nil) -> RepairModel {
        let run = RepairModel(
            on: command.node, command.options, hasFailedToStart: command.hasFailedToStart, in: site, without: missing)
        if run.outcome == .running, let distraction {
            distraction()
            run.confirm()
        }
        promises.noteApproval(run)
        var name = caseName(of: run.plan.choice)
        if case .refuse(let refusal) = run.plan.choice { name = caseName(of: refusal) }
        if !run.plan.unchosenLoss.isEmpty { name = "unchosen loss" }
        if let objection = run.objection { name = caseName(of: objection) }
        life.count(
            name,
            "\(command.node.name) with \(command.options): \(name), giving up \(run.plan.givenUp.map(\.pair.line))")
        return run
    }

    private func step(_ run: RepairModel) {
        promises.check(run)
        run.advance()
    }

    // MARK: The printed steps

    private func follow(_ run: RepairModel, _ typed: Command) -> Command? {
        var next = Command(node: typed.node, options: typed.options)
        func typing(_ options: NodeWishes) -> Command { Command(node: typed.node, options: options) }
        if let objection = run.objection { return objection == .changedSincePlan ? next : nil }
        if run.outcome == .failed {
            next.hasFailedToStart = run.plan.isPlainStart
            // `lodestone check` then names the cause.
            if !run.plan.isPlainStart { typed.node.cannotStart = false }
            return next
        }
        if let line = run.plan.unchosenLoss.first, run.outcome == .refused {
            return typing(typed.options.choosing(line.pair.other, over: line.pair.line, run.facts))
        }
        guard case .refuse(let refusal) = run.plan.choice else { return bringInNext(after: run) }
        switch refusal {
        case .twoHistories(let one, let other):
            let (chosen, rejected) = prefers(one, to: other, run) ? (one, other) : (other, one)
            life.count("\(chosen == .disk ? "the disk" : chosen == .storage ? "the storage" : "a cluster") is chosen")
            return typing(typed.options.choosing(chosen, over: rejected, run.facts))
        case .otherCluster(let group):
            let line = HistoryLine(group)
            let isRight = prefers(line, to: run.lines[.storage] == nil ? .disk : .storage, run)
            return typing(
                isRight
                    ? typed.options.choosing(line, over: .disk, run.facts)
                    : typed.options.choosing(against: group, run.facts))
        case .silent(let names), .silentBeside(let names), .otherLearners(let names):
            let reachable = site.nodes.filter { names.contains($0.name) && $0.isOn && $0.side == typed.node.side }
            guard
                isRash
                    || reachable.count + site.nodes.count(where: { names.contains($0.name) && !$0.isOn }) == names.count
            else { return nil }
            // The machine exists, so the person starts its etcd, or sees there that its data is lost.
            if !isRash { for node in reachable { site.start(node) } }
            next.options.gone += names.filter { name in !reachable.contains { $0.name == name && $0.answers } }
        case .silentSuccessor(let successor):
            let founder = site.nodes.first { $0.name == successor.member }
            if let founder, founder.isOn, founder.data?.cluster == successor.cluster, !founder.isDamaged, !isRash {
                return Command(node: founder)
            }
            next.options.gone.append(successor.cluster.text)
        case .newerPeer(let peer):
            guard let there = site.node(at: peer.member) else { return nil }
            return Command(
                node: there, options: .init(gone: (typed.options.gone + [typed.node.name]).filter { $0 != there.name }))
        case .noRoom: typed.node.lacksRoom = false
        case .otherStorage: next.options.replaces = true
        default: return nil
        }
        return next
    }

    /// The command names the other nodes, and the cluster that they should join.
    private func bringInNext(after run: RepairModel) -> Command? {
        guard let group = run.plan.choice.group,
            let peer = run.facts.peers(apartFrom: group).first(where: {
                run.plan.wishes.needsJoin($0, to: group, run.facts)
            }),
            let next = site.node(at: peer.member)
        else { return nil }
        return Command(node: next, options: .init(join: group.urls.first))
    }

    /// The person stays with one history: that of the first choice, as long as it exists.
    private func prefers(_ one: HistoryLine, to other: HistoryLine, _ run: RepairModel) -> Bool {
        guard let first = run.lines[one] else { return false }
        guard let second = run.lines[other], !run.node.isDamaged || other != .disk else { return true }
        let has = [first, second].map { data in treasure.map(data.writes.contains) ?? false }
        if has[0] != has[1] { return has[0] }
        let own = (first.writes(notIn: second), second.writes(notIn: first))
        let isFirst = own.1.isEmpty || !own.0.isEmpty && life.chance(50)
        treasure = (isFirst ? own.0 : own.1).first ?? treasure
        return isFirst
    }
}
