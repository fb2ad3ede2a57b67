import Model
import Plans

/// A fleet whose clusters restart one member after the other within the real budget of disruption.
///
/// Its clusters are a few fields, and no records with passes: a rollout takes hours, and real passes over a thousand
/// clusters would take as long as all other scenarios together. ``RolloutScenario`` has a few whole clusters.
final class WaveFleet {
    /// What the new release does to a cluster.
    enum Harm: String, CaseIterable {
        case finding, slower, crash, failure, silence
    }

    struct Cluster {
        var subject: WaveSubject
        let hosts: [Int]
        let harm: Harm?
        /// The time of a read with the old release.
        let read: Duration
        /// The version of each member.
        var versions: [String]
        /// The member that restarts, and when it serves again.
        var restart: (member: Int, end: Timestamp)?
        /// Since when all members run the new release.
        var newSince: Timestamp?
        /// Whether a member waits for its defragmentation.
        var needsCare: Bool = false
    }

    static let (old, new, other) = ("3.5.16", "3.5.30", "3.5.21")

    let limits: DisruptionLimits
    var clusters: [Cluster] = []
    private let life: Life
    private var ledger: DisruptionLedger = DisruptionLedger()

    init(clusters count: Int, hosts: Int, isBad: Bool, in life: Life) {
        self.life = life
        limits = DisruptionLimits(perHost: 1, perZone: max(2, hosts / 10))
        let offset = life.draw(0...9)
        for number in 0..<count {
            var record = EtcdCluster()
            record.metadata = ObjectMeta(name: "c\(number)")
            (record.metadata.uid, record.metadata.generation) = ("\(10_000_000 + number)-uid", 1)
            record.metadata.labels = ["fleet": "a", EtcdRollout.importanceLabel: String(life.draw(0...999))]
            (record.spec.version, record.spec.size) = (Self.old, 3)
            (record.status.phase, record.status.observedGeneration) = (.running, 1)
            record.status.members = [MemberStatus()]
            let first = life.draw(0...hosts - 1)
            clusters.append(
                Cluster(
                    subject: WaveSubject(record), hosts: (0..<3).map { (first + $0) % hosts },
                    harm: isBad && number % 10 == offset ? life.pick(Harm.allCases) : nil,
                    read: .milliseconds(life.draw(1...12)), versions: Array(repeating: Self.old, count: 3)))
        }
    }

    /// Another controller leads: it knows only the stored records.
    func changeLeader() {
        ledger = DisruptionLedger()
        for index in clusters.indices {
            clusters[index].subject.reads = RecentReads()
            ledger.note(stored: clusters[index].subject.cluster.status.disruption, of: String(index), at: life.now)
        }
    }

    /// Changes the version in the spec of a cluster.
    func set(_ version: String, of index: Int) {
        clusters[index].subject.cluster.spec.version = version
        clusters[index].subject.cluster.metadata.generation? += 1
    }

    /// One pass over each cluster, of which `lost` percent are not stored.
    func pass(lost: Int) {
        for index in clusters.indices {
            work(on: index, isStored: lost == 0 || !life.chance(lost))
            observe(&clusters[index])
        }
        let down = clusters.compactMap { cluster in cluster.restart.map { cluster.hosts[$0.member] } }
        let (perHost, perZone) = (Dictionary(grouping: down) { $0 }, Dictionary(grouping: down) { $0 % 3 })
        life.require(
            perHost.values.allSatisfy { $0.count <= limits.perHost ?? 0 }
                && perZone.values.allSatisfy { $0.count <= limits.perZone ?? 0 }, .withinBudget,
            "members restart on the hosts \(down.sorted())")
    }

    private func work(on index: Int, isStored: Bool) {
        let wanted = clusters[index].subject.cluster.spec.version ?? ""
        let metadata = clusters[index].subject.cluster.metadata
        guard
            metadata.generation != clusters[index].subject.cluster.status.observedGeneration
                || clusters[index].needsCare
        else { return }
        var (cluster, key) = (clusters[index], String(index))
        var status = cluster.subject.cluster.status
        func show(_ isUnderway: ConditionStatus, _ reason: String, _ message: String) {
            status.conditions.set(
                Condition(.progressing, isUnderway, reason: reason, message: message), at: life.now,
                generation: metadata.generation)
        }
        ledger.note(stored: status.disruption, of: key, at: life.now)
        if let restart = cluster.restart {
            guard life.now >= restart.end, isStored else { return }
            (cluster.versions[restart.member], cluster.needsCare) = (wanted, false)
            (cluster.restart, status.disruption) = (nil, nil)
        } else if let member = cluster.versions.firstIndex(where: { $0 != wanted }) ?? (cluster.needsCare ? 0 : nil) {
            if cluster.harm == .failure, wanted == Self.new, member == 1 {
                status.disruption = nil
                show(.false, "MemberEnded", "the member ended with the new version")
            } else if status.disruption?.state == .active, status.disruption?.member == String(member) {
                cluster.restart = (member, life.now + .seconds(life.draw(10...50)))
                show(.true, "Version", "a member restarts")
            } else {
                let host = cluster.hosts[member]
                let request = ClusterDisruption(
                    String(member), for: .version, hosts: ["h\(host)"], zones: ["z\(host % 3)"],
                    at: status.disruption?.requestTime ?? life.now)
                let answer = ledger.ask(request, for: key, within: limits, at: life.now)
                guard isStored else { return life.count("lost answer of the budget") }
                status.disruption = answer
                show(.true, answer.state == .active ? "Version" : ClusterDisruption.waitReason, answer.message)
            }
        } else {
            (status.observedGeneration, status.disruption) = (metadata.generation, nil)
            show(.false, "UpToDate", "")
            cluster.newSince = wanted == Self.new ? cluster.newSince ?? life.now : nil
        }
        ledger.note(stored: status.disruption, of: key, at: life.now)
        cluster.subject.cluster.status = status
        clusters[index] = cluster
    }

    /// The harm that shows now; it takes a while, so only a soak finds it.
    func visibleHarm(of cluster: Cluster) -> Harm? {
        cluster.newSince.map { life.now - $0 >= .seconds(90) } ?? false ? cluster.harm : nil
    }

    private func observe(_ cluster: inout Cluster) {
        let harm = visibleHarm(of: cluster)
        cluster.subject.isStale = harm == .silence
        guard harm != .silence else { return }
        if harm == .crash { cluster.subject.cluster.status.members[0].restarts += 1 }
        cluster.subject.findings = harm == .finding ? [Finding(.memberLags, .warning, "a member lags", remedy: "")] : []
        cluster.subject.runs = [
            WaveSubject.Run(name: "health", type: .health, time: life.now, verdict: .healthy, isRequested: false)
        ]
        cluster.subject.reads.note(cluster.read * (harm == .slower ? 50 : 1), at: life.now)
    }
}
