/// What was seen of a source before a cut-over.
package struct SourceSurvey: Sendable, Equatable {
    /// How many leases clients were seen to renew without a gateway; nil while it is too early to say that they renew none.
    package var renewedLeases: Int64?
    /// Where its v2 store has keys; nil until it has answered.
    package var v2Nodes: [String]?
    /// Whether it requires users, while an existing destination does not.
    package var hasOwnUsers: Bool = false

    /// Whether the controller's disk is too full to record the changes of the destination.
    package var lacksRoom: Bool = false

    package init() {}
}

/// The risks of a cut-over: a pure function of the spec and of what was seen.
package struct MigrationRisks {
    /// The prefix of the events of Kubernetes, which expire within an hour and hold no lock.
    private static let events: String = "/events/"

    private let spec: EtcdMigrationSpec
    private let seen: SourceSurvey
    private let former: [MigrationRisk]

    /// A risk of `former` stays until the survey has decided about it.
    package init(_ spec: EtcdMigrationSpec, seen: SourceSurvey, former: [MigrationRisk] = []) {
        self.spec = spec
        self.seen = seen
        self.former = former
    }

    package var all: [MigrationRisk] {
        let found: [MigrationRisk?] = movesOnlyEvents ? [] : [leases, writableSource, dataLeft, noWayBack]
        return found.compactMap(\.self).map { risk in
            var marked: MigrationRisk = risk
            marked.isAccepted = spec.acceptedRisks.contains(risk.type)
            return marked
        }
    }

    /// What must still be found out before the cut-over, as a clause; nil if nothing.
    package var openQuestion: String? {
        if asksForData, seen.v2Nodes == nil, !spec.acceptedRisks.contains(.dataNotMoved) {
            return "whether \(source) has v2 keys"
        }
        let isOpen: Bool =
            asksForLeases && seen.renewedLeases == nil && !spec.acceptedRisks.contains(.leasesWithoutGateway)
        return isOpen ? "whether clients renew leases at \(source)" : nil
    }

    private var source: String { spec.sourceRef.name }
    private var destination: String { spec.destinationRef.name }
    /// A way back has the freeze and the data of the migration that it reverses.
    private var isFirstMove: Bool { spec.reverses == nil }
    private var asksForData: Bool { isFirstMove && spec.movesGateways }
    private var asksForLeases: Bool { spec.method != .v2ToV3 && !movesOnlyEvents }

    private var movesOnlyEvents: Bool {
        let registry: Substring = (spec.verification.kubernetesPrefix ?? "/registry").split(separator: "/")
            .reduce("") { "\($0)/\($1)" }
        let prefixes: [String] = ["\(registry)\(Self.events)", "\(registry)\(Self.events.dropLast())"]
        return spec.method == .copy && !spec.selection.isEmpty
            && spec.selection.allSatisfy { prefixes.contains($0.prefix) }
    }

    private var leases: MigrationRisk? {
        guard asksForLeases else { return nil }
        guard let count = seen.renewedLeases else { return former.first { $0.type == .leasesWithoutGateway } }
        guard count > 0 else { return nil }
        return risk(
            .leasesWithoutGateway,
            "clients renew \(count.counted("lease")) at \(source) without a gateway; if the controller stops before they "
                + "have moved, a lock can get two holders",
            spec.movesGateways
                ? "stop these clients, or connect them to a gateway of \(source) (`lodestone expose`)"
                : "stop these clients")
    }

    private var writableSource: MigrationRisk? {
        guard isFirstMove else { return nil }
        let harm: String = "a forgotten client's write stays there, and a free lock can get a holder in each cluster"
        guard spec.movesGateways else {
            // With the freeze None, the cut-over itself proves that the moved keys have no writers.
            guard spec.cutover.freeze != MigrationFreeze.none else { return nil }
            return risk(
                .sourceWritable, "\(source) keeps taking writes to the moved keys; \(harm)",
                "stop the clients of these keys, and set spec.cutover.freeze to None")
        }
        guard spec.cutover.source == .frozen else {
            return risk(
                .sourceWritable, "\(source) takes writes after the cut-over; \(harm)",
                "set spec.cutover.source to Frozen")
        }
        guard let freeze = spec.cutover.freeze, freeze != .alarm else { return nil }
        return risk(
            .sourceWritable, "\(source) is not frozen with the freeze \(freeze.rawValue); \(harm)",
            "set spec.cutover.freeze to Alarm, unless \(source) requires users")
    }

    private var dataLeft: MigrationRisk? {
        guard asksForData else { return nil }
        guard let nodes = seen.v2Nodes else { return former.first { $0.type == .dataNotMoved } }
        var parts: [(what: String, remedy: String)] = []
        if let first = nodes.first {
            parts.append(
                (
                    "v2 keys below \(first.inert)",
                    "move them first with `lodestone migrate \(shell: source) \(shell: source) --method V2ToV3`, and restart the members "
                        + "without --enable-v2"
                ))
        }
        if seen.hasOwnUsers, spec.method == .copy {
            parts.append(("users and roles", "create the users at \(destination), and turn its authentication on"))
        }
        guard !parts.isEmpty else { return nil }
        return risk(
            .dataNotMoved,
            "\(source) has \(parts.map(\.what).joined(separator: ", and ")), which method \(spec.method.rawValue) does not move",
            parts.map(\.remedy).joined(separator: "; "))
    }

    /// A source that keeps serving its other keys can take the moved ones back with another migration.
    private var noWayBack: MigrationRisk? {
        guard isFirstMove, !spec.keepsWayBack || seen.lacksRoom, spec.method == .v2ToV3 || spec.selection.isEmpty
        else { return nil }
        let remedy: String =
            if spec.keepsWayBack {
                "free space on the controller's disk, where the way back is recorded"
            } else if spec.method == .v2ToV3 {
                "nothing can write them to a v2 store, so try the clients on a copy first"
            } else if spec.method == .copy {
                "migrate to a new cluster with method Exact"
            } else {
                spec.retiresSource ? "set spec.rollbackWindow, such as 24h" : "set spec.cutover.source to Frozen"
            }
        return risk(.noWayBack, "a rollback will lose the writes to \(destination)", remedy)
    }

    private func risk(_ type: MigrationRiskType, _ message: String, _ remedy: String) -> MigrationRisk {
        var risk: MigrationRisk = MigrationRisk()
        risk.type = type
        risk.message = message
        risk.remedy = remedy
        return risk
    }
}
