public import Model

extension FindingCode {
    /// A large share of the requests to a member fails.
    static let requestsFail: FindingCode = "RequestsFail"
    /// The keys with one prefix are written very often.
    static let prefixHot: FindingCode = "PrefixHot"
    /// Clients log in with a password so often that this costs much CPU time.
    static let loginsCostly: FindingCode = "LoginsCostly"
}

/// Finds members that cannot answer many requests, and keys that are written very often.
///
/// Only calls with one request count: a watch or a lease keep-alive ends with an error whenever its client leaves. Errors
/// that the client causes, such as a missing permission, do not count either.
public struct RequestCheck: Check {
    public let name = "requests"
    public let summary =
        "members that fail to answer requests, frequent password logins, and the prefixes that are written most"
    /// The findings that declared work can cause.
    public let causedByWork: Set<FindingCode> = [.requestsFail]
    public let limits = [
        CheckLimit("failedPercent", 5, 1...100, "a warning if more of the requests fail"),
        CheckLimit("writesPerSecond", 1000, 1...10_000_000, "a finding if the keys with one prefix get more writes"),
        CheckLimit("watchMinutes", 60, 0...10080, "the writes are watched for 10 seconds after this time; 0 for never"),
        CheckLimit("loginsPerMinute", 200, 1...10_000_000, "a finding if a member checks more passwords"),
    ]
    public let series = [Self.all, Self.failed] + RequestKind.series + [Self.logins]

    private static let all = SkewCheck.requests
    private static let failed = MetricSeries("grpc_server_handled_total", RequestKind.failures)
    static let logins: MetricSeries = MetricSeries(
        "grpc_server_handled_total", RequestKind.labels(of: [.authenticate]))
    /// A few failures in an idle cluster say nothing.
    private static let fewestFailures = 20.0
    private static let fewestRequests = 200.0

    public init() {}

    /// The age at which the writes are watched again; nil if they never are.
    public static func refresh(_ settings: CheckSettings?) -> Duration? {
        let minutes = CheckLimits(of: RequestCheck(), settings)["watchMinutes"]
        return minutes > 0 ? .seconds(minutes * 60) : nil
    }

    /// One failed request is a sign.
    public func seesSigns(_ evidence: CheckupEvidence, _: CheckLimits) -> Bool {
        evidence.readings.contains { $0.growth(of: Self.failed) ?? 0 > 0 }
    }

    /// Judges the counted requests and the watched writes.
    public func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let counts = evidence.readings.compactMap { reading -> (name: String, all: Double, failed: Double)? in
            guard let all = reading.growth(of: Self.all) else { return nil }
            return (reading.name, all, reading.growth(of: Self.failed) ?? 0)
        }
        let hot = [hotPrefix(evidence, limits), costlyLogins(evidence, limits)].compactMap(\.self)
        guard !counts.isEmpty else { return .unknown(evidence.metricsFailure, hot) }
        let edge = evidence.edge(limits["failedPercent"], of: .requestsFail)
        let failing = counts.filter {
            $0.failed >= Self.fewestFailures && $0.all >= Self.fewestRequests && $0.failed / $0.all * 100 > edge
        }
        let message =
            "\(counts.map(\.failed).reduce(0, +).whole) of \(counts.map(\.all).reduce(0, +).whole) requests failed"
            + RequestKind.rates(evidence) + mostWritten(evidence)
        guard let worst = failing.max(by: { $0.failed < $1.failed }) else { return CheckOpinion(message, hot) }
        let figures = failing.map { "\($0.name): \($0.failed.whole) of \($0.all.whole)" }
        let kind = RequestKind.mostFailed(evidence, at: failing.map(\.name))
        let failure = Finding(
            .requestsFail, .warning, members: failing.map(\.name),
            "more than \(Int64(limits["failedPercent"])) % of the requests fail "
                + "(\(figures.joined(separator: "; "))\(kind))",
            remedy: evidence.remedies.readLog(of: [worst.name]))
        return CheckOpinion(message, [failure] + hot)
    }

    /// With etcd's default cost of bcrypt, a login takes about 60 ms of CPU time; 200 a minute are a fifth of a core.
    private func costlyLogins(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Finding? {
        let edge = evidence.edge(limits["loginsPerMinute"], of: .loginsCostly)
        let busy = evidence.readings.compactMap { reading in
            evidence.rate(of: Self.logins, at: reading).map { (name: reading.name, perMinute: $0 * 60) }
        }.filter { $0.perMinute > edge }
        guard let worst = busy.max(by: { $0.perMinute < $1.perMinute }) else { return nil }
        return Finding(
            .loginsCostly, .info, members: busy.map(\.name),
            "clients log in very often: \(worst.name) checks \(worst.perMinute.whole) passwords a minute; by default, each check takes about "
                + "60 ms of CPU time, which other requests lack",
            remedy: """
                Let the clients keep their connection and their token instead of logging in for each request, or give \
                them client certificates, which need no login.
                """)
    }

    private func hotPrefix(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Finding? {
        guard let report = evidence.writes.answer, let most = report.prefixes.first,
            report.rate(of: most.writes) > evidence.edge(limits["writesPerSecond"], of: .prefixHot)
        else { return nil }
        return Finding(
            .prefixHot, .info,
            "one prefix gets most writes: \(most.label) gets \(report.rate(of: most.writes).whole.counted("write")) a second, "
                + "\(report.percent(of: most)) % of all; every write stores a new version",
            remedy: "Find the client that writes these keys, and let it write only changed values or less often.")
    }

    /// The most written prefix, such as `; most writes: 12.5 a second in "/registry/leases/"`; empty if it is unknown.
    private func mostWritten(_ evidence: CheckupEvidence) -> String {
        switch evidence.writes {
        case .notAsked: return ""
        case .failed(let failure): return "; the written keys are unknown: \(failure.message)"
        case .answered(let report):
            guard let most = report.prefixes.first else { return "; no writes in \(report.duration.figure)" }
            return "; most writes: \(report.rate(of: most.writes).tenths) a second in \(most.label)"
        }
    }
}

extension WrittenPrefix {
    fileprivate var label: String { prefix.isEmpty ? "keys without a prefix" : "\"\(prefix.inert)\"" }
}
