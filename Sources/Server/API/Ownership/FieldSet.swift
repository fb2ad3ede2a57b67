package import Model

/// A set of fields of a record as a tree: whether the field itself is in the set, and which fields below it are.
///
/// A field and the fields in it are separate, as in Kubernetes: the owner of `.metadata.labels` need not own
/// `.metadata.labels.team`.
package struct FieldSet: Equatable, Sendable {
    /// Whether the field at the root of the tree is in the set.
    package var isOwned: Bool
    /// The non-empty sets below the root.
    private var children: [FieldStep: FieldSet] = [:]

    /// Creates an empty set, or a set with only the root.
    package init(isOwned: Bool = false) {
        self.isOwned = isOwned
    }

    package var isEmpty: Bool { !isOwned && children.isEmpty }

    /// The set below a step; empty if there is none.
    package subscript(step: FieldStep) -> FieldSet {
        get { children[step] ?? FieldSet() }
        set { children[step] = newValue.isEmpty ? nil : newValue }
    }

    /// The fields in order, each as the list of steps to it.
    package var paths: [[FieldStep]] {
        var paths: [[FieldStep]] = isOwned ? [[]] : []
        for (step, set) in children.sorted(by: { $0.key < $1.key }) {
            paths += set.paths.map { [step] + $0 }
        }
        return paths
    }

    package func union(_ other: FieldSet) -> FieldSet {
        var result = self
        result.isOwned = isOwned || other.isOwned
        for (step, set) in other.children {
            result[step] = self[step].union(set)
        }
        return result
    }

    package func intersection(_ other: FieldSet) -> FieldSet {
        var result = FieldSet(isOwned: isOwned && other.isOwned)
        for (step, set) in children {
            result[step] = set.intersection(other[step])
        }
        return result
    }

    /// Returns the fields that are not in the other set.
    package func subtracting(_ other: FieldSet) -> FieldSet {
        guard !other.isEmpty else { return self }
        var result = FieldSet(isOwned: isOwned && !other.isOwned)
        for (step, set) in children {
            result[step] = set.subtracting(other[step])
        }
        return result
    }

    // MARK: Document form

    /// Parses `fieldsV1`; nil for an invalid document.
    package init?(document: Value) {
        guard let members = document.members else { return nil }
        self.init()
        for (key, value) in members {
            guard key != "." else {
                isOwned = true
                continue
            }
            guard let step = FieldStep(key), var set = FieldSet(document: value) else { return nil }
            if value.members?.isEmpty == true {
                set.isOwned = true
            }
            self[step] = self[step].union(set)
        }
    }

    /// The set in the form of `fieldsV1`: a field without further fields is `{}`; otherwise `.` marks the field itself.
    package var document: Value {
        var members = Value.Members()
        if isOwned, !children.isEmpty {
            members.append(".", [:])
        }
        for (step, set) in children.sorted(by: { $0.key < $1.key }) {
            members.append(step.text, set.document)
        }
        return .object(members)
    }
}
