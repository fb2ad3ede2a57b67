import Model

/// The budget of disruption with its use, for people and for scripts.
struct BudgetOverview {
    private let limits: DisruptionLimits
    /// The active turns, then the requests in the order in which they are served.
    private let turns: [(cluster: ObjectMeta, turn: ClusterDisruption)]
    private let active: DisruptionUse
    private let waiting: DisruptionUse

    init(_ limits: DisruptionLimits, _ clusters: [EtcdCluster]) {
        func rank(_ turn: ClusterDisruption) -> (Int, Int64) {
            (turn.state == .active ? 0 : 1, (turn.startTime ?? turn.requestTime)?.secondsSinceEpoch ?? 0)
        }
        self.limits = limits
        turns = clusters.compactMap { cluster in cluster.status.disruption.map { (cluster.metadata, $0) } }
            .sorted { rank($0.1) < rank($1.1) }
        active = DisruptionUse(turns.map(\.turn).filter { $0.state == .active })
        waiting = DisruptionUse(turns.map(\.turn).filter { $0.state == .waiting })
    }

    private var scopes: [DisruptionScope] { Set(active.counts.keys).union(waiting.counts.keys).sorted() }

    static func text(of limits: DisruptionLimits) -> String {
        let parts = [(limits.perHost, "on each machine"), (limits.perZone, "in each zone"), (limits.total, "in total")]
            .compactMap { limit, place in limit.map { "\($0) \(place)" } }
        return parts.isEmpty
            ? "no limit; set one with \"lodestone budget set\"" : "members at once: \(parts.joined(separator: ", "))"
    }

    /// The limits, a table of their use, and a table of the turns.
    func lines(_ paint: Paint, at now: Timestamp) -> [String] {
        let head = "Budget of disruption: \(Self.text(of: limits))"
        guard !turns.isEmpty else { return [head, "No planned work disrupts a member, and none waits."] }
        var use = TextTable(["SCOPE", "NAME", "ACTIVE", "LIMIT", "WAITING"])
        for scope in scopes {
            let limit = limits[scope].map { String($0) } ?? ""
            use.add(
                Self.cells(
                    scope.label.scope, scope.label.name, "\(active.count(in: scope))", limit,
                    "\(waiting.count(in: scope))"))
        }
        var list = TextTable(["CLUSTER", "MEMBER", "CAUSE", "MACHINES", "STATE", "FOR"])
        for (cluster, turn) in turns {
            let age = (turn.startTime ?? turn.requestTime).map { (now - $0).ageText } ?? ""
            list.add(
                Self.cells(
                    "\(cluster.namespace)/\(cluster.name)", turn.member, turn.cause.rawValue,
                    turn.hosts.joined(separator: ","), turn.state.rawValue, age))
        }
        return [head, ""] + use.lines(paint) + [""] + list.lines(paint)
    }

    private static func cells(_ texts: String...) -> [TextTable.Cell] {
        texts.map { .init($0.isEmpty ? "-" : $0.inert) }
    }

    /// The same for scripts.
    var document: Value {
        let use = scopes.map { scope -> Value in
            [
                "scope": .string(scope.label.scope), "name": .string(scope.label.name),
                "active": .integer(Int64(active.count(in: scope))),
                "waiting": .integer(Int64(waiting.count(in: scope))),
            ]
        }
        let clusters = turns.map { cluster, turn -> Value in
            ["namespace": .string(cluster.namespace), "name": .string(cluster.name), "disruption": turn.encoded]
        }
        return ["limits": limits.encoded, "use": .array(use), "clusters": .array(clusters)]
    }
}
