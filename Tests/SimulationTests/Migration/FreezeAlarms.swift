import Model

/// The alarms by which migrations freeze clusters, with the requests that arrive after their senders have given up.
final class FreezeAlarms: Activity {
    private let life: Life
    private var delayed: [(time: Timestamp, raft: Raft, tag: MemberID)] = []
    /// The active alarms that a delayed request has raised, or whose only answer was lost.
    private(set) var late: Set<MemberID> = []

    init(in life: Life) { self.life = life }

    func raise(_ tag: MemberID, in raft: Raft) {
        late.remove(tag)
        guard !raft.isFrozen(by: tag) else { return }
        life.note("\(raft.cluster) is frozen at revision \(raft.state.keys.revision)")
        raft.commit { $0.alarms.append(RaisedAlarm(kind: .corrupt, memberID: tag)) }
    }

    func raiseLater(_ tag: MemberID, in raft: Raft) {
        delayed.append((life.now + .seconds(life.draw(1...25)), raft, tag))
    }

    /// Notes an alarm that stays, because its migration never learned of it and could not lift it.
    func abandon(_ tag: MemberID) { late.insert(tag) }

    func lift(_ tag: MemberID, in raft: Raft) {
        guard raft.isFrozen(by: tag) else { return }
        late.remove(tag)
        life.note("\(raft.cluster) is not frozen any more")
        raft.commit { $0.alarms.removeAll { $0.memberID == tag } }
    }

    var nextEvent: Timestamp? { delayed.filter(\.raft.hasQuorum).map(\.time).min() }
    var gap: String? { nextEvent == nil ? nil : "a request for an alarm is under way" }

    func work() {
        let due = delayed.filter { $0.time <= life.now && $0.raft.hasQuorum }
        delayed.removeAll { $0.time <= life.now && $0.raft.hasQuorum }
        for (_, raft, tag) in due where !raft.isFrozen(by: tag) {
            life.count("late alarm", "FAULT a delayed request freezes \(raft.cluster)")
            raise(tag, in: raft)
            late.insert(tag)
        }
    }
}

extension Raft {
    func isFrozen(by tag: MemberID) -> Bool { state.alarms.contains { $0.memberID == tag } }
}
