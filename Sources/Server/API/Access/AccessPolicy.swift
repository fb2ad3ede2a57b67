import Model

/// The access rights that a set of roles and bindings gives; decisions need no other data.
struct AccessPolicy: Sendable {
    /// A role that a binding gives to a user or group.
    struct Grant: Sendable {
        let binding: String
        let role: String
        let subject: AccessSubject
        let rules: [RoleRule]
        /// The namespaces in which the grant applies; empty for all.
        let namespaces: Set<String>

        /// Whether the grant applies in a namespace; objects without a namespace need a grant for all namespaces.
        func holds(in namespace: String) -> Bool {
            namespaces.isEmpty || (!namespace.isEmpty && namespaces.contains(namespace))
        }
    }

    enum Decision: Sendable, Equatable {
        /// The action is allowed, for this reason.
        case allowed(String)
        /// The action is denied; the reason names a problem with the user's roles, if there is one.
        case denied(String?)

        var isAllowed: Bool {
            if case .allowed = self { true } else { false }
        }
    }

    private let grants: [AccessSubject: [Grant]]
    private let missingRoles: [AccessSubject: [String]]
    private let roles: [String: [RoleRule]]

    /// Creates a policy from roles and bindings; for built-in roles the program's definition applies, not the record.
    init(roles records: [Role] = [], bindings: [RoleBinding] = []) {
        var roles: [String: [RoleRule]] = [:]
        for role in records + Role.allBuiltIn {
            roles[role.metadata.name] = role.spec.rules
        }
        self.roles = roles
        var grants: [AccessSubject: [Grant]] = [:]
        var missing: [AccessSubject: [String]] = [:]
        for binding in bindings.sorted(by: { $0.metadata.name < $1.metadata.name }) {
            for subject in Set(binding.spec.subjects) {
                guard let rules = roles[binding.spec.role] else {
                    missing[subject, default: []].append(binding.spec.role)
                    continue
                }
                grants[subject, default: []].append(
                    Grant(
                        binding: binding.metadata.name, role: binding.spec.role, subject: subject, rules: rules,
                        namespaces: Set(binding.spec.namespaces)))
            }
        }
        self.grants = grants
        missingRoles = missing
    }

    /// Returns the rules of a role; nil if the role does not exist.
    func rules(ofRole name: String) -> [RoleRule]? { roles[name] }

    /// Decides whether a user may perform an action.
    func decide(user: String, groups: [String], _ action: AccessAttributes) -> Decision {
        if groups.contains(Role.adminGroup) {
            return .allowed("RBAC: the group \"\(Role.adminGroup)\" is allowed everything")
        }
        for grant in self.grants(of: user, groups) where grant.holds(in: action.namespace) {
            if grant.rules.contains(where: { $0.allows(action) }) {
                let subject = "\(grant.subject.kind.rawValue) \"\(grant.subject.name)\""
                return .allowed(
                    "RBAC: allowed by RoleBinding \"\(grant.binding)\" of Role \"\(grant.role)\" to \(subject)")
            }
        }
        let missing = Set(Self.subjects(user, groups).flatMap { missingRoles[$0] ?? [] }).sorted()
        guard !missing.isEmpty else { return .denied(nil) }
        return .denied("RBAC: " + missing.map { "role \"\($0)\" not found" }.joined(separator: ", "))
    }

    /// Returns the rules that a user has in a namespace, including those for all namespaces.
    func rules(user: String, groups: [String], in namespace: String) -> [RoleRule] {
        if groups.contains(Role.adminGroup) { return Role.admin.spec.rules }
        return grants(of: user, groups).filter { $0.holds(in: namespace) }.flatMap(\.rules)
    }

