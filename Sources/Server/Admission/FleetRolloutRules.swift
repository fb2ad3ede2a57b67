import Model

/// The rules for changes of an `EtcdRollout`.
enum FleetRolloutRules {
    /// The fields that cannot change, because the author has decided them, and the steps that cannot be taken back.
    ///
    /// A standing rollout writes no cluster, and follows its manifest.
    static func problems(_ new: EtcdRollout, replacing old: EtcdRollout?) -> [FieldProblem] {
        guard let old, !new.spec.isStanding || !old.spec.isStanding else { return [] }
        let (spec, former) = (new.spec, old.spec)
        let isSameDivision = spec.waves.elementsEqual(former.waves) { one, other in
            (one.name, one.selector, one.percent) == (other.name, other.selector, other.percent)
        }
        let fixed: [(FieldPath, Bool)] = [
            ("spec.selector", spec.selector == former.selector), ("spec.change", spec.change == former.change),
            ("spec.namespaces", spec.namespaces == former.namespaces),
        ]
        var problems = fixed.filter { !$0.1 }.map { RecordRules.immutable($0.0) }
        if !isSameDivision {
            problems.append(
                FieldProblem(
                    "spec.waves", .forbidden, "the names, selectors and percentages cannot change; create a new record")
            )
        }
        let ends: [(FieldPath, Bool)] = [
            ("spec.aborted", former.aborted && !spec.aborted), ("spec.revert", former.revert && !spec.revert),
        ]
        return problems
            + ends.filter(\.1).map {
                FieldProblem($0.0, .forbidden, "cannot change back to false; create a new record")
            }
    }
}
