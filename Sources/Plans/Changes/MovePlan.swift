import Model

/// How members move between hosts.
struct MovePlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    /// Stops a member whose Pod ends, after gateways and the leadership have left it; the next Pod starts it again.
    var departure: Decision? {
        let serving = situation.health?.servingMembers ?? []
        let leaving = situation.planned.first { member in
            situation.placement?.host(of: member)?.isEnding == true && serving.contains(member.name)
                && !member.isJoining && situation.processes[member.name]?.pid != nil
        }
        return leaving.map {
            .act(ClusterAction(.stop, $0.name, id: $0.id, for: .placement, because: "Pod \($0.hostName) ends"))
        }
    }

    /// Replaces a member whose host is gone: it leaves first, because etcd adds none while a voting member is away.
    ///
    /// A member that serves is kept, even if only the host's agent is silent.
    var replacement: Decision? {
        guard let placement = situation.placement else { return nil }
        let serving = situation.health?.servingMembers ?? []
        let lost = situation.planned.filter { !serving.contains($0.name) && situation.hasLostHost($0) }
        guard let gone = lost.first(where: \.isJoining) ?? lost.first else {
            return evacuation(by: placement, besides: serving)
        }
        let isKnown = placement.host(of: gone) != nil
        let limit = situation.replacementLimit.goText
        let why = "machine \(gone.hostName) " + (isKnown ? "has not answered for \(limit)" : "was removed")
        // A member without a vote has nothing to repair, and the others would wait for it.
        if gone.isJoining {
            let type: ClusterAction.Kind = gone.id.isEmpty ? .retire : .remove
            return .act(ClusterAction(type, gone.name, id: gone.id, for: .placement, because: why))
        }
        guard situation.spec.repair == .automatic else {
            return .stop(
                reason: "RepairIsManual", "\(why); \(gone.name) is not replaced because spec.repair is Manual")
        }
        do throws(ChangeRefusal) {
            _ = try placement.next(besides: placement.staying(situation.planned))
        } catch {
            return .lacking(error, "\(why), and \(gone.name) cannot be replaced: \(error.description)")
        }
        return .act(ClusterAction(.remove, gone.name, id: gone.id, for: .placement, because: why))
    }

    /// Replaces a member that does not run on its drained host, such as one with a full disk.
    ///
    /// A move would wait until it serves.
    private func evacuation(by placement: Placement, besides serving: Set<String>) -> Decision? {
        // The successor of a hidden member runs on the same host.
        guard situation.spec.repair == .automatic, placement.hiddenMember == nil else { return nil }
        let stuck = situation.planned.first { member in
            guard !serving.contains(member.name), let process = situation.processes[member.name] else { return false }
            return process.pid == nil && !process.isUnknown && placement.host(of: member)?.isDrained ?? false
        }
        // Without another host, the member is repaired where it is. Without TLS, the others would have to restart before
        // one runs elsewhere, which two of three cannot.
        guard let stuck, situation.planned.allSatisfy({ $0.isMoved(toTLS: true) }),
            (try? placement.next(besides: placement.staying(situation.planned))) != nil
        else { return nil }
        return .act(
            ClusterAction(
                stuck.id.isEmpty ? .retire : .remove, stuck.name, id: stuck.id, for: .placement,
                because: "machine \(stuck.hostName) is drained, and \(stuck.name) does not run there"))
    }

    /// Moves a member to a better host: another one joins there, and then this one leaves.
    var relocation: Decision? {
        guard let placement = situation.placement, situation.planned.count == situation.size, situation.allServe,
            let move = placement.nextMove(of: situation.planned)
        else { return nil }
        let place: String = move.target == move.source ? "another address" : "machine \(move.target)"
        return add(because: "\(move.member) moves to \(place), because \(move.reason)")
    }

    /// Adds a member; on another host only after the members connect to each other with TLS.
    func add(because reason: String) -> Decision? {
        if let doubt = RepairPlan(situation: situation).doubt { return doubt }
        guard let placement = situation.placement else { return .extend(because: reason) }
        let target: HostView
        do throws(ChangeRefusal) {
            target = try placement.next(besides: placement.staying(situation.planned))
        } catch {
            return .lacking(error, error.description)
        }
        guard !target.isOwn else { return .extend(because: reason) }
        guard situation.spec.tls != nil else { return .requireTLS(because: reason) }
        // The steps below change the connections.
        return situation.planned.allSatisfy { $0.isMoved(toTLS: true) } ? .extend(because: reason) : nil
    }
}

extension ClusterPlan.Decision {
    /// The decision without a host for a member: a Pod comes by itself, and a machine needs a person.
    static func lacking(_ refusal: ChangeRefusal, _ message: String) -> ClusterPlan.Decision {
        refusal.reason == Placement.waiting
            ? .hold(reason: refusal.reason, message) : .stop(reason: refusal.reason, message)
    }
}
