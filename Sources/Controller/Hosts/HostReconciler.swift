import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Services
import Store

/// Keeps the record of each host up to date: asks the host what it has, and notes when it does not answer.
struct HostReconciler: Reconciler {
    let reader: HostReader
    let executor: HostExecutor
    let events: EventRecorder

    /// Asks a host once, and writes the answer into its status.
    func reconcile(_ record: inout EtcdHost) async throws -> Outcome {
        if record.metadata.name == reader.hosts.own.name { try await executor.noteRemovedHosts() }
        let facts = try await reader.facts(of: record)
        return try await executor.take(HostStep.step(record, facts, now: .now), &record, events: events) ?? .settled
    }

    /// Whether only measured figures and times changed.
    func isRoutine(_ record: EtcdHost, since base: EtcdHost) -> Bool {
        let (old, new) = (base.status, record.status)
        var quiet = new
        Routine.keep(old.observedTime, in: &quiet.observedTime)
        Routine.keep(old.disk, in: &quiet.disk)
        Routine.keep(old.diskLoad, in: &quiet.diskLoad)
        Routine.keep(old.memory, in: &quiet.memory)
        Routine.keep(old.fsyncDuration, in: &quiet.fsyncDuration)
        Routine.keep(old.clockOffset, in: &quiet.clockOffset)
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        return quiet == old
    }
}

/// Asks a host what it has.
struct HostReader: Sendable {
    /// How long a host may take to answer.
    private static let patience: Duration = .seconds(5)

    let store: RecordStore
    let hosts: HostBoard
    let pools: PoolBoard

    /// The facts of a pass; a host that cannot be connected or asked is silent.
    func facts(of record: EtcdHost) async throws -> HostFacts {
        let answer: HostFacts.Answer
        let needsClusters: Bool
        do {
            let host = try hosts.connect(record)
            let mayAnswer = pools.sighting(of: record)?.mayAnswer(record) ?? true
            (answer, needsClusters) = (
                mayAnswer ? try await ask(host) : .silence("its Pod does not run"), record.spec.drained
            )
        } catch  where !(error is CancellationError) {
            (answer, needsClusters) = (.silence("\(error)".withoutFullStop), true)
        }
        var facts = HostFacts(
            answer: answer, isOwn: record.metadata.name == hosts.own.name, hasChoice: hosts.hasOthers)
        facts.releases = try await store.readable(EtcdRelease.self).objects.map(\.spec)
        facts.pod = pools.sighting(of: record)
        facts.isFirstCall = hosts.awaitsFirstCall(record.metadata.name)
        if let pod = record.spec.pod {
            let cluster = try await store.find(EtcdCluster.self, named: pod.name, in: pod.namespace)
            facts.clusters = [cluster].compactMap(\.self)
        } else if needsClusters || !facts.removedReleases.isEmpty {
            facts.clusters = try await store.list(EtcdCluster.self)
        }
        facts.reserved = hosts.reserved(on: record.metadata.name)
        return facts
    }

    /// Asks a host for its facts and for its clock, as milliseconds ahead of this one.
    private func ask(_ host: any MemberHost) async throws -> HostFacts.Answer {
        let facts = try await withThrowingTaskGroup(of: EtcdHostStatus?.self) { group in
            group.addTask { try await host.facts() }
            group.addTask {
                try await Task.sleep(for: Self.patience)
                return nil
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
        guard let facts else { throw AnswerMissing(limit: Self.patience) }
        // A host reads its clock last, so the time that its disk takes is no difference of the clocks.
        return .status(facts, clockOffset: facts.observedTime.map { Int64(($0 - Timestamp.now).seconds * 1000) })
    }
}

/// Performs what follows from the answer of a host.
struct HostExecutor: EffectExecutor {
    /// How often members that were replaced while their host was away are looked for.
    private static let searchInterval: Duration = .seconds(60)

    let store: RecordStore
    let hosts: HostBoard
    let formerMembers: FormerMembers
    let wakeups: Wakeups

    func perform(_ effect: HostEffect, for record: EtcdHost) async throws {
        switch effect {
        case .publish(let silence, let missing): hosts.put(record, silence: silence, missing: missing)
        case .wakeClusters:
            if let pod = record.spec.pod {
                let kind = pod.purpose == .member ? EtcdCluster.kind : EtcdGateway.kind
                return wakeups.wake(RecordID(kind, namespace: pod.namespace, name: pod.name))
            }
            for cluster in try await store.list(EtcdCluster.self) where cluster.spec.provider == .local {
                wakeups.wake(RecordID(of: cluster))
            }
        // After an error, the next pass tries again.
        case .removeRelease(let version): try? await hosts[record.metadata.name]?.releases.remove(version)
        case .retireFormerMembers:
            let name = record.metadata.name
            guard hosts.beginSearch(on: name, every: Self.searchInterval), let host = hosts[name] else { return }
            if try await !formerMembers.retire(on: host) { hosts.repeatSearch(on: name) }
        }
    }

    /// Forgets the hosts whose records were deleted, which get no pass of their own.
    func noteRemovedHosts() async throws {
        for name in hosts.others where try await store.find(EtcdHost.self, named: name) == nil { hosts.remove(name) }
        // After an error, the next pass tries again.
        try? await HostLedger(store: store).update()
    }
}

/// A host that gave no answer in time.
private struct AnswerMissing: Error, CustomStringConvertible {
    let limit: Duration

    var description: String { "it did not answer within \(limit.goText)" }
}
