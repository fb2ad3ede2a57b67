public import ControllerRuntime
import Members
public import Model
import Nodes
import Plans
import Store

/// Keeps the record of each machine up to date: asks the machine what it has, and notes when it does not answer.
public struct HostReconciler: Reconciler {
    /// How often a machine is asked.
    static let interval = Duration.seconds(10)
    /// How long a machine may take to answer.
    private static let patience = Duration.seconds(5)
    /// How often members that were replaced while their machine was away are looked for.
    private static let searchInterval = Duration.seconds(60)
    /// A larger difference between two clocks is worth an event, in milliseconds.
    ///
    /// Leases and certificates depend on the time.
    private static let clockLimit: Int64 = 5000

    let services: ControllerServices

    /// Creates the reconciler.
    public init(services: ControllerServices) {
        self.services = services
    }

    /// Asks a machine once, and writes the answer into its status.
    public func reconcile(_ record: inout EtcdHost) async throws -> Outcome {
        let before = record
        let hosts = services.local.hosts
        if record.metadata.name == hosts.own.name {
            for name in hosts.others where try await services.store.find(EtcdHost.self, named: name) == nil {
                hosts.remove(name)
            }
            // After an error, the next pass tries again.
            try? await HostLedger(store: services.store).update()
        }
        do {
            let host = try hosts.connect(record)
            let (facts, offset) = try await ask(host)
            let members = record.spec.drained ? try await members(on: record.metadata.name) : []
            note(facts, offset, members, in: &record)
            hosts.put(record, silence: nil)
        } catch  where !(error is CancellationError) {
            let missing = try await members(on: record.metadata.name)
            noteSilence("\(error)".withoutFullStop, missing.count, in: &record)
            hosts.put(record, silence: "\(error)".withoutFullStop, missing: missing)
        }
        record.status.observedGeneration = record.metadata.generation
        report(record, since: before)
        if hosts.all.count > 1, isNews(record, since: before) { try await wakeClusters() }
        if hosts.beginSearch(on: record.metadata.name, every: Self.searchInterval),
            let host = hosts[record.metadata.name]
        {
            let isDone = try await FormerMembers(services: services, host: host).retire()
            if !isDone { hosts.repeatSearch(on: record.metadata.name) }
        }
        let isMoving = record.status.conditions[.ready]?.reason == "Draining"
        return .again(after: isMoving ? .seconds(2) : Self.interval, because: "the machine is asked again")
    }

    /// Whether only measured figures and times changed.
    public func isRoutine(_ record: EtcdHost, since base: EtcdHost) -> Bool {
        let (old, new) = (base.status, record.status)
        var quiet = new
        Routine.keep(old.observedTime, in: &quiet.observedTime)
        Routine.keep(old.disk, in: &quiet.disk)
        Routine.keep(old.memory, in: &quiet.memory)
        Routine.keep(old.fsyncDuration, in: &quiet.fsyncDuration)
        Routine.keep(old.clockOffset, in: &quiet.clockOffset)
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        return quiet == old
    }

    // MARK: The machine

    /// Asks a machine for its facts and for its clock, as milliseconds ahead of this one.
    private func ask(_ host: any MemberHost) async throws -> (facts: EtcdHostStatus, offset: Int64?) {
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
        // A machine reads its clock last, so the time that its disk takes is no difference of the clocks.
        return (facts, facts.observedTime.map { Int64(($0 - Timestamp.now).seconds * 1000) })
    }

    private func note(
        _ facts: EtcdHostStatus, _ offset: Int64?, _ members: [String], in record: inout EtcdHost
    ) {
        let old = record.status
        record.status = facts
        record.status.observedTime = .now.wholeSeconds
        // The clock of the controller's own machine is the same one.
        record.status.clockOffset = record.metadata.name == services.local.hosts.own.name ? nil : offset
        record.status.certificateExpires = facts.certificateExpires ?? old.certificateExpires
        record.status.conditions = old.conditions
        let (reason, message) =
            if !record.spec.drained {
                ("Answers", "the machine answers")
            } else if members.isEmpty {
                ("Drained", "the machine has no members")
            } else {
                ("Draining", "members that still have to move: \(members.joined(separator: ", "))")
            }
        record.status.conditions.set(
            Condition(.ready, .true, reason: reason, message: message), at: .now,
            generation: record.metadata.generation)
    }

    /// The members on a silent machine may still serve, so their state is unknown.
    private func noteSilence(_ problem: String, _ members: Int, in record: inout EtcdHost) {
        let what = members == 0 ? "" : "; the state of its \(members == 1 ? "member" : "\(members) members") is unknown"
        record.status.conditions.set(
            Condition(.ready, .unknown, reason: "NoAnswer", message: problem + what), at: .now,
            generation: record.metadata.generation)
    }

    // MARK: Clusters

    /// The members that records place on a machine, as `orders-1 of default/orders`.
    private func members(on name: String) async throws -> [String] {
        try await services.store.list(EtcdCluster.self).flatMap { cluster in
            let obstacle = cluster.status.conditions[.placed].flatMap {
                $0.reason == "NoMachineFits" ? $0.message : nil
            }
            return cluster.plannedMembers.filter { $0.machine == name }.map { member in
                "\(member.name) of \(cluster.displayName)" + (obstacle.map { " (\($0))" } ?? "")
            }
        }
    }

    private func isNews(_ record: EtcdHost, since before: EtcdHost) -> Bool {
        record.status.observedGeneration != before.status.observedGeneration
            || record.status.conditions[.ready]?.status != before.status.conditions[.ready]?.status
            || record.status.etcdVersions != before.status.etcdVersions
    }

    private func wakeClusters() async throws {
        for cluster in try await services.store.list(EtcdCluster.self) where cluster.spec.provider == .local {
            services.wakeups.wake(RecordID(of: cluster))
        }
    }

    private func report(_ record: EtcdHost, since before: EtcdHost) {
        let (old, new) = (before.status.conditions[.ready], record.status.conditions[.ready])
        let limit = Self.clockLimit
        if let offset = record.status.clockOffset, abs(offset) > limit, abs(before.status.clockOffset ?? 0) <= limit {
            services.events.warning(
                record, "ClockDiffers",
                "the clock is \(abs(offset) / 1000)s \(offset > 0 ? "ahead of" : "behind") the controller's; synchronize "
                    + "both, for example with chrony")
        }
        guard old?.status != new?.status, let new else { return }
        if new.status != .true {
            services.events.warning(record, "HostSilent", new.message)
        } else if old != nil {
            services.events.normal(record, "HostAnswers", new.message)
        }
    }
}

/// A machine that gave no answer in time.
private struct AnswerMissing: Error, CustomStringConvertible {
    let limit: Duration

    var description: String { "it did not answer within \(limit.goText)" }
}
