public import Model

/// All checks of the checkup, in the order in which reports show them.
public enum CheckCatalogue {
    /// The checks; a new one is one line here.
    public static let all: [any Check] = [
        QuotaCheck(),
        FragmentationCheck(),
        CompactionCheck(),
        RaftCheck(),
        LatencyCheck(),
        RequestCheck(),
        WatchCheck(),
        CertificateCheck(),
        VersionCheck(),
        ConfigurationCheck(),
        MembershipCheck(),
        BackupCheck(),
        V2StoreCheck(),
        SkewCheck(),
        CapacityCheck(),
        HostCheck(),
        KeyspaceCheck(),
        MetricsCheck(),
    ]

    /// The series of `/metrics` that the checks need.
    public static let selection = MetricSelection(
        [.processStart] + all.flatMap(\.series) + [ReadJudge.ranges, ReadJudge.watches] + TrendSampler.series
            + RequestOutcomes.series)

    /// The findings of all checks that declared work on a cluster can cause.
    public static let causedByWork = Set(all.flatMap(\.causedByWork))
    /// The findings about a present state that often passes by itself; one round without it shows that it is over.
    package static let passing: Set<FindingCode> = [
        .peerLinkBroken, .memberNeverStarted, .votersEven, .metricsUnavailable,
    ]

    /// The name of the check with whose result the client connections of members are shown.
    package static let checkOfConnections: String = SkewCheck().name

    public static func check(named name: String) -> (any Check)? { all.first { $0.name == name } }

    /// The problems of settings: unknown checks and limits, and values out of range.
    ///
    /// - Parameters:
    ///   - settings: The settings, by the name of the check.
    ///   - path: Where the settings are in the record.
    /// - Returns: The problems; none if the settings are valid.
    public static func problems(_ settings: [String: CheckSettings], at path: FieldPath) -> [FieldProblem] {
        settings.sorted { $0.key < $1.key }.flatMap { name, settings -> [FieldProblem] in
            guard let check = check(named: name) else {
                let names = all.map(\.name).joined(separator: ", ")
                return [FieldProblem(path.appending(name), .unsupported, "is no check; use one of \(names)")]
            }
            return settings.limits.sorted { $0.key < $1.key }.compactMap { limitName, value in
                let place = path.appending(name).appending("limits").appending(limitName)
                guard let limit = check.limits.first(where: { $0.name == limitName }) else {
                    let names = check.limits.map(\.name).joined(separator: ", ")
                    let hint = names.isEmpty ? "has no limits" : "has no such limit; use one of \(names)"
                    return FieldProblem(place, .unsupported, "\(name) \(hint)")
                }
                guard !limit.range.contains(value) else { return nil }
                return FieldProblem(
                    place, .invalid,
                    "\(value) is out of range; it must be between \(limit.range.lowerBound) and "
                        + "\(limit.range.upperBound)")
            }
        }
    }
}
