package import Model

/// A server-side apply by one manager: first the resulting record, then, after validation, its field owners.
package struct ManagedApply: Sendable {
    /// The resulting record, before validation: the applied fields, and the existing fields that the manager did not
    /// remove.
    package let document: Value

    private let rules: Ownership
    private let applied: Value
    private let live: Value?
    private let manager: FieldManager
    private let fields: FieldSet
    /// The existing fields that the configuration removes with the value null.
    private let erased: FieldSet
    private let managed: ManagedFields

    /// Computes the result of an apply.
    ///
    /// - Parameters:
    ///   - applied: The applied configuration, without `managedFields`. A field with the value null is removed,
    ///     also if other managers own it, and then belongs to this manager.
    ///   - live: The existing record; nil if there is none.
    ///   - manager: The field manager.
    ///   - rules: The ownership rules for the record.
    ///   - virtual: Fields that the manager owns as well, although they are stored under other names.
    package init(
        _ applied: Value, to live: Value?, by manager: String, _ rules: Ownership, owning virtual: FieldSet = FieldSet()
    ) {
        self.rules = rules
        self.applied = applied
        self.live = live
        self.manager = FieldManager(manager, .apply, subresource: rules.subresource)
        fields = rules.shape.fields(of: applied).union(virtual)
        erased =
            live.map { live in
                let rest = rules.shape.merged(live, with: applied.onlyNulls ?? [:]).withoutNulls(rules.shape)
                return FieldChanges(from: live, to: rest, rules.shape).removed
            } ?? FieldSet()
        var managed = Ownership.owners(of: live)
        if let live, managed.isEmpty {
            managed.note(
                FieldChanges(from: ["metadata": [:]], to: live, rules.shape), by: .beforeFirstApply,
                apiVersion: rules.apiVersion, at: rules.now)
        }
        self.managed = managed
        let merged = (live.map { rules.shape.merged($0, with: applied) } ?? applied).withoutNulls(rules.shape)
        document =
            rules.shape.pruned(
                merged, of: managed.entries[self.manager]?.fields ?? FieldSet(),
                but: managed.fields(exceptOf: self.manager).union(fields)) ?? merged
    }

    /// Returns the record with its new field owners.
    ///
    /// - Parameters:
    ///   - checked: ``document``, validated and with the server's defaults.
    ///   - isForced: Whether to take fields from other managers.
    ///   - allowed: Fields that may be taken from other managers without force.
    /// - Returns: The record to store; equal to the existing one if nothing changes.
    /// - Throws: The conflicts with other managers, unless forced.
    package func owned(
        _ checked: Value, isForced: Bool, allowing allowed: FieldSet = FieldSet()
    ) throws(FieldConflicts) -> Value {
        let changes = FieldChanges(from: live ?? ["metadata": [:]], to: checked, rules.shape)
        let conflicts = managed.entries.sorted { $0.key < $1.key }.compactMap { other, entry -> FieldConflict? in
            let fields = entry.fields.intersection(changes.written.union(erased))
            guard other != manager, !fields.isEmpty else { return nil }
            return FieldConflict(manager: other, apiVersion: entry.apiVersion, fields: fields)
        }
        if !isForced {
            let refused = conflicts.compactMap { conflict -> FieldConflict? in
                var conflict = conflict
                conflict.fields = conflict.fields.subtracting(allowed)
                return conflict.fields.isEmpty ? nil : conflict
            }
            guard refused.isEmpty else { throw FieldConflicts(conflicts: refused) }
        }
        var managed = managed
        managed.take(changes.written.union(changes.removed), exceptFrom: manager)
        managed.set(
            fields, of: manager, apiVersion: rules.apiVersion, at: rules.now,
            isNew: !changes.written.isEmpty)
        return Ownership.document(checked, with: managed)
    }
}

extension Value {
    /// The value without members that are null; a declared field that takes any value keeps those inside it.
    fileprivate func withoutNulls(_ shape: FieldShape?) -> Value {
        if case .whole? = shape { return self }
        var properties: [String: FieldShape.Property] = [:]
        if case .object(let declared)? = shape { properties = declared }
        guard let members else { return self }
        var kept = Members()
        for (key, value) in members where value != .null {
            kept.append(key, value.withoutNulls(properties[key]?.shape))
        }
        return .object(kept)
    }

    /// Only the members that are null, with the objects around them; nil if there are none.
    fileprivate var onlyNulls: Value? {
        var kept = Members()
        for (key, value) in members ?? [:] {
            if let inner = value == .null ? value : value.onlyNulls { kept.append(key, inner) }
        }
        return kept.isEmpty ? nil : .object(kept)
    }
}
