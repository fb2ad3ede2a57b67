import Inspectors
package import Model

/// What the controller has finished, failed or rolled back in one pass over a cluster, in the user's terms.
///
/// It is a pure function of the record before and after the pass. The entries are stored in the same commit as the record,
/// so each is stored once. Work that a user or a schedule asked for is planned; all other work is a repair.
package struct FinishedWork {
    let old: EtcdCluster
    let new: EtcdCluster
    private let now: Timestamp
    private var changes: [RecordedChange] = []

    /// The entries of a pass that has turned `old` into `new`.
    package static func entries(of new: EtcdCluster, since old: EtcdCluster, at now: Timestamp) -> [JournalWrite] {
        guard !new.isDrill else { return [] }
        var work: FinishedWork = FinishedWork(old: old, new: new, now: now)
        work.noteOrigin()
        work.noteRecovery()
        // A recovery and a refill give all members new data and settings at once.
        if new.status.incarnation == old.status.incarnation, new.status.clusterID == old.status.clusterID {
            work.noteRollout()
            work.noteMembers()
            work.noteMaintenance()
        }
        work.noteOperation()
        work.noteAutopilot()
        work.noteRest()
        let subject: JournalSubject = JournalSubject(namespace: new.metadata.namespace, name: new.metadata.name)
        return work.changes.map { JournalWrite(subject, .change($0)) }
    }

    var name: String { new.metadata.name }

    /// When the controller began the changes that were under way before the pass.
    var progressStart: Timestamp? {
        old.status.conditions[.progressing].flatMap { $0.status == .true ? $0.lastTransitionTime : nil }
    }

    mutating func add(_ sentence: String, since start: Timestamp?, isPlanned: Bool = true, isDangerous: Bool = false) {
        var change: RecordedChange = RecordedChange(work: sentence, on: new, since: start, until: now)
        change.isPlanned = isPlanned
        change.isDangerous = isDangerous
        changes.append(change)
    }

    private mutating func noteOrigin() {
        guard new.spec.provider == .local, old.status.recovery == nil else { return }
        guard let restore = new.status.restore else {
            guard old.status.clusterID.isEmpty, !new.status.clusterID.isEmpty else { return }
            let members: String = new.status.members.count.counted("member")
            return add("started \(name) with \(members)", since: new.metadata.creationTimestamp)
        }
        // A migration reports its own copy.
        guard restore.phase != old.status.restore?.phase, restore.seeding == 0 else { return }
        let source: String = restore.backup.isEmpty ? "" : " from the backup \(restore.backup)"
        if restore.phase == .succeeded {
            let keys: String = restore.keys.map { ", with \($0.counted("key"))" } ?? ""
            add("restored \(name)\(source)\(keys)", since: restore.startTime)
        } else if restore.phase == .failed {
            add("failed to restore \(name)\(source): \(restore.message)", since: restore.startTime, isDangerous: true)
        }
    }

    private mutating func noteRecovery() {
        guard let recovery = new.status.recovery, old.status.recovery?.phase == .recovering,
            [.succeeded, .failed].contains(recovery.phase)
        else { return }
        let choice: RecoveryChoice? = recovery.choices.first { $0.name == recovery.approved }
        let source: String = "from the \(choice?.isBackup == true ? "backup" : "data of") \(recovery.approved)"
        var sentence: String = "recovered \(name) \(source)" + (choice?.revision.map { ", at revision \($0)" } ?? "")
        if let lost = choice?.lostRevisions, lost > 0 {
            sentence += ", without \(choice?.loss == .exact ? "" : "at least ")\(lost.counted("later revision"))"
        }
        if recovery.phase == .failed { sentence = "failed to recover \(name) \(source)" }
        add(sentence, since: recovery.startTime, isPlanned: false, isDangerous: true)
    }

    private mutating func noteOperation() {
        guard let operation = new.status.operation, operation.state != .running, operation != old.status.operation,
            operation.type != .survey
        else { return }
        guard operation.state == .succeeded else {
            // A recovery that has begun has its own entry.
            guard old.status.recovery?.phase != .recovering else { return }
            return add(
                "failed to \(operation.task): \(operation.message)", since: operation.startTime,
                isPlanned: operation.type != .recover, isDangerous: true)
        }
        guard !operation.done.isEmpty, let deed = deed(of: operation) else { return }
        add(deed, since: operation.startTime)
    }

    private func deed(of operation: ClusterOperation) -> String? {
        let members: String = Set(operation.done).sorted().joined(separator: ", ")
        return switch operation.type {
        case .restart: "restarted \(members)"
        case .defragment: "defragmented \(members)"
        case .moveLeader: "moved the leadership of \(name) to \(new.status.leader)"
        case .compact: "compacted \(name)" + (operation.revision.map { " to revision \($0)" } ?? "")
        case .disarm: "disarmed the alarms of \(name)"
        case .removeMember: "removed the member \(members)"
        case .survey, .recover: nil
        }
    }

    /// Scheduled compactions are routine, and have no entry.
    private mutating func noteMaintenance() {
        if let action = old.status.action, action.cause == .space {
            let reason: String = "because the database was full"
            if let revision = new.status.maintenance?.compactedRevision,
                revision != old.status.maintenance?.compactedRevision
            {
                add("compacted \(name) to revision \(revision), \(reason)", since: action.startTime, isPlanned: false)
            }
            if member(action.member, of: new)?.defragmentationTime
                != member(action.member, of: old)?.defragmentationTime
            {
                add("defragmented \(action.member), \(reason)", since: action.startTime, isPlanned: false)
            }
        }
        guard let maintenance = new.status.maintenance, let start = maintenance.startTime,
            maintenance.completionTime != nil, old.status.maintenance?.completionTime == nil
        else { return }
        let done: [String] = new.status.members.filter { $0.defragmentationTime.map { $0 >= start } ?? false }.map(
            \.name)
        if !done.isEmpty { add("defragmented \(done.joined(separator: ", "))", since: start) }
        if !maintenance.stopReason.isEmpty {
            add("stopped the maintenance of \(name) early (\(maintenance.stopReason))", since: start)
        }
    }

    private mutating func noteAutopilot() {
        let last: AutopilotDecision? = old.status.autopilot?.decisions.first
        let decisions: [AutopilotDecision] = new.status.autopilot?.decisions ?? []
        for decision in decisions.prefix(while: { $0 != last }).reversed() where decision.reason != "SpecEdited" {
            let noun: String = decision.subject == .cpu ? "CPU" : decision.subject.rawValue.lowercased()
            add(
                "changed the \(noun) of \(name) from \(decision.from) to \(decision.to) as its autopilot: "
                    + decision.message, since: nil)
        }
    }

    private mutating func noteRest() {
        if new.status.phase == .hibernated, old.status.phase != .hibernated {
            add("hibernated \(name)", since: new.status.hibernation?.time)
        }
        if old.status.hibernation?.time != nil, new.status.hibernation == nil {
            add("woke \(name)", since: new.status.members.compactMap(\.startTime).min())
        }
        if let retirement = new.status.retirement, old.status.retirement == nil {
            add("retired \(name); its successor is \(retirement.successor)", since: nil)
        } else if old.status.retirement != nil, new.status.retirement == nil {
            add("ended the retirement of \(name)", since: nil)
        }
        guard let deletion = new.metadata.deletionTimestamp, old.metadata.finalizers.contains(EtcdCluster.finalizer),
            !new.metadata.finalizers.contains(EtcdCluster.finalizer)
        else { return }
        let fate: String = new.spec.deletionPolicy == .delete ? " and its data" : ", and moved its data into quarantine"
        add("deleted \(name)\(fate)", since: deletion, isDangerous: true)
    }

    func member(_ name: String, of cluster: EtcdCluster) -> MemberStatus? {
        cluster.status.members.first { $0.name == name }
    }
}

extension RecordedChange {
    /// Work of the controller on a record; without a start, it took no time.
    init<Object: Resource>(work sentence: String, on record: Object, since start: Timestamp?, until now: Timestamp) {
        // A status has whole seconds. At the end of its second, the work follows the write that has caused it.
        let begin: Timestamp = start.map { min($0.wholeSeconds + .milliseconds(999), now) } ?? now
        self.init(
            .performed, kind: Object.kind.name, name: record.metadata.name, by: "", at: begin,
            effects: [Redaction.text(sentence)])
        if start != nil { end = now }
    }
}
