import ControllerRuntime
import Etcd
import Inspectors
import Members
import Model
import Observers
import Plans
import Transport

/// Compares the members before and during a change of the etcd version, and measures their reads.
struct RolloutChecker: Job {
    static let name: String = "check of the members"
    private static let reads = 15
    private static let attempts = 3
    /// How long reads must stay slow to count as a regression, which stops the change until the spec changes.
    private static let patience: Duration = .seconds(30)

    let cluster: EtcdCluster
    /// The time of reads before the change; slower ones are measured again, because a busy moment is no regression.
    let before: Int64?
    /// The versions that must accept the flags of the spec.
    let versions: [String]
    let access: ClusterAccess
    let consistency: ConsistencyObserver
    let finder: MemberFinder
    let engine: HTTPEngine
    let installed: InstalledEtcd

    var name: String { Self.name }

    /// The result, whose verdict is Unknown if the members cannot be compared.
    @concurrent func run(_ handle: JobHandle<Never>) async -> ChangeResult {
        let start: Timestamp = handle.clock.now
        do {
            return ChangeResult(check: try await compare(at: start, handle.clock))
        } catch {
            var check = RolloutCheck(time: start, verdict: .unknown, message: "\(error)")
            if (error as? AccessProblem)?.reason == "VersionMissing" { check.missingVersion = check.message }
            return ChangeResult(check: check)
        }
    }

    private func compare(at start: Timestamp, _ clock: any JobClock) async throws -> RolloutCheck {
        let objection = try await objection()
        var target = try await access.target(for: cluster)
        // A version that has made the reads slow must be judged, so that it is taken back.
        target.slowLimit = max(target.slowLimit, .seconds(5))
        var budget = ComparisonBudget()
        let observation = await consistency.observe(
            target, named: cluster.displayName, timeout: .seconds(60), budget: &budget)
        let judgement = ConsistencyInspector(
            thresholds: cluster.spec.inspections[.consistency].thresholds, cluster: cluster
        ).inspect(observation)
        var check = RolloutCheck(
            time: start, verdict: judgement.verdict, message: judgement.message, objection: objection)
        // Only a good result is still used when it is old.
        let patience: Duration = check.isGood ? Self.patience : .zero
        for member in observation.members where !member.isLearner {
            let client = try finder.client(for: member.endpoint, of: target)
            check.reads[member.name] = await time(through: client, patience: patience, clock)
        }
        if let next = versions.first.flatMap({ EtcdVersion($0) }) {
            check.v2Keys = try await v2Keys(before: next, of: target)
            if check.isGood, cluster.spec.rehearses(cluster.status.rollout) {
                check.rehearsal = try await installed.rehearse(next, for: cluster)
            }
        }
        return check
    }

    /// The keys at the top of the v2 store that stop a version; only members with `--enable-v2` show them.
    private func v2Keys(before next: EtcdVersion, of target: ClusterTarget) async throws -> [String] {
        let member = cluster.plannedMembers.first { ($0.settings?.args["enable-v2"] ?? "false") != "false" }
        // The flag is removed with the first version on the way, and later ones do not show the keys any more.
        guard let member, let wanted = EtcdVersion(cluster.spec.version ?? ""),
            max(next, wanted) >= EtcdVersion(3, 6, 0)
        else { return [] }
        let endpoint = try finder.client(for: cluster.status.address(of: member), of: target).endpoint
        let client = EtcdV2Client(engine: engine, endpoint)
        defer { client.close() }
        do {
            return try await client.get(.root).node.children.map { "\($0.path)".inert }
        } catch {
            // The v2 store has users of its own. If it has keys, the first member gets its former version back.
            guard [.unauthorized, .disabled].contains(error.code) else { throw error }
            return []
        }
    }

    private func objection() async throws -> FlagObjection? {
        for version in versions {
            // No member is restarted before all hosts have the versions.
            try await installed.provide(version, for: cluster)
            if let found = try await installed.objection(toFlagsOf: cluster, by: version) { return found }
        }
        return nil
    }

    /// The median time of linearizable reads in microseconds; nil if some fail.
    ///
    /// Slow reads are measured again for at least `patience`, and the best median counts.
    private func time(through client: EtcdClient, patience: Duration, _ clock: any JobClock) async -> Int64? {
        var best: Int64?
        var attempt = 0
        let deadline = clock.instant + patience
        while !Task.isCancelled, attempt < Self.attempts || (best != nil && clock.instant < deadline) {
            if attempt > 0 { try? await clock.sleep(for: .seconds(1)) }
            attempt += 1
            var times: [Int64] = []
            for _ in 0..<Self.reads {
                let start = clock.instant
                guard (try? await client.count(.key("health"), timeout: .seconds(3))) != nil else { break }
                times.append(Int64((clock.instant - start) / .microseconds(1)))
            }
            guard times.count == Self.reads else { continue }
            let median = times.sorted()[Self.reads / 2]
            best = min(best ?? median, median)
            guard let before, let best, best > RolloutCheck.limit(before: before) else { break }
        }
        return best
    }
}
