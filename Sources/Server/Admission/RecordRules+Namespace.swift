import Model

extension RecordRules {
    static func problems(ofNamespace new: Namespace, replacing old: Namespace?) -> [FieldProblem] {
        let counted = RegisteredKind.all.filter(\.kind.isNamespaced).map(\.kind.plural) + [Namespace.membersQuota]
        let known = counted + ResourceQuota.allCases.map(\.rawValue)
        return new.metadata.annotations.sorted { $0.key < $1.key }.compactMap { name, text in
            guard name.hasPrefix(Namespace.quotaPrefix) else { return nil }
            let field = FieldPath("metadata.annotations").appending(name)
            let subject = String(name.dropFirst(Namespace.quotaPrefix.count))
            guard known.contains(subject) else {
                return FieldProblem(
                    field, .unsupported,
                    "\"\(subject)\" has no quota; use one of \(known.joined(separator: ", "))")
            }
            if let quota = ResourceQuota(rawValue: subject) {
                guard quota.amount(text) == nil else { return nil }
                return FieldProblem(field, .invalid, "must be an amount such as \(quota.example), not \"\(text)\"")
            }
            guard let count = Int(text), count >= 0 else {
                return FieldProblem(field, .invalid, "must be a whole number, not \"\(text)\"")
            }
            return nil
        }
    }
}
