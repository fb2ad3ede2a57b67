import Model

/// Refuses amounts that are valid but cannot be meant, because their unit is missing: `quota: 8` is eight bytes.
///
/// A value that a stored record already has passes, so that the record can still be read, changed and deleted.
enum MissingUnitRules {
    private enum Amount {
        /// The size of a database or of memory.
        case capacity
        /// A size from which something happens; 0 and 1 mean any size.
        case threshold
        case cores

        func problem(of text: String) -> String? {
            switch self {
            case .capacity:
                guard let size = ByteCount(text), let likely = LikelyValue.size(withoutUnit: size) else { return nil }
                return "\(size.bytes) bytes are too few; did you mean \"\(likely)\"?"
            case .threshold:
                guard let bytes = ByteCount(text)?.bytes, (2..<1024).contains(bytes) else { return nil }
                return "\(bytes) bytes are too few; did you mean \"\(bytes)Mi\"?"
            case .cores:
                guard let cores = Int(text), cores >= 200 else { return nil }
                return "\(cores) cores are too many; did you mean \"\(cores)m\"?"
            }
        }
    }

    static func problems(_ new: Value, replacing old: Value?, of kind: Kind) -> [FieldProblem] {
        fields(of: kind).compactMap { path, amount in
            guard let given = text(at: path, in: new), given != text(at: path, in: old) else { return nil }
            return amount.problem(of: given).map { FieldProblem(path, .invalid, $0) }
        }
    }

    private static func fields(of kind: Kind) -> [(FieldPath, Amount)] {
        switch kind {
        case EtcdCluster.kind:
            [
                ("spec.storage.quota", .capacity), ("spec.autopilot.maxQuota", .capacity),
                ("spec.maintenance.defragmentation.freeSize", .threshold), ("spec.resources.cpu", .cores),
                ("spec.autopilot.minCPU", .cores), ("spec.autopilot.maxCPU", .cores),
            ]
        case EtcdMigration.kind: [("spec.destination.quota", .capacity)]
        case EtcdGateway.kind: [("spec.resources.cpu", .cores)]
        case EtcdHostPool.kind: [("spec.requests.memory", .capacity), ("spec.requests.cpu", .cores)]
        case Namespace.kind:
            [ResourceQuota.memory, .sharedMemory].map {
                (FieldPath("metadata.annotations").appending(Namespace.quotaPrefix + $0.rawValue), .capacity)
            }
        default: []
        }
    }

    private static func text(at path: FieldPath, in document: Value?) -> String? {
        var value: Value? = document
        for case .member(let name) in path.steps { value = value?[name] }
        return value?.string
    }
}
