import Model

extension RecordRules {
    static func problems(ofSecret new: Secret, replacing old: Secret?) -> [FieldProblem] {
        guard let old else { return [] }
        var problems: [FieldProblem] = []
        if new.type != old.type {
            problems.append(immutable("type"))
        }
        guard old.immutable ?? false else { return problems }
        // As in Kubernetes, only a new record can undo this.
        if !(new.immutable ?? false) {
            problems.append(FieldProblem("immutable", .forbidden, "cannot be unset; create a new Secret"))
        }
        if new.data != old.data {
            problems.append(FieldProblem("data", .forbidden, "cannot change, because \"immutable\" is set"))
        }
        return problems
    }
}
