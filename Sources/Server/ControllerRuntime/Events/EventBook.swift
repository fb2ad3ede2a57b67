internal import Model

/// Groups occurrences into events: a pure value from which event records are written.
///
/// The same message about the same record is one event with a count. Messages with changing figures would each become
/// an event. After a number of different messages in a short time, the rest are combined into one event that shows the
/// latest message, as in Kubernetes.
struct EventBook {
    /// Something that happened to a record.
    struct Occurrence: Sendable {
        let object: ObjectReference
        let type: String
        let reason: String
        let message: String
        let time: Timestamp
    }

    struct Key: Hashable, Sendable {
        let uid: String
        let type: String
        let reason: String
        /// Empty for combined messages.
        let message: String
    }

    struct Entry: Sendable {
        let object: ObjectReference
        let type: String
        let reason: String
        var message: String
        var added: Int64 = 0
        let first: Timestamp
        var last: Timestamp
    }

    private struct Recent {
        /// The hashes of the messages.
        var messages: [Int] = []
        var since: Timestamp
    }

    /// How many different messages are kept apart before the rest are combined.
    static let distinctMessages = 10
    /// The time after which that number starts again.
    static let window: Duration = .seconds(600)

    /// By the hash of record, type and reason; topics with the same hash would only be combined earlier.
    private var recent: [Int: Recent] = [:]
    /// The number of topics at which old ones are removed.
    private var topicLimit: Int = 1024
    private var pending: [Key: Entry] = [:]

    mutating func add(_ occurrence: Occurrence) {
        let now = occurrence.time
        let topic: Int = [occurrence.object.uid, occurrence.type, occurrence.reason].hashValue
        var seen = recent[topic] ?? Recent(since: now)
        if now - seen.since > Self.window { seen = Recent(since: now) }
        let message: Int = occurrence.message.hashValue
        let isNew: Bool = !seen.messages.contains(message)
        let isCombined: Bool = isNew && seen.messages.count >= Self.distinctMessages
        if isNew, !isCombined { seen.messages.append(message) }
        recent[topic] = seen

        let key = Key(
            uid: occurrence.object.uid, type: occurrence.type, reason: occurrence.reason,
            message: isCombined ? "" : occurrence.message)
        var entry =
            pending[key]
            ?? Entry(
                object: occurrence.object, type: occurrence.type, reason: occurrence.reason, message: "", first: now,
                last: now)
        entry.message = isCombined ? "(combined from similar events): \(occurrence.message)" : occurrence.message
        entry.added += 1
        entry.last = max(entry.last, now)
        pending[key] = entry
    }

    /// Returns the events to write, and removes topics that had no occurrence for long.
    mutating func takePending(at now: Timestamp) -> [(key: Key, entry: Entry)] {
        if recent.count > topicLimit {
            recent = recent.filter { now - $0.value.since <= Self.window }
            topicLimit = max(1024, recent.count * 2)
        }
        defer { pending = [:] }
        return pending.map { ($0.key, $0.value) }.sorted { $0.1.last < $1.1.last }
    }
}

extension EventBook.Key {
    /// The name of the event's record, which is the same after a restart of the controller.
    func recordName(for object: ObjectReference) -> String {
        // Only equal keys must get equal names.
        let hash: UInt64 = StableHash([uid, type, reason, message].flatMap { Array($0.utf8) + [0] }).value
        let digits = String(hash, radix: 16)
        let suffix = "." + String(repeating: "0", count: 16 - digits.count) + digits
        return object.name.prefix(253 - suffix.count) + suffix
    }
}
