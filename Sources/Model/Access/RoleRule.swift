/// An action on records, by its name in the Kubernetes API.
public enum AccessVerb: String, Choice, Hashable {
    /// Read one record, or a path such as `/metrics`.
    case get
    case list
    case watch
    case create
    case update
    /// Change fields of a record.
    case patch
    case delete
    /// Delete many records in one request.
    case deletecollection
    /// Read the values of Secrets, also of Kubernetes' Secrets in etcd; without this right, they are masked.
    case reveal
    case all = "*"
}

/// One rule of a role: verbs that are allowed on kinds of records, or on paths such as `/metrics`.
public struct RoleRule: Structure, Hashable, CustomStringConvertible {
    public var verbs: [AccessVerb] = []
    public var resources: [String] = []
    /// The names of the records; all if there are none.
    public var names: [String] = []
    /// Paths that are not records, such as `/metrics`.
    public var paths: [String] = []

    /// Creates a rule that allows nothing.
    public init() {}

    public init(_ verbs: [AccessVerb], on resources: [String], named names: [String] = []) {
        self.verbs = verbs
        self.resources = resources
        self.names = names
    }

    /// Creates a rule for paths that are not records.
    public init(_ verbs: [AccessVerb], at paths: [String]) {
        self.verbs = verbs
        self.paths = paths
    }

    public static let fields: [Field<RoleRule>] = [
        Field(
            "verbs", \.verbs,
            "The allowed verbs. reveal allows reading the values of Secrets, and on etcdclusters/values those of "
                + "Kubernetes' Secrets in etcd; \"*\" allows everything.", required: true,
            .atMost(20)),
        Field(
            "resources", \.resources,
            "The kinds of records by their plural, such as etcdclusters; subresources, such as etcdclusters/status or "
                + "*/scale; or \"*\" for all of them.", .atMost(100)),
        Field(
            "names", \.names,
            "The names of the records; all if there are none. A rule with names does not allow creating records with "
                + "POST.",
            .atMost(1000)),
        Field(
            "paths", \.paths,
            "Paths that are not records, such as /metrics; a trailing * matches any text.", .atMost(100)),
    ]

    /// The rule on one line, for tables and errors: `get,list on etcdclusters named orders`.
    public var description: String {
        var text = verbs.map(\.rawValue).joined(separator: ",")
        text += " on " + (resources.isEmpty ? paths : resources).joined(separator: ",")
        if !names.isEmpty {
            text += " named " + names.joined(separator: ",")
        }
        return text
    }

    func problems(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if verbs.isEmpty {
            problems.append(
                FieldProblem(path.appending("verbs"), .required, "must name at least one verb, such as get"))
        }
        if resources.isEmpty == paths.isEmpty {
            problems.append(
                FieldProblem(
                    path, resources.isEmpty ? .required : .invalid, "must name either resources or paths, not both"))
        }
        if resources.isEmpty, !names.isEmpty {
            problems.append(FieldProblem(path.appending("names"), .forbidden, "applies only to resources; remove it"))
        }
        for (index, resource) in resources.enumerated() {
            guard let problem = Self.problem(ofResource: resource) else { continue }
            problems.append(FieldProblem(path.appending("resources").appending(index), .unsupported, problem))
        }
        for (index, pattern) in paths.enumerated() where !Self.isPathPattern(pattern) {
            problems.append(
                FieldProblem(
                    path.appending("paths").appending(index), .invalid,
                    "\"\(pattern)\" must begin with \"/\", or be \"*\"; only the last character may be \"*\""))
        }
        return problems
    }

    private static func problem(ofResource resource: String) -> String? {
        guard resource != "*" else { return nil }
        let parts = resource.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        let plurals = RegisteredKind.all.map(\.kind.plural) + ["services", "tokenreviews"]
        if let plural = parts.first, plural != "*", !plurals.contains(String(plural)) {
            let guess = closestWord(to: String(plural), among: plurals).map { "; did you mean \"\($0)\"?" }
            return "\"\(plural)\" is not the plural of a kind"
                + (guess ?? "; use one of " + plurals.joined(separator: ", "))
        }
        let subresources = [
            "status", "scale", "log", "keys", "values", "metrics", "profiles", "restore", "traffic", "trends",
        ]
        guard parts.count == 2, !subresources.contains(String(parts[1])) else { return nil }
        return "\"\(parts[1])\" is not a subresource; use one of " + subresources.joined(separator: ", ")
    }

    private static func isPathPattern(_ pattern: String) -> Bool {
        guard pattern != "*" else { return true }
        return pattern.hasPrefix("/") && !pattern.dropLast().contains("*")
    }
}
