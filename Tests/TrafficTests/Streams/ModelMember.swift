import TestSupport

/// One watch stream at a member, with the freedom that etcd's has.
///
/// The member lags behind the cluster, sends events in batches, queues confirmations apart from events and progress,
/// and drops a progress request while a watch is behind.
struct ModelMember {
    struct Change {
        let key: UInt8
        let event: Reply.Event
    }

    private struct Watcher {
        let key: UInt8
        let start: Int64
        var next: Int64
        let hasFragments: Bool
    }

    var revision: Int64
    private var watchers: [Int64: Watcher] = [:]
    private var nextID: Int64 = 0
    private var control: [Reply] = []
    /// Each element is one answer, or its fragments.
    private var channel: [[Reply]] = []
    private var announced: Set<Int64> = [-1]
    private var early: [Int64: [Reply]] = [:]

    init(revision: Int64) { self.revision = revision }

    var isIdle: Bool { control.isEmpty && channel.isEmpty && watchers.values.allSatisfy { $0.next > revision } }

    mutating func take(_ request: Asked) {
        switch request {
        case .create(let key, let start, _, _, let fragments):
            watchers[nextID] = Watcher(
                key: key, start: start, next: start == 0 ? revision + 1 : start, hasFragments: fragments)
            control.append(.created(nextID, at: revision))
            nextID += 1
        case .cancel(let id):
            guard watchers.removeValue(forKey: id) != nil else { break }
            control.append(Reply(id: id, revision: revision, isCancelled: true))
        case .progress:
            guard !watchers.isEmpty, watchers.values.allSatisfy({ $0.next > revision && $0.start <= revision })
            else { break }
            channel.append([.progress(revision)])
        }
    }

    /// Lets one watch catch up by some revisions.
    mutating func sync(_ history: [Change], compacted: Int64, using random: inout SeededRandom) {
        guard let id = watchers.keys.sorted().randomElement(using: &random), let watcher = watchers[id] else { return }
        guard watcher.next <= revision else {
            if watcher.start <= revision, Bool.random(using: &random) {
                channel.append([Reply(id: id, revision: revision)])
            }
            return
        }
        guard watcher.next >= min(compacted, revision) else {
            watchers[id] = Watcher(key: watcher.key, start: .max, next: .max, hasFragments: false)
            return channel.append([Reply(id: id, revision: 0, isCancelled: true, compacted: min(compacted, revision))])
        }
        let last = min(revision, watcher.next + Int64.random(in: 0...12, using: &random))
        watchers[id]?.next = last + 1
        let events = history.filter { $0.key == watcher.key && (watcher.next...last).contains($0.event.revision) }
        let size = watcher.hasFragments ? 2 : max(events.count, 1)
        let answers = stride(from: 0, to: events.count, by: size).map {
            Reply(
                id: id, revision: revision, isFragment: $0 + size < events.count,
                events: events[$0...].prefix(size).map(\.event))
        }
        if !answers.isEmpty { channel.append(answers) }
    }

    /// The next answers on the wire.
    mutating func send(using random: inout SeededRandom) -> [Reply] {
        if !control.isEmpty, channel.isEmpty || Bool.random(using: &random) {
            let answer = control.removeFirst()
            if answer.isCreated { announced.insert(answer.id) } else { announced.remove(answer.id) }
            return [answer] + (early.removeValue(forKey: answer.id) ?? [])
        }
        guard !channel.isEmpty else { return [] }
        let answers = channel.removeFirst()
        guard !announced.contains(answers[0].id) else { return answers }
        early[answers[0].id, default: []] += answers
        return []
    }
}
