import Archive
import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading
import Threads

/// Gathers the facts for `RestoreQuestions`, and reports what `restore member` would harm.
struct RestoreObjections {
    /// The database that the command has written; a dry run has none.
    struct Draft {
        let database: String
        /// The raft index of its backup.
        let index: UInt64
    }

    private var facts: NodeFacts
    private let order: RestoreQuestions.Order
    private let plan: StatePlan
    private var logReach: Int64?

    private var questions: RestoreQuestions { RestoreQuestions(facts, order, logReach: logReach) }

    /// Adds the state to the facts, and compares the disk with it.
    init(_ seen: NodeFacts, _ order: RestoreQuestions.Order, _ plan: StatePlan, _ disk: MemberDisk, _ draft: Draft?)
        async throws
    {
        let source: ClusterID? = ClusterID(text: plan.backup.cluster.id)
        facts = seen
        self.order = order
        self.plan = plan
        // No cluster has the ID 0, and a snapshot file names none.
        facts.stored = NodeFacts.Stored(cluster: source ?? 0, revision: plan.revision)
        if let source { facts.history.insert(source) }
        guard let draft else { return }
        if questions.needsComparison {
            facts.comparisons[RestoreQuestions.pair] = try await LineComparer.writes(of: disk, notIn: draft.database)
        } else if facts.disk.revision == nil, source != nil, facts.disk.identity?.cluster == source {
            let writes: Int = try await BlockingTask.run { LogTail(files: disk.logFiles, after: draft.index).writes }
            logReach = plan.backup.content.revision + Int64(writes)
        }
    }

    /// The standbys of the cluster; none if its controller does not answer, because a restore needs no controller.
    static func standbys(of cluster: String, _ options: ConnectionOptions, in session: Session) async throws
        -> [StandbyCopy]
    {
        guard let connection = try? await options.connect(in: session),
            let found = try? await RecoveryRecord(of: cluster, connection)
        else { return [] }
        return try await found.standbys(in: session)
    }

    /// Refuses beside a serving majority, and if the user expects the latest state but another copy may have more.
    func require(isLatest: Bool, recover: ShellCommand) throws {
        let repair: String = "to repair this member with the least loss, run \(recover)"
        if let split {
            throw CommandFailure(
                "\(split); nothing was restored\n\(repair)\nto set the cluster back, stop all members first, or add --force"
            )
        }
        guard isLatest, let loser = questions.losers.first else { return }
        let way: String = if case .standby = loser { "" } else { "\(repair)\n" }
        throw CommandFailure("\(text(of: loser)); nothing was restored\n\(way)to set the cluster back, add --force")
    }

    var warnings: [String] {
        let hidden: String? = facts.sightings.first { $0.distrust != nil }.map {
            "\($0.member.label) still runs, and may serve; stop it before you start this member"
        }
        let loss: String? = questions.losers.first.map { loser in
            if case .standby = loser { return text(of: loser) }
            let isOpen: Bool = questions.ownWrites(of: loser) == .unknown
            return "\(text(of: loser)); the restored cluster \(isOpen ? "may lose" : "loses") these writes"
        }
        return [split, loss, hidden].compactMap(\.self)
    }

    private var split: String? {
        switch questions.split {
        case .serving(let group):
            "a majority still serves (\(group.names.listed)), and this member would become a second cluster"
        case .mayServe(let names):
            "\(names.listed) still run and may serve; this machine has no certificate to ask them"
        case nil: nil
        }
    }

    private func text(of copy: RestoreQuestions.Copy) -> String {
        let restored: String = "the restored revision \(plan.revision)"
        func text(_ name: String, at revision: Int64?) -> String {
            guard let revision else { return "\(name) does not show its revision, and may be newer than \(restored)" }
            return questions.ownWrites(of: copy) == .likely && revision > plan.revision
                ? "\(name) has revision \(revision), which is newer than \(restored)"
                : "\(name) has writes up to revision \(revision), which may be of another history than \(restored)"
        }
        switch copy {
        case .state: return restored
        case .standby(let standby): return standby.warning(beside: plan.revision)
        case .peer(let peer): return text(peer.member.label, at: peer.revision)
        case .disk:
            if let own = facts.comparisons[RestoreQuestions.pair]?.writes, own.count > 0 {
                return "this disk has \(LossText.amount(own)) that \(restored) lacks"
            }
            guard let revision = facts.disk.revision, revision > plan.revision || facts.disk.pending == 0 else {
                return "the write-ahead log on this disk may be newer than \(restored)"
            }
            return text("this disk", at: revision)
        }
    }
}
