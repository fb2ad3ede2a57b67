import Model

/// What writes of namespaces, Secrets, roles, bindings and tokens do; no sentence contains a secret value.
enum AccessWriteEffects {
    static func namespace(_ new: Namespace?, _: Namespace?, _: EffectFacts, _ list: inout EffectList) {
        if new == nil { list.add(.deletes, "the namespace and all its records", dangerous: true) }
    }

    static func secret(_ new: Secret?, _ old: Secret?, _ facts: EffectFacts, _ list: inout EffectList) {
        guard let old, new?.data != old.data else { return }
        let name: String = old.metadata.name
        let users: [String] = facts.clusters.filter { cluster in
            ReferencedSecrets.references(in: [cluster.spec.encoded]).contains { $0.name == name }
        }.map(\.metadata.name)
        guard let new else {
            guard !users.isEmpty else { return }
            return list.add(.deletes, "a Secret of the cluster", named: users, "", "", dangerous: true)
        }
        let count: Int = list.all.count
        for cluster in facts.clusters {
            if let auth = cluster.spec.auth, auth.enabled, new.line("password") != old.line("password") {
                let owners: [String] =
                    (auth.secretRef.name == name ? ["root"] : [])
                    + auth.users.filter { $0.secretRef?.name == name }.map(\.name)
                list.add(
                    .changes, "the password of the user", named: owners, " in \(cluster.metadata.name)", "data",
                    dangerous: true)
            }
            if cluster.spec.provider == .local, cluster.spec.tls?.secretRef?.name == name,
                new.data["ca.crt"] != old.data["ca.crt"]
            {
                let object: String = "the certificate authority of \(cluster.metadata.name); its members restart"
                list.add(.changes, object, "data", dangerous: true)
            }
        }
        guard list.all.count == count else { return }
        let keys: [String] = Set(old.data.keys).union(new.data.keys).filter { old.data[$0] != new.data[$0] }.sorted()
        list.add(.changes, "the value", named: keys, users.isEmpty ? "" : " for \(EffectList.list(users))", "data")
    }

    static func role(_ new: Role?, _ old: Role?, _: EffectFacts, _ list: inout EffectList) {
        guard let old else { return }
        guard let new else { return list.add(.revokes, "the rights of all who have this role", dangerous: true) }
        list.compare(
            old.spec.rules, new.spec.rules, "the rights of all who have this role", "spec.rules", dangerous: true)
    }

    static func binding(_ new: RoleBinding?, _ old: RoleBinding?, _: EffectFacts, _ list: inout EffectList) {
        let isSameRight: Bool = new?.spec.role == old?.spec.role && new?.spec.namespaces == old?.spec.namespaces
        /// The right of a binding, and who has it only through that one.
        func share(of own: RoleBinding?, without other: RoleBinding?) -> (right: String, subjects: String)? {
            guard let spec = own?.spec else { return nil }
            let names: [String] = spec.subjects.filter { !isSameRight || other?.spec.subjects.contains($0) != true }
                .map(\.name)
            let place: String = spec.namespaces.isEmpty ? "all namespaces" : EffectList.list(spec.namespaces)
            return names.isEmpty ? nil : ("the role \(spec.role.inert) in \(place)", EffectList.list(names))
        }
        let field: String =
            isSameRight ? "spec.subjects" : new?.spec.role == old?.spec.role ? "spec.namespaces" : "spec.role"
        if let lost = share(of: old, without: new) {
            list.add(.revokes, "\(lost.right) from \(lost.subjects)", field, dangerous: true)
        }
        if let won = share(of: new, without: old) { list.add(.grants, "\(won.right) to \(won.subjects)", field) }
    }

    static func token(_ new: AccessToken?, _ old: AccessToken?, _: EffectFacts, _ list: inout EffectList) {
        let works: Bool = new?.spec.revoked == false
        guard works != (old?.spec.revoked == false), let user = (new ?? old)?.spec.user else { return }
        list.add(works ? .adds : .revokes, "a token of the user \(user.inert)", "spec.revoked", dangerous: !works)
    }
}
