extension Role {
    /// `viewer` reads everything except the values of Secrets and the records of access control.
    public static let viewer = builtIn(
        "viewer",
        [
            RoleRule(
                reading,
                on: RegisteredKind.all.map(\.kind).filter { !$0.categories.contains("access") }.flatMap(names(of:))
                    + [
                        "services", "*/scale", "etcdclusters/log", "etcdclusters/metrics", "etcdclusters/traffic",
                        "etcdclusters/trends",
                    ]),
            RoleRule([.get], at: ["/metrics", "/findings"]),
        ])

    /// `operator` can also create, change and delete clusters, inspections, backups and migrations.
    ///
    /// It can write Secrets but not read their values. Only administrators add and change machines and notifiers.
    public static let `operator` = builtIn(
        "operator",
        viewer.spec.rules + [
            RoleRule(
                reading + [.create, .update, .patch, .delete, .deletecollection],
                on: RegisteredKind.all.map(\.kind).filter { $0.categories.contains("etcd") && $0.isNamespaced }
                    .map(\.plural)),
            RoleRule([.get, .update, .patch], on: ["etcdclusters/scale"]),
            RoleRule([.get], on: ["etcdclusters/profiles"]),
            RoleRule([.create, .update, .patch, .delete], on: [Secret.kind.plural]),
        ])

    /// `admin` has all rights.
    public static let admin = builtIn("admin", [RoleRule([.all], on: ["*"]), RoleRule([.all], at: ["*"])])

    public static let allBuiltIn = [viewer, `operator`, admin]

    /// The group whose users have all rights, regardless of roles and bindings, so that access can always be repaired.
    public static let adminGroup = "lodestone:admins"

    private static let reading: [AccessVerb] = [.get, .list, .watch]

    private static func names(of kind: Kind) -> [String] {
        kind.hasStatus ? [kind.plural, "\(kind.plural)/status"] : [kind.plural]
    }

    private static func builtIn(_ name: String, _ rules: [RoleRule]) -> Role {
        var role = Role(name: name, rules: rules)
        role.metadata.labels[builtInLabel] = "true"
        return role
    }
}