    /// Returns the first right in some rules that a user does not hold; nil if the user holds all of them.
    ///
    /// Each rule is split into single rights, and each right must be covered by one of the user's rules (as in
    /// Kubernetes'
    /// `validation.Covers`).
    ///
    /// - Parameters:
    ///   - user: The user who grants the rules.
    ///   - groups: The user's groups.
    ///   - rules: The rules to grant.
    ///   - namespace: The namespace of the grant; empty for all.
    /// - Returns: The first missing right.
    func missingRight(user: String, groups: [String], of rules: [RoleRule], in namespace: String) -> RoleRule? {
        let own = self.rules(user: user, groups: groups, in: namespace)
        for right in rules.flatMap(\.singleRights) where !own.contains(where: { $0.covers(right) }) {
            return right
        }
        return nil
    }

    /// The bindings that let users who are no administrators read or replace the values of a Secret.
    func lesserBindings(toSecret secret: ObjectMeta) -> [String] {
        func allows(_ grant: Grant, _ action: AccessAttributes) -> Bool {
            grant.holds(in: action.namespace) && grant.rules.contains { $0.allows(action) }
        }
        let uses: [AccessAttributes] = [AccessVerb.reveal, .update, .patch].map {
            AccessAttributes($0, Secret.kind, namespace: secret.namespace, name: secret.name)
        }
        let lesser: [Grant] = grants.values.filter { !$0.contains { allows($0, .everything) } }.flatMap(\.self)
        return Set(lesser.filter { grant in uses.contains { allows(grant, $0) } }.map(\.binding)).sorted()
    }

    private func grants(of user: String, _ groups: [String]) -> [Grant] {
        Self.subjects(user, groups).flatMap { grants[$0] ?? [] }
    }

    private static func subjects(_ user: String, _ groups: [String]) -> [AccessSubject] {
        [AccessSubject(.user, user)] + groups.map { AccessSubject(.group, $0) }
    }
}

extension RoleRule {
    func allows(_ action: AccessAttributes) -> Bool {
        guard verbs.contains(where: { $0 == .all || $0.rawValue == action.verb }) else { return false }
        switch action.target {
        case .path(let path):
            return paths.contains { Self.path($0, matches: path) }
        case .resource(let group, let plural, let subresource, _, let name):
            // A rule has plurals without their group, so the same plural in another group does not match.
            let isKnown = Self.groups[plural] == group || group == "*"
            guard resources.contains(where: { $0 == "*" || isKnown && Self.resource($0, matches: plural, subresource) })
            else { return false }
            return names.isEmpty || names.contains(name)
        }
    }

    /// The rule split into single rights: each has one verb, one resource or path, and at most one name.
    var singleRights: [RoleRule] {
        verbs.flatMap { verb in
            resources.flatMap { resource in
                names.isEmpty
                    ? [RoleRule([verb], on: [resource])] : names.map { RoleRule([verb], on: [resource], named: [$0]) }
            } + paths.map { RoleRule([verb], at: [$0]) }
        }
    }

    /// Whether the rule allows everything that a single right allows.
    func covers(_ right: RoleRule) -> Bool {
        guard let verb = right.verbs.first, verbs.contains(.all) || verbs.contains(verb) else { return false }
        if let path = right.paths.first {
            return paths.contains { own in
                guard own.hasSuffix("*") else { return own == path }
                return path.hasPrefix(own.dropLast())
            }
        }
        guard let resource = right.resources.first else { return false }
        let parts = resource.split(separator: "/", maxSplits: 1).map(String.init)
        let isCovered = resources.contains { own in
            own == "*" || own == resource || parts.count == 2 && own == "*/\(parts[1])"
        }
        guard isCovered else { return false }
        return names.isEmpty || right.names.first.map(names.contains) == true
    }

    private static let groups = Dictionary(
        RegisteredKind.all.map { ($0.kind.plural, $0.kind.group) } + [
            ("services", ""), ("tokenreviews", "authentication.k8s.io"),
        ]
    ) { first, _ in first }

    private static func resource(_ own: String, matches plural: String, _ subresource: String) -> Bool {
        subresource.isEmpty ? own == plural : own == "\(plural)/\(subresource)" || own == "*/\(subresource)"
    }

    private static func path(_ pattern: String, matches path: String) -> Bool {
        pattern.hasSuffix("*") ? path.hasPrefix(pattern.dropLast()) : path == pattern
    }
}
