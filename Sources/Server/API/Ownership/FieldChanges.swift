package import Model

/// The fields that differ between two states of a record.
package struct FieldChanges: Equatable, Sendable {
    /// The fields that only the new state has.
    package var added = FieldSet()
    /// The fields with different values.
    package var modified = FieldSet()
    /// The fields that only the old state has.
    package var removed = FieldSet()

    package var written: FieldSet { added.union(modified) }

    /// Whether the states are equal.
    package var isEmpty: Bool { added.isEmpty && modified.isEmpty && removed.isEmpty }

    fileprivate init() {}

    /// Compares two states of a value.
    package init(from old: Value, to new: Value, _ shape: FieldShape) {
        switch (shape.parts(of: old), shape.parts(of: new)) {
        case (let oldParts?, let newParts?):
            let before = Dictionary(oldParts.map { ($0.step, $0) }) { _, last in last }
            let after = Dictionary(newParts.map { ($0.step, $0) }) { _, last in last }
            for (step, part) in after {
                if let former = before[step] {
                    put(FieldChanges(from: former.value, to: part.value, part.shape), at: step)
                } else {
                    added[step] = Self.all(of: part.value, part.shape)
                }
            }
            for (step, part) in before where after[step] == nil {
                removed[step] = Self.all(of: part.value, part.shape)
            }
        default: modified.isOwned = old != new
        }
    }

    private mutating func put(_ changes: FieldChanges, at step: FieldStep) {
        added[step] = changes.added
        modified[step] = changes.modified
        removed[step] = changes.removed
    }

    private static func all(of value: Value, _ shape: FieldShape) -> FieldSet {
        var set = FieldSet(isOwned: true)
        for part in shape.parts(of: value) ?? [] {
            set[part.step] = all(of: part.value, part.shape)
        }
        return set
    }
}
