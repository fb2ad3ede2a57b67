package import Model

extension FieldShape {
    /// Merges an applied value into an existing one: applied fields replace existing ones, all others stay.
    ///
    /// Existing elements of lists keep their order, and new ones are appended.
    package func merged(_ live: Value, with applied: Value) -> Value {
        switch (self, live, applied) {
        case (.object(let properties), .object(let own), .object(let changes)):
            Self.merged(own, with: changes) { properties[$0]?.shape ?? .whole }
        case (.map(let shape), .object(let own), .object(let changes)):
            Self.merged(own, with: changes) { _ in shape }
        case (.list(let shape, let keys), .array(let own), .array(let changes)):
            .array(Self.merged(own, with: changes, shape, keys))
        case (.set, .array(let own), .array(let changes)):
            .array(Self.united(own, changes))
        default: applied
        }
    }

    private static func merged(
        _ own: Value.Members, with changes: Value.Members, _ shape: (String) -> FieldShape
    ) -> Value {
        .object(
            own.merging(changes) { key, old, value in
                guard let old else { return value }
                return shape(key).merged(old, with: value)
            })
    }

    private static func united(_ own: [Value], _ others: [Value]) -> [Value] {
        var seen = Set(own.map { FieldStep.element($0) })
        return own + others.filter { seen.insert(.element($0)).inserted }
    }

    private static func merged(
        _ own: [Value], with changes: [Value], _ shape: FieldShape, _ keys: [String]
    ) -> [Value] {
        var result = own
        var places: [FieldStep: Int] = [:]
        for (index, element) in own.enumerated() {
            places[.element(element, keys: keys)] = index
        }
        for element in changes {
            let step = FieldStep.element(element, keys: keys)
            if let index = places[step] {
                result[index] = shape.merged(result[index], with: element)
            } else {
                places[step] = result.count
                result.append(element)
            }
        }
        return result
    }

    /// Removes fields that their manager no longer applies and no other manager owns.
    ///
    /// Fields without an owner stay, with two exceptions as in Kubernetes: an element of a list is removed as a whole,
    /// and an object is removed when it contains only the server's defaults.
    ///
    /// - Parameters:
    ///   - value: The value.
    ///   - given: The fields that the manager owned before.
    ///   - kept: The fields that the manager owns now, and those of all other managers.
    ///   - keys: Fields that identify the element; they stay as long as the element.
    /// - Returns: The remaining value; nil if nothing remains.
    package func pruned(_ value: Value, of given: FieldSet, but kept: FieldSet, keys: [String] = []) -> Value? {
        guard !given.isEmpty else { return value }
        guard let parts = parts(of: value) else {
            if kept.isEmpty, given.isOwned { return nil }
            return value
        }
        var left = value
        switch (self, value) {
        case (.object, .object(let members)), (.map, .object(let members)):
            var rest = parts[...]
            var result = Value.Members()
            for (key, value) in members {
                guard let part = rest.first, part.step == .member(key) else {
                    // An undeclared member has no owner.
                    result.append(key, value)
                    continue
                }
                rest = rest.dropFirst()
                if keys.contains(key) {
                    result.append(key, value)
                } else if let kept = part.shape.pruned(value, of: given[part.step], but: kept[part.step]) {
                    result.append(key, kept)
                }
            }
            left = .object(result)
        case (.list(_, let keys), .array):
            left = .array(
                parts.compactMap { part in
                    guard given[part.step].isEmpty || !kept[part.step].isEmpty else { return nil }
                    return part.shape.pruned(part.value, of: given[part.step], but: kept[part.step], keys: keys)
                        ?? part.value
                })
        case (.set, .array):
            left = .array(
                parts.compactMap { $0.shape.pruned($0.value, of: given[$0.step], but: kept[$0.step]) })
        default: return value
        }
        if kept.isEmpty, left.isVacant || holdsDefaults(left) { return nil }
        return left
    }

    /// Whether an object contains only the server's defaults, and values that the server keeps if they are omitted.
    private func holdsDefaults(_ value: Value) -> Bool {
        guard case .object(let properties) = self, let members = value.members else { return false }
        return members.allSatisfy { key, value in
            guard let property = properties[key] else { return false }
            return property.isKept || property.defaultValue == value || property.shape.holdsDefaults(value)
        }
    }

    /// Returns the problems of lists in an applied value: elements without their keys, and duplicate elements.
    func ambiguities(in value: Value, at path: FieldPath = FieldPath()) -> [FieldProblem] {
        guard let parts = parts(of: value) else { return [] }
        var problems: [FieldProblem] = []
        var seen: Set<FieldStep> = []
        for (index, part) in parts.enumerated() {
            switch self {
            case .list(_, let keys):
                let place = path.appending(index)
                for key in keys where part.value[key]?.isVacant ?? true {
                    problems.append(
                        FieldProblem(place.appending(key), .required, "must be given: it identifies the element"))
                }
                if !seen.insert(part.step).inserted {
                    problems.append(FieldProblem(place, .duplicate, "occurs twice: \(part.step)"))
                }
                problems += part.shape.ambiguities(in: part.value, at: place)
            case .set:
                if !seen.insert(part.step).inserted {
                    problems.append(
                        FieldProblem(path.appending(index), .duplicate, "occurs twice: \(part.value.json)"))
                }
            default:
                let name = part.step.memberName ?? ""
                problems += part.shape.ambiguities(in: part.value, at: path.appending(name))
            }
        }
        return problems
    }

    /// Returns an applied value with the nulls of declared fields, which remove these fields.
    ///
    /// Other nulls count as missing: those of server fields, which `kubectl create --dry-run` writes, and of maps.
    func keepingFieldNulls(of value: Value) -> Value {
        switch (self, value) {
        case (.list(let shape, _), .array(let elements)):
            return .array(elements.map { shape.keepingFieldNulls(of: $0) })
        case (_, .object(let members)):
            var kept = Value.Members()
            for (key, value) in members {
                let shape: FieldShape?
                switch self {
                case .object(let properties): shape = properties[key]?.shape
                case .map(let element): shape = value == .null ? nil : element
                default: shape = nil
                }
                if case .whole? = shape {
                    // A field that takes any value, such as a merge patch, has its own meaning for null.
                    kept.append(key, value)
                } else if value != .null || shape != nil {
                    kept.append(key, (shape ?? .whole).keepingFieldNulls(of: value))
                }
            }
            return .object(kept)
        default: return value
        }
    }
}
