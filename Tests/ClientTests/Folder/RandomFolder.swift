import TestSupport

/// A folder of manifests that a team edits at random, commit by commit.
///
/// The commit after one with mistakes corrects them, and keeps the other edits.
struct RandomFolder {
    enum Edit: CaseIterable {
        case add
        case change
        case remove
        case rename
        case label
        case unlabel
        /// A manifest goes to another file.
        case move
    }

    /// Those that remove manifests come first, so that they remove no other mistake.
    enum Mistake: CaseIterable, Comparable {
        case protectedRemoval
        case prunedReference
        case missingReference
        case missingNamespace
        case fixedField
        case missingLabel
        case unknownField
        case wrongType
    }

    private static let namespaces = ["default", "team"]
    private static let fileNames = ["a.yaml", "b.yaml", "c.yml", "d.yaml"]
    // The mistakes need these records, so no edit removes them.
    private static let team = FolderRecord(.namespace, "team", in: "")
    private static let vault = FolderRecord(.cluster, "vault", in: "default")
    private static let watch = FolderRecord(.inspection, "watch", in: "default", naming: "vault")
    private static let spare = FolderRecord(.cluster, "spare", in: "team")
    private static let lasting = [team.id, vault.id, watch.id, spare.id]

    private var random: SeededRandom
    private var records: [FolderRecord]
    private var applied: [FolderRecord] = []
    /// The last number in a name, by namespace: both namespaces use the same names.
    private var numbers: [String: Int] = [:]
    // Each deck is drawn to its end before it is shuffled again, so that a short run has every case.
    private var kinds: [FolderRecord.Kind] = []
    private var edits: [Edit] = []
    private var mistakes: [Mistake] = []
    private var failures: [Bool] = []

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
        var vault = Self.vault
        vault.fields["spec.deletionProtection"] = "true"
        vault.fields["metadata.labels.tier"] = "gold"
        records = [Self.team, vault, Self.watch, Self.spare]
        for _ in FolderRecord.Kind.allCases.dropFirst() { add() }
    }

    mutating func commit() -> FolderCommit {
        let drawn = (0..<(applied.isEmpty ? 0 : 3)).map { _ in Self.draw(&edits, from: Edit.allCases, &random) }
        let done = drawn.filter { perform($0) }
        records.shuffle(using: &random)
        guard !applied.isEmpty, Self.draw(&failures, from: [true, false], &random) else {
            defer { applied = records }
            return FolderCommit(records: records, applied: applied, edits: done, flaws: [])
        }
        let correct = records
        defer { records = correct }
        let count = Int.random(in: 2...3, using: &random)
        var flaws: [FolderCommit.Flaw] = []
        for mistake in Set((0..<count).map { _ in Self.draw(&mistakes, from: Mistake.allCases, &random) }).sorted() {
            if let flaw = make(mistake, sparing: flaws.map(\.record)) {
                flaws.append(flaw)
            } else {
                // Another mistake has removed its record, so it waits for the next commit.
                mistakes.append(mistake)
            }
        }
        return FolderCommit(records: records.shuffled(using: &random), applied: applied, edits: done, flaws: flaws)
    }

    private static func draw<Card>(_ deck: inout [Card], from all: [Card], _ random: inout SeededRandom) -> Card {
        if deck.isEmpty { deck = all.shuffled(using: &random) }
        return deck.removeLast()
    }

    private mutating func choose<Choice>(_ choices: [Choice]) -> Choice {
        choices[Int.random(in: choices.indices, using: &random)]
    }

    private mutating func index(where isFit: (FolderRecord) -> Bool) -> Int? {
        let fit = records.indices.filter { isFit(records[$0]) }
        return fit.randomElement(using: &random)
    }

    /// Returns false if the folder has no record for this edit.
    private mutating func perform(_ edit: Edit) -> Bool {
        switch edit {
        case .add:
            add()
            add()
        case .change:
            guard let index = index(where: { $0.id.kind.setting != nil }), let setting = records[index].id.kind.setting
            else { return false }
            let values: [String?] = setting.values + [nil]
            let value = choose(values.filter { $0 != records[index].fields[setting.field] })
            records[index].fields[setting.field] = value
        case .remove:
            guard let index = index(where: { !Self.lasting.contains($0.id) }) else { return false }
            remove(records[index].id)
        case .rename:
            guard let index = index(where: { !Self.lasting.contains($0.id) }) else { return false }
            rename(records[index], naming: records[index].target?.name)
        case .label:
            guard let index = index(where: { _ in true }) else { return false }
            let field = choose(["metadata.labels.env", "metadata.labels.tier", "metadata.annotations.owner"])
            let value = choose(["red", "green"].filter { $0 != records[index].fields[field] })
            records[index].fields[field] = value
        case .unlabel:
            guard let index = index(where: { !$0.marks.isEmpty }) else { return false }
            let field = choose(records[index].marks)
            records[index].fields[field] = nil
        case .move:
            guard let index = index(where: { _ in true }) else { return false }
            let file = choose(Self.fileNames.filter { $0 != records[index].file })
            records[index].file = file
        }
        return true
    }

    private mutating func add() {
        let kind = Self.draw(&kinds, from: FolderRecord.Kind.allCases.filter { $0 != .namespace }, &random)
        let namespace = choose(Self.namespaces)
        _ = add(kind, in: kind.isNamespaced ? namespace : "")
    }

    /// Adds a record, and the one that it names if there is none.
    private mutating func add(_ kind: FolderRecord.Kind, in namespace: String) -> String {
        var target: String?
        if let other = kind.reference?.kind {
            let found = index { $0.id.kind == other && $0.id.namespace == namespace }
            target = if let found { records[found].id.name } else { add(other, in: namespace) }
        }
        var record = FolderRecord(kind, newName(in: namespace), in: namespace, naming: target)
        record.file = choose(Self.fileNames)
        if let setting = kind.setting, choose([true, false]) { record.fields[setting.field] = choose(setting.values) }
        if choose([true, false]) { record.fields["metadata.labels.env"] = "blue" }
        records.append(record)
        return record.id.name
    }

    private mutating func newName(in namespace: String) -> String {
        let number = numbers[namespace, default: 100] + 1
        numbers[namespace] = number
        return "r\(number)"
    }

    /// Removes a record, and those that name it.
    private mutating func remove(_ id: FolderRecord.Name) {
        records.removeAll { $0.id == id }
        for dependent in records.filter({ $0.target == id }) { remove(dependent.id) }
    }

    /// Renames a record, and those that name it, because most references cannot change.
    private mutating func rename(_ old: FolderRecord, naming target: String?) {
        var new = FolderRecord(old.id.kind, newName(in: old.id.namespace), in: old.id.namespace, naming: target)
        new.fields.merge(old.fields) { own, _ in own }
        new.file = old.file
        records = records.filter { $0.id != old.id } + [new]
        for dependent in records.filter({ $0.target == old.id }) { rename(dependent, naming: new.id.name) }
    }

    private mutating func make(_ mistake: Mistake, sparing spared: [FolderRecord.Name]) -> FolderCommit.Flaw? {
        switch mistake {
        case .protectedRemoval:
            remove(Self.vault.id)
            return FolderCommit.Flaw(mistake: mistake, record: Self.vault.id, field: nil)
        case .prunedReference:
            remove(Self.spare.id)
            return insert(FolderRecord(.gateway, "late", in: "team", naming: "spare"), as: mistake)
        case .missingReference:
            // Only the other namespace has such a cluster.
            return insert(FolderRecord(.inspection, "stray", in: "team", naming: "vault"), as: mistake)
        case .missingNamespace:
            return insert(FolderRecord(.secret, "homeless", in: "nowhere"), as: mistake)
        case .fixedField:
            guard let index = index(where: { $0.id == Self.watch.id }) else { return nil }
            return set("spec.type", to: "Consistency", at: index, as: mistake)
        case .missingLabel:
            // The manifest of a namespace needs no labels.
            guard let index = index(where: { !spared.contains($0.id) && $0.id.kind != .namespace }) else { return nil }
            return set("metadata.labels.repo", to: nil, at: index, as: mistake)
        case .unknownField:
            // Other records name a cluster, and must not be reported with it.
            guard let index = index(where: { !spared.contains($0.id) && $0.id.kind == .cluster }) else { return nil }
            return set("spec.colour", to: "blue", at: index, as: mistake)
        case .wrongType:
            guard let index = index(where: { !spared.contains($0.id) && $0.id.kind.setting != nil }),
                let setting = records[index].id.kind.setting
            else { return nil }
            return set(setting.field, to: "[1]", at: index, as: mistake)
        }
    }

    private mutating func insert(_ record: FolderRecord, as mistake: Mistake) -> FolderCommit.Flaw {
        var record = record
        record.file = choose(Self.fileNames)
        records.append(record)
        return FolderCommit.Flaw(mistake: mistake, record: record.id, field: record.id.kind.reference?.field)
    }

    private mutating func set(
        _ field: String, to value: String?, at index: Int, as mistake: Mistake
    ) -> FolderCommit.Flaw {
        records[index].fields[field] = value
        return FolderCommit.Flaw(mistake: mistake, record: records[index].id, field: value == nil ? nil : field)
    }
}
