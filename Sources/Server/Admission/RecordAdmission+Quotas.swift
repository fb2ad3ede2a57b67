public import Model
public import Store

/// The quotas of a namespace, which annotations of its record set (``Namespace/quotaPrefix``).
extension RecordAdmission {
    /// The quotas of the record's namespace, as a condition on all its records together.
    ///
    /// The condition is checked inside the write, so that concurrent writes cannot exceed a quota together. A write
    /// that does not increase the usage is never rejected, even if the quota was lowered.
    ///
    /// - Parameters:
    ///   - new: The document as it would be stored, valid for its kind.
    ///   - old: The document as it is stored; nil for a new record.
    ///   - kind: The kind.
    /// - Returns: The condition; nil if the write cannot exceed a quota.
    public func condition(_ new: Value, replacing old: Value?, of kind: Kind) -> WriteCondition? {
        let amounts = kind == EtcdCluster.kind ? Self.amounts(new, replacing: old) : nil
        return .all([Self.counts(new, replacing: old, of: kind), amounts].compactMap(\.self))
    }

    /// The quotas for CPU and memory; as in Kubernetes, a quota for a limit requires that limit of each new member.
    private static func amounts(_ new: Value, replacing old: Value?) -> WriteCondition? {
        guard let new = try? EtcdCluster(document: new) else { return nil }
        let (old, name) = (old.flatMap { try? EtcdCluster(document: $0) }, new.metadata.namespace)
        let unlimited = ResourceQuota.allCases.filter { quota in
            quota.unlimitedMembers(of: new) > old.map(quota.unlimitedMembers) ?? 0
        }
        let raised = ResourceQuota.allCases.filter { quota in quota.use(by: new) > old.map(quota.use) ?? 0 }
        guard !unlimited.isEmpty || !raised.isEmpty else { return nil }
        return WriteCondition { (records) throws(StoreError) in
            let annotations = try records.document(of: Namespace.kind, named: name)?[path: "metadata", "annotations"]
            var problems: [FieldProblem] = []
            for quota in ResourceQuota.allCases {
                let key = Namespace.quotaPrefix + quota.rawValue
                guard let text = annotations?[key]?.string, let allowed = quota.amount(text) else { continue }
                if unlimited.contains(quota) {
                    let message = "must be given, because namespace \"\(name)\" has the quota \(key)"
                    problems.append(FieldProblem(quota.field, .required, message))
                } else if raised.contains(quota) {
                    let all = try records.once("use \(quota.rawValue) \(name)") { () throws(StoreError) in
                        try records.documents(of: EtcdCluster.kind, in: name)
                            .compactMap { try? EtcdCluster(document: $0) }.map(quota.use).reduce(0, +)
                    }
                    guard all > allowed else { continue }
                    let message =
                        "exceeds the quota of namespace \"\(name)\": its members could use \(quota.text(all)), but "
                        + "\(key) is \(text); use less, or ask an administrator"
                    problems.append(FieldProblem(quota.field, .forbidden, message))
                }
            }
            return problems
        }
    }

    /// The quotas for the numbers of records and members.
    private static func counts(_ new: Value, replacing old: Value?, of kind: Kind) -> WriteCondition? {
        guard kind.isNamespaced, let name = new[path: "metadata", "namespace"]?.string else { return nil }
        let wanted = kind == EtcdCluster.kind ? Self.members(new) : 0
        let isMore = wanted > (old.map(Self.members) ?? 0)
        guard old == nil || isMore else { return nil }
        return WriteCondition { (records) throws(StoreError) in
            let annotations = try records.document(of: Namespace.kind, named: name)?[path: "metadata", "annotations"]
            func quota(_ subject: String) -> Int? {
                annotations?[Namespace.quotaPrefix + subject]?.string.flatMap { Int($0) }
            }
            var problems: [FieldProblem] = []
            if old == nil, let allowed = quota(kind.plural) {
                let all = try records.count(kind, in: name)
                if all > allowed {
                    problems.append(
                        Self.exceeded("metadata.namespace", kind.plural, all, of: allowed, name))
                }
            }
            if isMore, let allowed = quota(Namespace.membersQuota) {
                let all: Int = try records.once("members \(name)") { () throws(StoreError) -> Int in
                    try records.documents(of: kind, in: name).reduce(0) { $0 + Self.members($1) }
                }
                if all > allowed {
                    problems.append(
                        Self.exceeded("spec.size", Namespace.membersQuota, all, of: allowed, name))
                }
            }
            return problems
        }
    }

    /// The number of members that Lodestone runs for a cluster.
    private static func members(_ cluster: Value) -> Int {
        guard cluster[path: "spec", "provider"]?.string == Provider.local.rawValue else { return 0 }
        let learners = cluster[path: "spec", "learners"].map { $0["count"]?.integer ?? 1 } ?? 0
        return Int((cluster[path: "spec", "size"]?.integer ?? 0) + learners)
    }

    private static func exceeded(
        _ field: FieldPath, _ subject: String, _ all: Int, of allowed: Int, _ namespace: String
    ) -> FieldProblem {
        FieldProblem(
            field, .forbidden,
            "exceeds the quota of namespace \"\(namespace)\": the namespace would have \(all) \(subject), but "
                + "\(Namespace.quotaPrefix)\(subject) is \(allowed)")
    }
}
