import Model

/// The form of records in a plan.
enum ShownRecord {
    enum Side: String {
        case before
        case after
    }

    /// A record without what the server sets.
    static func content(of record: Value) -> Value {
        var record: Value = record
        record["status"] = .none
        for name in ["managedFields", "resourceVersion", "generation", "uid", "creationTimestamp"] {
            record["metadata"]?[name] = .none
        }
        if record[path: "metadata", "annotations"]?.isVacant == true { record["metadata"]?["annotations"] = .none }
        return record
    }

    /// The content of a record; of a Secret's values, it shows only which ones differ from the other side.
    static func text(of record: Value, _ kind: Kind, _ side: Side, beside other: Value?) -> Value {
        var record: Value = record
        guard kind.isConfidential else { return content(of: record) }
        // This annotation of kubectl contains the values.
        record["metadata"]?["annotations"]?[ObjectMeta.lastAppliedKey] = .none
        if let values = record["data"]?.members {
            let others: Value.Members = other?["data"]?.members ?? [:]
            let known: [String: Value] = Dictionary(zip(others.keys, others.values)) { first, _ in first }
            var hidden: Value.Members = Value.Members()
            for (key, value) in values {
                hidden.append(key, .string((known[key] ?? value) == value ? "***" : "*** (\(side.rawValue))"))
            }
            record["data"] = .object(hidden)
        }
        return content(of: record)
    }
}
