package import Model
import Hosts
package import Plans
import Synchronization

/// Performs every ``MemberEffect``: nothing else starts or stops a member, or moves its data.
package struct MemberExecutor: Sendable {
    let hosts: HostBoard
    let processes: MemberProcesses
    let staging: SnapshotStaging
    let planned: PendingPlans

    /// Performs an effect.
    ///
    /// - Throws: `AccessProblem` if a version is not installed or a host has no record; errors of the hosts.
    package func perform(_ effect: MemberEffect, for cluster: EtcdCluster) async throws {
        _ = try await outcome(of: effect, for: cluster)
    }

    /// Performs an effect, and returns for a retirement what was done, as the message of an event.
    package func outcome(of effect: MemberEffect, for cluster: EtcdCluster) async throws -> String {
        switch effect {
        case .run(let peers):
            try await reserve(cluster)
            planned[cluster.metadata.uid] = nil
            try await start(MemberLaunch.all(in: cluster, joining: peers), of: cluster, isFenced: false)
        case .runFenced(let fence):
            try await reserve(cluster)
            try await start(MemberLaunch.all(in: cluster, behind: fence), of: cluster, isFenced: true)
        case .restart(let member, let isCapturing): try await restart(member, of: cluster, capturingStack: isCapturing)
        case .leaveAlone: try await leaveAlone(cluster)
        case .stop(let grace): try await stop(cluster, grace: grace)
        case .stopReachable: try await stopIfReachable(cluster.hostedMembers, of: cluster)
        case .stopMember(let member): try await stopIfReachable([member], of: cluster)
        case .retire(let member, let cause, let reason):
            return try await retire(member, of: cluster, for: cause, reason: reason)
        case .retireFormer(let member): return try await retire(member, of: cluster)
        case .quarantineData(let reason, let isComplete):
            try await quarantineData(cluster, reason: reason, isComplete ? .complete : .partial)
        case .quarantineFormerData:
            for host in hosts.all(for: cluster) {
                try await hosts.reach(host.name) { try await quarantineFormerData(of: cluster, on: $0) }
            }
        case .disposeOfData: try await disposeOfData(of: cluster)
        case .giveUpMembers(let reason): try await giveUpMembers(of: cluster, reason: reason)
        case .handOver: try await handOver(cluster)
        case .takeBack(let uid): try await takeBack(cluster, from: uid)
        case .removeStaging: try await staging.removeStaging(of: cluster)
        case .reserve: try await reserve(cluster)
        case .releaseFence(let fence): try await release(fence: fence, of: cluster)
        case .retirePorts(let member):
            _ = try? await hosts.reach(member.hostName) { try await $0.retirePorts([member].ports()) }
        case .releaseOtherPeerURL(let member):
            let port = member.otherPeerURL.split(separator: ":").suffix(1).compactMap { Int($0) }
            _ = try? await hosts.reach(member.hostName) { try await $0.releasePorts(port) }
        }
        return ""
    }

    // MARK: Processes

    /// Starts the members whose processes do not run, and throws the first error at the end.
    private func start(_ launches: [MemberLaunch], of cluster: EtcdCluster, isFenced: Bool) async throws {
        var problem: (any Error)?
        for launch in launches {
            let spec = processes.spec(of: launch.member, in: cluster, by: launch)
            do {
                // A cluster that serves replaces a member whose host has no record; one that is restored cannot.
                if isFenced { _ = try hosts.host(of: launch.member) }
                try await hosts.reach(launch.member.hostName) { host in
                    // A running member would get the certificates and the limits of a record that may be older.
                    if cluster.isUnconfirmed, try await host.observe([spec]).first?.state.isRunning ?? false {
                        try await host.leaveAlone(spec)
                    } else {
                        try await start(spec, on: host)
                    }
                }
            } catch  where !(error is CancellationError) {
                // A learner that does not start has a finding, and must not hold up the voting members.
                if !cluster.status.hasLearner(named: launch.member.name) { problem = problem ?? error }
            }
        }
        if let problem { throw problem }
    }

    private func start(_ spec: MemberSpec, on host: any MemberHost) async throws {
        _ = try await hosts.using(spec.version, on: host) { try await host.ensureRunning(spec) }
    }

    private func restart(_ member: MemberStatus, of cluster: EtcdCluster, capturingStack: Bool) async throws {
        let (host, spec) = (try hosts.host(of: member), processes.spec(of: member, in: cluster))
        // A member is not stopped before its host has the program that it gets.
        _ = try await hosts.version(spec.version, on: host)
        if capturingStack { try await host.writeStacks(of: spec.identity) }
        try await host.stop(spec.identity, grace: MemberEffect.stopGrace)
        try await start(spec, on: host)
    }

    private func leaveAlone(_ cluster: EtcdCluster) async throws {
        try await reserve(cluster)
        for member in cluster.hostedMembers {
            let spec = processes.spec(of: member, in: cluster)
            try await hosts.reach(member.hostName) { try await $0.leaveAlone(spec) }
        }
    }

    private func stop(_ cluster: EtcdCluster, grace: Duration = MemberEffect.stopGrace) async throws {
        try await withThrowingTaskGroup { group in
            for (host, members) in try hosts.placed(cluster) {
                for identity in members.map({ cluster.identity(of: $0) }) {
                    group.addTask { try await host.stop(identity, grace: grace) }
                }
            }
            try await group.waitForAll()
        }
        try await stopIfReachable(cluster.status.learners, of: cluster)
    }

    private func stopIfReachable(_ members: [MemberStatus], of cluster: EtcdCluster) async throws {
        for member in members {
            let identity = cluster.identity(of: member)
            try await hosts.reach(member.hostName) { try await $0.stop(identity, grace: MemberEffect.stopGrace) }
        }
    }

    // MARK: Data

    private func retire(
        _ member: MemberStatus, of cluster: EtcdCluster, for cause: ClusterAction.Cause, reason: String
    ) async throws -> String {
        let identity = cluster.identity(of: member)
        // Of these only the newest is kept, and no recovery prefers it to an older, complete copy.
        let copy: Quarantine.Copy? = member.isIncompleteLearner(of: cluster) ? .partial : nil
        let place = try await hosts.reach(member.hostName) { host in
            try await host.stop(identity, grace: MemberEffect.stopGrace)
            return try await host.quarantine(identity, reason: reason, copy: copy, record: nil)?.path
        }
        guard let place else {
            guard cause != .repair else {
                throw ChangeRefusal(
                    reason: "HostSilent",
                    description: "machine \(member.hostName) does not answer, and the data of \(member.name) must be "
                        + "quarantined there before a new member starts")
            }
            return "\(member.name) is stopped and its data is quarantined when machine \(member.hostName) answers again"
        }
        return "stopped \(member.name)" + (place.map { "; its data is in quarantine: \($0)" } ?? "")
    }

    private func retire(_ member: FormerMember, of cluster: EtcdCluster) async throws -> String {
        let host = try hosts.named(member.host)
        let owner = MemberIdentity(
            cluster: cluster.displayName, clusterUID: cluster.metadata.uid, incarnation: member.incarnation,
            member: member.name)
        try await host.stop(owner, grace: MemberEffect.stopGrace)
        let entry = try await host.quarantine(owner, reason: member.reason, copy: nil, record: nil)
        try? await host.retirePorts(member.ports)
        return member.reason + (entry.map { "; its data is in quarantine there: \($0.path)" } ?? "")
    }

    private func quarantineData(_ cluster: EtcdCluster, reason: String, _ copy: Quarantine.Copy) async throws {
        try await stop(cluster)
        for member in cluster.plannedMembers {
            try await hosts.host(of: member).quarantine(
                cluster.identity(of: member), reason: reason, copy: copy, record: nil)
        }
    }

    private func quarantineFormerData(of cluster: EtcdCluster, on host: any MemberHost) async throws {
        for place in try await host.examine(cluster.displayName).map(\.home.place) where place.count == 4 {
            guard place[2] != cluster.status.incarnation else { continue }
            let former = MemberIdentity(
                cluster: cluster.displayName, clusterUID: cluster.metadata.uid, incarnation: place[2], member: place[3])
            try await host.stop(former, grace: MemberEffect.stopGrace)
            try await host.quarantine(former, reason: Self.recoveryReason(of: cluster), copy: nil, record: nil)
        }
    }

    /// The words must not change: they mark the homes that were in use until a recovery.
    private static func recoveryReason(of cluster: EtcdCluster) -> String {
        "EtcdCluster \(cluster.displayName) was created again from other data"
    }

    private static func deletionReason(of cluster: EtcdCluster) -> String {
        "EtcdCluster \(cluster.displayName) was deleted"
    }

    /// Keeps the record with the data from before an unfinished recovery, in place of the new members' copies.
    private func keepDataBeforeRecovery(of cluster: EtcdCluster) async throws {
        try await perform(.quarantineFormerData, for: cluster)
        let finder: RemainsFinder = RemainsFinder(hosts: hosts, processes: processes, staging: staging)
        // Data that a repair had put aside before returns only if the user has chosen it.
        let homes: [RemainsFinder.StoredHome] = try await finder.storedData(of: cluster).filter { name, home in
            home.entry.reason == Self.recoveryReason(of: cluster) || home.entry.record != nil
                || name == cluster.status.recovery?.approved
        }.map(\.value)
        guard let incarnation = homes.first?.entry.owner?.incarnation,
            let former = InterruptedRebuild.beforeRecovery(cluster, incarnation: incarnation)
        else { return }
        let reason: String = Self.deletionReason(of: cluster)
        try await quarantineCopies(of: cluster)
        for (host, entry) in homes where entry.record == nil {
            guard let owner = entry.owner else { continue }
            // A host writes a note only with a move, which also begins the time in quarantine again.
            try await host.takeBack(entry.name, for: owner)
            try await host.quarantine(owner, reason: reason, copy: nil, record: former.document.json)
        }
    }

    /// Puts the last complete copy of a migration back into the homes, if all members have it.
    private func returnCompleteCopy(of cluster: EtcdCluster) async throws {
        var copies: [(host: any MemberHost, entry: String, owner: MemberIdentity)] = []
        for member in cluster.plannedMembers {
            let owner: MemberIdentity = cluster.identity(of: member)
            guard let host = hosts[member.hostName],
                let entry = try await host.quarantined().last(where: { $0.owner == owner && $0.copy == .complete })
            else { return }
            copies.append((host, entry.name, owner))
        }
        try await quarantineCopies(of: cluster)
        for (host, entry, owner) in copies { try await host.takeBack(entry, for: owner) }
    }

    /// Moves the unfinished homes of a deleted cluster aside; a host that was removed does not hold that up.
    private func quarantineCopies(of cluster: EtcdCluster) async throws {
        for (host, members) in try hosts.placed(cluster) {
            for member in members {
                try await host.quarantine(
                    cluster.identity(of: member), reason: Self.deletionReason(of: cluster), copy: .partial, record: nil)
            }
        }
    }

    private func disposeOfData(of cluster: EtcdCluster) async throws {
        if cluster.spec.deletionPolicy == .retain {
            if cluster.isRecoveryBegun { try await keepDataBeforeRecovery(of: cluster) }
            if InterruptedRebuild.isBetweenCopies(cluster) { try await returnCompleteCopy(of: cluster) }
        }
        for (host, member) in try hosts.placed(cluster).flatMap({ place in place.members.map { (place.host, $0) } }) {
            let identity = cluster.identity(of: member)
            switch cluster.spec.deletionPolicy {
            case .retain:
                try await host.quarantine(
                    identity, reason: Self.deletionReason(of: cluster), copy: nil,
                    record: cluster.isDrill ? nil : cluster.document.json)
            case .delete: try await host.destroy(identity)
            }
            processes.forget(identity)
        }
        try await releaseReservations(of: cluster)
    }

    private func giveUpMembers(of cluster: EtcdCluster, reason: String) async throws {
        for member in cluster.hostedMembers {
            let identity: MemberIdentity = cluster.identity(of: member)
            try await hosts.host(of: member).quarantine(identity, reason: reason, copy: nil, record: nil)
            processes.forget(identity)
        }
        try await releaseReservations(of: cluster)
    }

    private func releaseReservations(of cluster: EtcdCluster) async throws {
        planned[cluster.metadata.uid] = nil
        hosts.ledger.withLock { $0.forget(clusterWith: cluster.metadata.uid) }
        for (host, members) in try hosts.placed(cluster) {
            let ports = members.ports(with: cluster.status.restore?.fence)
            // The cluster of a trial restore never had clients.
            if cluster.isDrill {
                try await host.releasePorts(ports)
            } else {
                try await host.retirePorts(ports)
            }
        }
    }

    private func handOver(_ cluster: EtcdCluster) async throws {
        if cluster.plannedMembers.contains(where: \.usesTLS) { try await stop(cluster) }
        for member in cluster.hostedMembers {
            try await hosts.host(of: member).handOver(to: cluster.identity(of: member))
        }
    }

    private func takeBack(_ cluster: EtcdCluster, from uid: String) async throws {
        // A learner whose data stays away copies it again.
        let learners = cluster.status.learners.filter { hosts[$0.hostName] != nil && !hosts.isSilent($0.hostName) }
        for member in cluster.plannedMembers + learners {
            let host = try hosts.host(of: member)
            let entries = try await host.quarantined().filter { entry in
                entry.owner?.clusterUID == uid && entry.owner?.member == member.name && entry.record != nil
            }
            for entry in entries { try await host.takeBack(entry.name, for: cluster.identity(of: member)) }
        }
    }

    // MARK: Ports

    private func reserve(_ cluster: EtcdCluster) async throws {
        hosts.ledger.withLock { $0.note(cluster) }
        for (name, members) in cluster.hostedMembers.byHost {
            let ports = members.ports(with: cluster.status.restore?.fence)
            try await hosts.reach(name) { try await $0.reservePorts(ports) }
        }
    }

    private func release(fence: [String: String], of cluster: EtcdCluster) async throws {
        for (name, members) in cluster.plannedMembers.byHost {
            let ports = members.compactMap { fence[$0.name]?.split(separator: ":").last.flatMap { Int($0) } }
            try await hosts.reach(name) { try await $0.releasePorts(ports) }
        }
    }
}
