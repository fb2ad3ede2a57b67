/// The members of a Local cluster that stay learners: they copy all data, but neither vote nor serve clients.
public struct ClusterLearners: Structure {
    public var count: Int = 1
    /// The labels that the machine of a learner must have.
    public var hostSelector: [String: String] = [:]
    /// The pool in which the learners run as Pods; empty for the default.
    public var pool: String = ""
    public var maxLag: Duration = .seconds(120)
    public var backups: Bool = false

    public init() {}

    public static let fields: [Field<ClusterLearners>] = [
        Field(
            "count", \.count,
            "The number of learners. etcd 3.4 and 3.5 allow one; with 3.6, set max-learners in spec.args for more. A "
                + "new voting member joins as a learner too. If etcd has no room for it, a learner leaves meanwhile, "
                + "keeps its data for a recovery, and then copies all data again.", .range(1...3)),
        Field(
            "hostSelector", \.hostSelector,
            "The labels that a machine must have to get a learner. Such machines get no new voting members while "
                + "the cluster has other machines."),
        Field(
            "pool", \.pool,
            "The EtcdHostPool in which each learner gets a Pod. Without it and without hostSelector, that of "
                + "spec.placement.pool."),
        Field(
            "maxLag", \.maxLag,
            "How old the data of a learner may be before the health inspection has a finding.",
            .between(.seconds(10), .seconds(86400))),
        Field(
            "backups", \.backups,
            "Whether backups are taken from a learner that has all confirmed writes; otherwise a voting member is "
                + "used. A learner sends no snapshot before etcd 3.4.28. The data passes through the controller."),
    ]

    public static func name(_ number: Int, of cluster: String) -> String { "\(cluster)-learner-\(number)" }

    /// Whether a name is that of a cluster's learner; the files of a member show it also without a record.
    public static func isName(_ member: String, of cluster: String) -> Bool {
        Int(member.split(separator: "-").last ?? "").map { name($0, of: cluster) == member } ?? false
    }

    /// How many learners etcd allows with these flags, including one that is about to get a vote.
    public static func limit(with flags: [String: String]) -> Int {
        (flags["max-learners"] ?? flags["experimental-max-learners"]).flatMap { Int($0) } ?? 1
    }

    func validate(in spec: EtcdClusterSpec, at path: FieldPath) -> [FieldProblem] {
        guard spec.provider == .local else {
            return [FieldProblem(path, .forbidden, "does not apply to provider \(spec.provider.rawValue); remove it")]
        }
        guard count > 1, let version = spec.version.flatMap({ EtcdVersion($0) }) else { return [] }
        let isOld = (version.major, version.minor) < (3, 6)
        guard isOld || count > Self.limit(with: spec.args) else { return [] }
        let remedy = isOld ? "etcd \(version) allows one learner; use 1" : "set max-learners in spec.args, or use 1"
        return [FieldProblem(path.appending("count"), .unsupported, "\(count) is not supported: \(remedy)")]
    }
}

extension EtcdClusterStatus {
    /// Whether a name is that of a member that stays a learner.
    public func hasLearner(named name: String) -> Bool { learners.contains { $0.name == name } }
}
