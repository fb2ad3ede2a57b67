/// What recent answers cost, by their range or key, in tables of a fixed size.
///
/// The gateway never probes a range, because a request with a limit scans as many keys as one without. The pages of a
/// list share their end, so the end names a range. The last page counts few keys, so the largest recent values are kept.
struct AnswerCosts {
    struct Cost: Equatable {
        var keys: Int64 = 0
        var bytes: Int = 0
        /// In nanoseconds.
        var latency: Int64 = 0

        func raised(to other: Cost) -> Cost {
            Cost(keys: max(keys, other.keys), bytes: max(bytes, other.bytes), latency: max(latency, other.latency))
        }
    }

    /// Names the keys of a request.
    struct Subject {
        let hash: UInt64
        let isRange: Bool
    }

    private struct Entry {
        var hash: UInt64 = 0
        /// When the present period began; nil for an unused entry.
        var start: Int64?
        var present: Cost = Cost()
        var former: Cost = Cost()
    }

    /// A large answer is forgotten after one to two periods with smaller ones.
    private static let period: Int64 = 30_000_000_000
    /// After this time without an answer, a range is unknown again.
    private static let lifetime: Int64 = 600_000_000_000
    /// Ranges have their own slots, so that many single keys do not displace them.
    private static let rangeSlots: UInt64 = 4096
    private static let keySlots: UInt64 = 1024

    private var entries: [Entry] = []

    /// The largest recent cost; nil if it is unknown.
    func cost(of subject: Subject, now: Int64) -> Cost? {
        guard !entries.isEmpty else { return nil }
        let entry = entries[Self.slot(of: subject)]
        guard entry.hash == subject.hash, let start = entry.start, now - start < Self.lifetime else { return nil }
        return entry.present.raised(to: entry.former)
    }

    mutating func record(_ cost: Cost, of subject: Subject, now: Int64) {
        if entries.isEmpty { entries = Array(repeating: Entry(), count: Int(Self.rangeSlots + Self.keySlots)) }
        let slot = Self.slot(of: subject)
        let entry = entries[slot]
        guard entry.hash == subject.hash, let start = entry.start, now - start < Self.lifetime else {
            entries[slot] = Entry(hash: subject.hash, start: now, present: cost)
            return
        }
        if now - start < Self.period {
            entries[slot].present = entry.present.raised(to: cost)
        } else {
            entries[slot] = Entry(hash: subject.hash, start: now, present: cost, former: entry.present)
        }
    }

    private static func slot(of subject: Subject) -> Int {
        Int(subject.isRange ? subject.hash % rangeSlots : rangeSlots + subject.hash % keySlots)
    }
}
