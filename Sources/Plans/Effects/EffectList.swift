import Model

/// Collects the effects of one write, and builds the sentences that many kinds have in common.
struct EffectList {
    private(set) var all: [RecordEffect] = []

    mutating func add(_ verb: RecordEffect.Verb, _ object: String, _ field: String = "", dangerous: Bool = false) {
        all.append(RecordEffect(verb, object, field: field, dangerous: dangerous))
    }

    /// Adds "changes …" if two values differ.
    mutating func compare<Setting: Equatable>(
        _ old: Setting, _ new: Setting, _ object: String, _ field: String, dangerous: Bool = false
    ) {
        if old != new { add(.changes, object, field, dangerous: dangerous) }
    }

    /// Adds "turns on …" or "turns off …" for a protection; to turn it off is dangerous.
    mutating func protection(was old: Bool, is new: Bool, _ object: String, _ field: String) {
        if old != new { add(new ? .turnsOn : .turnsOff, object, field, dangerous: old) }
    }

    /// Adds an effect on some named things, such as "removes the users a and b"; none if there are no names.
    mutating func add(
        _ verb: RecordEffect.Verb, _ noun: String, named names: [String], _ rest: String = "", _ field: String,
        dangerous: Bool = false
    ) {
        guard !names.isEmpty else { return }
        add(verb, "\(noun)\(names.count == 1 ? "" : "s") \(Self.list(names))\(rest)", field, dangerous: dangerous)
    }

    /// Names the changed fields of an object for which no effect speaks yet, so that no change goes unmentioned.
    mutating func addRest(from old: Value?, to new: Value?, at path: String) {
        let names: Set<String> = Set(old?.members?.keys ?? []).union(new?.members?.keys ?? [])
        for name in names.sorted() where old?[name] != new?[name] {
            let field: String = "\(path).\(name)"
            if all.contains(where: { $0.field == field }) { continue }
            if all.contains(where: { $0.field.hasPrefix("\(field).") }) {
                addRest(from: old?[name], to: new?[name], at: field)
            } else {
                add(.changes, field, field)
            }
        }
    }

    /// At most three names, and the number of the others.
    static func list(_ names: [String]) -> String {
        let shown: [String] = names.prefix(3).map(\.inert)
        guard let last = shown.last, names.count > 1 else { return shown.first ?? "" }
        return names.count > shown.count
            ? "\(shown.joined(separator: ", ")) and \(names.count - shown.count) more"
            : "\(shown.dropLast().joined(separator: ", ")) and \(last)"
    }
}
