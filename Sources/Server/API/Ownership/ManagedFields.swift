package import Model

/// The owners of a record's fields: `metadata.managedFields`.
package struct ManagedFields: Sendable {
    package struct Entry: Sendable {
        package var fields: FieldSet
        /// The time of the manager's last change to one of them.
        package var time: Timestamp?
        /// The API version that the manager used.
        package var apiVersion: String
    }

    /// The largest number of managers with updates; the oldest ones are merged beyond it, as in Kubernetes.
    private static let updateLimit = 10

    /// The managers; an entry always has at least one field.
    package private(set) var entries: [FieldManager: Entry] = [:]

    /// Creates an empty list of owners.
    package init() {}

    /// Whether no field has an owner.
    package var isEmpty: Bool { entries.isEmpty }

    /// Returns all fields that other managers than this one own.
    package func fields(exceptOf manager: FieldManager) -> FieldSet {
        entries.reduce(FieldSet()) { $1.key == manager ? $0 : $0.union($1.value.fields) }
    }

    // MARK: Changing

    /// Replaces the fields of a manager; a manager without fields is removed.
    ///
    /// Its time changes only if the set of fields changes, or if `isNew` is true because their values changed.
    package mutating func set(
        _ fields: FieldSet, of manager: FieldManager, apiVersion: String, at now: Timestamp, isNew: Bool
    ) {
        let former = entries[manager]
        guard !fields.isEmpty else {
            entries[manager] = nil
            return
        }
        let isSame = !isNew && former?.fields == fields
        entries[manager] = Entry(
            fields: fields, time: isSame ? former?.time : now.wholeSeconds, apiVersion: apiVersion)
    }

    /// Removes fields from all managers except one.
    package mutating func take(_ fields: FieldSet, exceptFrom manager: FieldManager) {
        guard !fields.isEmpty else { return }
        for (other, entry) in entries where other != manager {
            let left = entry.fields.subtracting(fields)
            if left.isEmpty {
                entries[other] = nil
            } else {
                entries[other]?.fields = left
            }
        }
    }

    /// Records a write other than an apply: the writer owns the fields it added or modified, removed fields have no
    /// owner.
    package mutating func note(
        _ changes: FieldChanges, by manager: FieldManager, apiVersion: String, at now: Timestamp
    ) {
        guard !changes.isEmpty else { return }
        take(changes.written.union(changes.removed), exceptFrom: manager)
        let own = (entries[manager]?.fields ?? FieldSet()).subtracting(changes.removed).union(changes.written)
        set(own, of: manager, apiVersion: apiVersion, at: now, isNew: !changes.written.isEmpty)
        mergeOldUpdates()
    }

    /// Merges the managers with the oldest updates into one until the limit is met.
    private mutating func mergeOldUpdates() {
        let permanent: [FieldManager] = [.ancientChanges, AppliedFields.manager]
        let updaters = entries.filter { $0.key.operation == .update && !permanent.contains($0.key) }
            .sorted {
                ($0.value.time?.secondsSinceEpoch ?? 0, $0.key) < ($1.value.time?.secondsSinceEpoch ?? 0, $1.key)
            }
            .map(\.key)
        let room = Self.updateLimit - (entries[.ancientChanges] == nil ? 0 : 1)
        guard updaters.count > room else { return }
        // The merged manager also needs a place, so one more must be merged.
        let excess = updaters.count - (Self.updateLimit - 1)
        for manager in updaters.prefix(excess) {
            guard let entry = entries[manager] else { continue }
            entries[manager] = nil
            let old = entries[.ancientChanges]?.fields ?? FieldSet()
            entries[.ancientChanges] = Entry(
                fields: old.union(entry.fields), time: entry.time, apiVersion: entry.apiVersion)
        }
    }

    // MARK: Document form

    /// Parses `metadata.managedFields`; nil if an entry is invalid.
    package init?(_ document: Value?) {
        for element in document?.array ?? [] {
            guard let operation = element["operation"]?.string.flatMap({ FieldManager.Operation(rawValue: $0) }),
                let fields = FieldSet(document: element["fieldsV1"] ?? [:]),
                element["fieldsType"] == nil || element["fieldsType"] == "FieldsV1"
            else { return nil }
            guard !fields.isEmpty else { continue }
            let manager = FieldManager(
                element["manager"]?.string ?? "", operation, subresource: element["subresource"]?.string ?? "")
            let time = element["time"]?.string.flatMap { Timestamp($0) }
            let former = entries[manager]
            entries[manager] = Entry(
                fields: former.map { $0.fields.union(fields) } ?? fields, time: time ?? former?.time,
                apiVersion: element["apiVersion"]?.string ?? "")
        }
    }

    /// The entries in Kubernetes' order: first those of applies, then by time.
    package var document: Value {
        .array(
            entries.sorted { left, right in
                let (first, second) = (left.key.operation.rawValue, right.key.operation.rawValue)
                let (earlier, later) = (
                    left.value.time?.secondsSinceEpoch ?? 0, right.value.time?.secondsSinceEpoch ?? 0
                )
                return (first, earlier, left.key) < (second, later, right.key)
            }.map { manager, entry in
                var members: Value.Members = [
                    "manager": .string(manager.name), "operation": .string(manager.operation.rawValue),
                    "apiVersion": .string(entry.apiVersion),
                ]
                members["time"] = entry.time.map { .string("\($0.wholeSeconds)") }
                members["fieldsType"] = "FieldsV1"
                members["fieldsV1"] = entry.fields.document
                if !manager.subresource.isEmpty {
                    members["subresource"] = .string(manager.subresource)
                }
                return .object(members)
            })
    }
}
