public import Model

/// The rules that depend only on a record and its former state: which fields cannot change, and which changes are not
/// supported yet and are therefore rejected with a message.
public enum RecordRules {
    /// The problems that forbid writing a record.
    ///
    /// - Parameters:
    ///   - new: The document as it would be stored, valid for its kind.
    ///   - old: The stored document; nil for a new record.
    ///   - kind: The kind.
    /// - Returns: The problems; none if the record may be written.
    public static func problems(_ new: Value, replacing old: Value?, of kind: Kind) -> [FieldProblem] {
        // A user who could hold a record could keep it from drains and rollouts.
        for key in [ObjectMeta.heldKey, EtcdCluster.unconfirmedKey] {
            guard let held = new[path: "metadata", "annotations", key],
                held != old?[path: "metadata", "annotations", key]
            else { continue }
            let path: FieldPath = FieldPath("metadata.annotations").appending(key)
            return [FieldProblem(path, .forbidden, "is set only by the restore of a controller; remove it")]
        }
        if let old, let problem = OriginRules.problem(new, replacing: old, of: kind) { return [problem] }
        let units: [FieldProblem] = MissingUnitRules.problems(new, replacing: old, of: kind)
        guard units.isEmpty else { return units }
        return switch kind {
        case EtcdCluster.kind: judge(new, old, problems(ofCluster:replacing:))
        case EtcdInspection.kind: judge(new, old, problems(ofInspection:replacing:))
        case EtcdBackup.kind: judge(new, old, problems(ofBackup:replacing:))
        case EtcdMigration.kind: judge(new, old, { problems(ofMigration: $0, replacing: $1) })
        case EtcdGateway.kind: judge(new, old, GatewayRules.problems(_:replacing:))
        case EtcdNotifier.kind: judge(new, old, problems(ofNotifier:replacing:))
        case EtcdRollout.kind: judge(new, old, FleetRolloutRules.problems(_:replacing:))
        case EtcdRelease.kind: judge(new, old, ReleaseRules.problems(_:replacing:))
        case EtcdHostPool.kind: judge(new, old, PoolRules.problems(_:replacing:))
        case EtcdHost.kind: judge(new, old, PoolRules.problems(ofHost:replacing:))
        case Secret.kind: judge(new, old, problems(ofSecret:replacing:))
        case Namespace.kind: judge(new, old, problems(ofNamespace:replacing:))
        default: []
        }
    }

    private static func judge<Record: Resource>(
        _ new: Value, _ old: Value?, _ rule: (Record, Record?) -> [FieldProblem]
    ) -> [FieldProblem] {
        do throws(InvalidRecord) {
            return rule(try Record(document: new), old.flatMap { try? Record(document: $0) })
        } catch {
            return error.problems
        }
    }

    static func immutable(_ field: FieldPath) -> FieldProblem {
        FieldProblem(field, .forbidden, "cannot change; create a new record")
    }
}
