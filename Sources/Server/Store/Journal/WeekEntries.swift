internal import Model

/// The ended incidents and the changes of a subject in one week, in parts that are each a small page.
///
/// What repeats on one day folds into one entry.
struct WeekEntries {
    /// How many alike entries of a day stay apart.
    private static let apart: (incidents: Int, changes: Int) = (5, 10)
    /// A longer incident is no flap.
    private static let longestFlap: Duration = .seconds(6 * 3600)
    static let mostSpells: Int = 96
    static let partByteCount: Int = 4096

    /// The entries by the numbers of their parts; a part that has become empty stays.
    private(set) var parts: [Int: [PageEntry]]
    /// The parts that may have entries of a topic, so that a large set does not compare each entry with all others.
    private var places: [[String]: Set<Int>] = [:]
    /// The part that takes new entries, and its size.
    private var last: (part: Int, byteCount: Int)

    /// Takes the readable parts; those before `firstFreePart` get no new entries.
    init(parts: [Int: [PageEntry]] = [:], firstFreePart: Int = 0) {
        let part: Int = max(firstFreePart, parts.keys.max() ?? 0)
        self.parts = parts
        last = (part, PageEntry.page(of: parts[part] ?? []).count)
        for (part, entries) in parts {
            for entry in entries { places[Self.topic(of: entry), default: []].insert(part) }
        }
    }

    var entries: [PageEntry] { parts.sorted { $0.key < $1.key }.flatMap(\.value) }

    /// Adds an entry, unless it is there already.
    mutating func add(_ new: PageEntry) {
        let related: [Int] = places[Self.topic(of: new)]?.sorted() ?? []
        let known: [PageEntry] = related.flatMap { parts[$0] ?? [] }
        guard !known.contains(where: { Self.covers($0, new) }) else { return }
        guard let folded = Self.folded(known.filter { Self.isAlike($0, new) } + [new]) else { return append(new) }
        for part in related { parts[part]?.removeAll { Self.isAlike($0, new) } }
        last.byteCount = PageEntry.page(of: parts[last.part] ?? []).count
        append(folded)
    }

    private mutating func append(_ entry: PageEntry) {
        let size: Int = entry.byteCount
        if parts[last.part]?.isEmpty == false, last.byteCount + size > Self.partByteCount { last = (last.part + 1, 1) }
        last.byteCount += size
        parts[last.part, default: []].append(entry)
        places[Self.topic(of: entry), default: []].insert(last.part)
    }

    /// What all entries have in common that can repeat or fold with each other.
    private static func topic(of entry: PageEntry) -> [String] {
        switch entry {
        case .incident(let incident): [incident.code.rawValue, incident.source]
        case .change(let change): [change.user, change.kind, change.name]
        }
    }

    /// Whether a new entry only repeats a stored one.
    private static func covers(_ stored: PageEntry, _ new: PageEntry) -> Bool {
        switch (stored, new) {
        case (.incident(let old), .incident(let new)):
            guard old.code == new.code, old.source == new.source, old.impact == new.impact,
                new.members.allSatisfy(old.members.contains) || old.members.count >= Incident.mostMembers
            else { return false }
            guard !old.spells.isEmpty else { return old.start == new.start }
            return old.spells.contains { $0.start == new.start || $0.start < new.start && new.start < $0.end }
        case (.change(let old), .change(let change)):
            guard old.count > 1 else { return old == change }
            return stored.end == new.end && isAlike(stored, new) && old.effects == change.effects
                && old.changedFields.map(\.to) == change.changedFields.map(\.to)
        default: return false
        }
    }

    private static func isAlike(_ first: PageEntry, _ second: PageEntry) -> Bool {
        guard first.end.secondsSinceEpoch / 86400 == second.end.secondsSinceEpoch / 86400 else { return false }
        switch (first, second) {
        case (.incident(let one), .incident(let other)):
            return one.code == other.code && one.source == other.source
                && one.impact == other.impact && one.plannedWork.isEmpty == other.plannedWork.isEmpty
                && [one, other].allSatisfy { !$0.spells.isEmpty || ($0.end ?? $0.start) - $0.start <= longestFlap }
        case (.change(let one), .change(let other)):
            // Each creation and deletion of a cluster shows in its timeline.
            guard one.action == other.action, !one.beginsOrEndsCluster, one.user == other.user, one.kind == other.kind,
                one.name == other.name, one.isDangerous == other.isDangerous, one.isPlanned == other.isPlanned,
                one.changedFields.map(\.path) == other.changedFields.map(\.path)
            else { return false }
            return one.action != .performed || one.effectsWithoutDigits == other.effectsWithoutDigits
        default: return false
        }
    }

    /// The one entry for alike ones; nil if they are few.
    private static func folded(_ alike: [PageEntry]) -> PageEntry? {
        var (incidents, changes): ([Incident], [RecordedChange]) = ([], [])
        for entry in alike {
            switch entry {
            case .incident(let incident): incidents.append(incident)
            case .change(let change): changes.append(change)
            }
        }
        if incidents.reduce(0, { $0 + $1.count }) > apart.incidents { return folded(incidents: incidents) }
        return changes.reduce(0) { $0 + $1.count } > apart.changes ? folded(changes: changes) : nil
    }

    private static func folded(incidents: [Incident]) -> PageEntry? {
        let ordered: [Incident] = incidents.sorted { $0.start < $1.start }
        guard var all = ordered.first else { return nil }
        for next in ordered.dropFirst() {
            all.members = Array(Set(all.members + next.members).sorted().prefix(Incident.mostMembers))
            if next.severity > all.severity { (all.severity, all.message) = (next.severity, next.message) }
            if let end = next.end, end >= all.end ?? end { (all.end, all.endedBy) = (end, next.endedBy) }
        }
        all.spells = ordered.flatMap { $0.occurrences(until: $0.start) }.sorted { $0.start < $1.start }
        while all.spells.count > mostSpells {
            // Joining the closest neighbours keeps the times of long and of lone occurrences.
            let lengths: [Int64] = zip(all.spells, all.spells.dropFirst()).map {
                $1.end.secondsSinceEpoch - $0.start.secondsSinceEpoch
            }
            let index: Int = lengths.min().flatMap(lengths.firstIndex) ?? 0
            let next: Incident.Spell = all.spells.remove(at: index + 1)
            all.spells[index].end = max(all.spells[index].end, next.end)
            all.spells[index].count += next.count
            all.spells[index].duration = min(
                all.spells[index].duration + next.duration, all.spells[index].end - all.spells[index].start)
        }
        return .incident(all)
    }

    private static func folded(changes: [RecordedChange]) -> PageEntry? {
        guard let first = changes.min(by: { $0.time < $1.time }),
            var all = changes.reversed().max(by: { $0.end ?? $0.time < $1.end ?? $1.time })
        else { return nil }
        (all.time, all.end) = (first.time, all.end ?? all.time)
        all.count = changes.reduce(0) { $0 + $1.count }
        for index in all.changedFields.indices { all.changedFields[index].from = first.changedFields[index].from }
        return .change(all)
    }
}

extension RecordedChange {
    var beginsOrEndsCluster: Bool { kind == EtcdCluster.kind.name && (action == .created || action == .deleted) }

    fileprivate var effectsWithoutDigits: [[UInt8]] {
        effects.map { $0.utf8.filter { !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) } }
    }
}
