import Model

/// Kubernetes' strategic merge patch: a merge patch with lists that are merged, and with directives.
///
/// Only two lists of our kinds have merge keys: `metadata.finalizers` (a set) and `metadata.ownerReferences` (by
/// `uid`). All other lists are replaced, as in a merge patch.
///
/// Secrets, Namespaces and Events accept the directives `$patch`, `$retainKeys`, `$setElementOrder` and
/// `$deleteFromPrimitiveList`. For Lodestone's own kinds, a patch with a directive is rejected with 415, and one
/// without is a merge patch.
enum StrategicMergePatch {
    private static let retention = "$retainKeys"
    private static let order = "$setElementOrder/"
    private static let removal = "$deleteFromPrimitiveList/"

    /// Applies a patch to a record.
    ///
    /// - Parameters:
    ///   - patch: The patch.
    ///   - document: The current record.
    ///   - kind: The kind of the record.
    /// - Returns: The changed record.
    /// - Throws: `.unsupportedMediaType` for directives in a patch of a kind that Kubernetes does not have: there it
    ///   accepts no strategic merge patch at all. `.badRequest` for an invalid directive.
    static func apply(_ patch: Value, to document: Value, of kind: Kind) throws(APIStatus) -> Value {
        if !kind.group.isEmpty, let directive = Self.directive(in: patch) {
            throw APIStatus(
                .unsupportedMediaType,
                "\(directive) is not supported for \(kind.qualifiedPlural); send a merge patch "
                    + "(application/merge-patch+json) or a JSON patch (application/json-patch+json)")
        }
        return try merge(patch, into: document, at: [])
    }

    /// Returns the first directive of a patch.
    private static func directive(in patch: Value) -> String? {
        if let elements = patch.array { return elements.lazy.compactMap { directive(in: $0) }.first }
        for (key, value) in patch.members ?? [:] {
            if isDirective(key) { return key }
            if let inner = directive(in: value) { return inner }
        }
        return nil
    }

    private static func isDirective(_ key: String) -> Bool {
        key == "$patch" || key == retention || key.hasPrefix(order) || key.hasPrefix(removal)
    }

    private static func merge(_ patch: Value, into old: Value?, at path: [String]) throws(APIStatus) -> Value {
        guard let changes = patch.members else { return patch }
        var kept = old?.members ?? [:]
        switch changes["$patch"] {
        case nil, "merge"?: break
        case "replace"?: kept = [:]
        case "delete"?: return [:]
        default: throw invalid("$patch must be \"merge\", \"replace\" or \"delete\"", at: path)
        }
        if let given = changes[retention] {
            let names = try texts(given, retention, at: path)
            if let other = changes.keys.first(where: { !isDirective($0) && !names.contains($0) }) {
                throw invalid("\(retention) must contain \"\(other)\", which the patch sets", at: path)
            }
            var retained = Value.Members()
            for (key, value) in kept where names.contains(key) { retained.append(key, value) }
            kept = retained
        }
        var fields = Value.Members()
        for (key, value) in changes where !isDirective(key) { fields.append(key, value) }
        var failure: APIStatus?
        var result = kept.merging(fields) { key, old, change in
            guard change != .null else { return .none }
            do throws(APIStatus) {
                return try value(change, replacing: old, at: path + [key])
            } catch {
                failure = failure ?? error
                return old
            }
        }
        if let failure { throw failure }
        for (key, given) in changes where key.hasPrefix(removal) {
            let field = String(key.dropFirst(removal.count))
            let removed = try texts(given, key, at: path)
            if let elements = result[field]?.array {
                result[field] = .array(elements.filter { !removed.contains($0.string ?? "") })
            }
        }
        for (key, given) in changes where key.hasPrefix(order) {
            guard let wanted = given.array else { throw invalid("\(key) must be a list", at: path) }
            let field = String(key.dropFirst(order.count))
            if let elements = result[field]?.array {
                result[field] = .array(sorted(elements, as: wanted, by: mergeKey(at: path + [field])))
            }
        }
        return .object(result)
    }

    private static func value(
        _ change: Value, replacing old: Value?, at path: [String]
    ) throws(APIStatus) -> Value {
        guard let elements = change.array else { return try merge(change, into: old, at: path) }
        switch path {
        case ["metadata", "finalizers"]:
            let present = old?.array ?? []
            let names = Set(present.map(\.json))
            return .array(present + elements.filter { !names.contains($0.json) })
        case ["metadata", "ownerReferences"]:
            return .array(try merge(elements, into: old?.array ?? [], by: "uid", at: path))
        default:
            guard let directive = Self.directive(in: change) else { return change }
            throw invalid("\(directive) is not possible in a list that is replaced as a whole", at: path)
        }
    }

    /// Merges a list of objects, which a field identifies.
    private static func merge(
        _ changes: [Value], into old: [Value], by key: String, at path: [String]
    ) throws(APIStatus) -> [Value] {
        // An element with only this directive concerns the whole list.
        let replaces = changes.contains { $0 == ["$patch": "replace"] }
        var merged = replaces ? [] : old
        for change in changes where change != ["$patch": "replace"] {
            guard let identity = change[key], identity != .null else {
                throw invalid("each element must have the field \(key)", at: path)
            }
            let index = merged.firstIndex { $0[key] == identity }
            if change["$patch"] == "delete" {
                if let index { merged.remove(at: index) }
            } else if let index {
                merged[index] = try merge(change, into: merged[index], at: path)
            } else {
                merged.append(try merge(change, into: nil, at: path))
            }
        }
        return merged
    }

    /// Sorts the elements that are in `wanted` by their order there; the others keep their places.
    private static func sorted(_ elements: [Value], as wanted: [Value], by key: String?) -> [Value] {
        func identity(_ element: Value) -> String { (key.map { element[$0] ?? .null } ?? element).json }
        let order = Dictionary(wanted.enumerated().map { (identity($1), $0) }) { first, _ in first }
        let listed = elements.enumerated().compactMap { place, element in
            order[identity(element)].map { (place: place, order: $0, element: element) }
        }
        var result = elements
        for (old, new) in zip(listed, listed.sorted { $0.order < $1.order }) { result[old.place] = new.element }
        return result
    }

    private static func mergeKey(at path: [String]) -> String? {
        path == ["metadata", "ownerReferences"] ? "uid" : nil
    }

    private static func texts(_ value: Value, _ name: String, at path: [String]) throws(APIStatus) -> Set<String> {
        let texts = value.array?.compactMap(\.string) ?? []
        guard let count = value.array?.count, count == texts.count else {
            throw invalid("\(name) must be a list of strings", at: path)
        }
        return Set(texts)
    }

    private static func invalid(_ problem: String, at path: [String]) -> APIStatus {
        APIStatus(
            .badRequest, "the patch is invalid: \(path.isEmpty ? "" : path.joined(separator: ".") + ": ")\(problem)")
    }
}
