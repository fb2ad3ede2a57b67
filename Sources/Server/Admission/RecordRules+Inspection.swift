import Inspectors
import Model
import Plans

extension RecordRules {
    static func problems(ofInspection new: EtcdInspection, replacing old: EtcdInspection?) -> [FieldProblem] {
        var problems = CheckCatalogue.problems(new.spec.checks, at: "spec.checks")
        guard let old else { return problems }
        problems += managedProblems(new, old)
        if new.spec.clusterRef != old.spec.clusterRef {
            problems.append(immutable("spec.clusterRef"))
        }
        if new.spec.type != old.spec.type {
            problems.append(immutable("spec.type"))
        }
        return problems
    }

    /// Changes that the cluster would revert at its next pass, because it sets these fields from its own spec.
    private static func managedProblems(_ new: EtcdInspection, _ old: EtcdInspection) -> [FieldProblem] {
        let cluster = old.spec.clusterRef.name
        func isManaged(_ inspection: EtcdInspection) -> Bool {
            inspection.metadata.name == EtcdCluster.inspectionName(old.spec.type, of: cluster)
                && inspection.metadata.ownerReferences.contains {
                    $0.kind == EtcdCluster.kind.name && $0.name == cluster
                }
        }
        guard isManaged(old) else { return [] }
        let field = "spec.inspections.\(old.spec.type.rawValue.lowercased())"
        var problems: [FieldProblem] = []
        func refuse(_ path: FieldPath, _ isChanged: Bool, _ remedy: String) {
            guard isChanged else { return }
            problems.append(
                FieldProblem(path, .forbidden, "is set by EtcdCluster \"\(cluster)\", which owns it; \(remedy)"))
        }
        refuse("spec.interval", new.spec.interval != old.spec.interval, "change its \(field).interval")
        refuse("spec.timeout", new.spec.timeout != old.spec.timeout, "change its \(field).timeout")
        refuse("spec.thresholds", new.spec.thresholds != old.spec.thresholds, "change its \(field).thresholds")
        refuse("spec.checks", new.spec.checks != old.spec.checks, "change its \(field).checks")
        refuse(
            "spec.suspend", new.spec.suspend != old.spec.suspend,
            "to stop the inspection, set its \(field).enabled to false")
        refuse(
            "metadata.ownerReferences", !isManaged(new),
            "for an inspection of your own, create one with another name")
        return problems
    }
}
