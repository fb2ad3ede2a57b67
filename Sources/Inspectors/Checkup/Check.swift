public import Model

/// One check of the checkup: a pure judge of the evidence that all checks share.
///
/// To add a check, write one file in `Sources/Inspectors/Checks` and one line in `CheckCatalogue`.
public protocol Check: Sendable {
    /// The name in `spec.inspections.checkup.checks` and on the command line.
    var name: String { get }
    /// What the check finds, for the documentation.
    var summary: String { get }
    /// The limits that users can change.
    var limits: [CheckLimit] { get }
    var series: [MetricSeries] { get }
    /// Whether one round is enough, as for a flag or a version.
    ///
    /// Findings of other checks open after two rounds in a row and close after three without them, and these checks rest
    /// while the controller changes members.
    var isSteady: Bool { get }
    /// Whether the check compares counters, so that a second observation shows more than the first one.
    var comparesCounters: Bool { get }
    /// The findings that declared work on the cluster, such as an upgrade, can cause.
    ///
    /// The controller sends no messages about them while such work is in progress, for up to an hour.
    var causedByWork: Set<FindingCode> { get }

    /// Judges the evidence; missing evidence is unknown, never fine.
    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion
    /// Whether the counters between two close observations show anything that could become a finding in a longer time.
    func seesSigns(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Bool
}

extension Check {
    public var limits: [CheckLimit] { [] }
    public var series: [MetricSeries] { [] }
    /// Two rounds.
    public var isSteady: Bool { false }
    public var causedByWork: Set<FindingCode> { [] }

    /// Whether it has a finding; that suits a check that needs no least number of events.
    public func seesSigns(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Bool {
        !judge(evidence, limits).findings.isEmpty
    }

    /// Whether a series is a counter.
    public var comparesCounters: Bool {
        !isSteady
            && series.contains { series in
                ["_total", "_count", "_bucket"].contains { series.name.hasSuffix($0) }
            }
    }
}

/// A limit of a check that users can change.
public struct CheckLimit: Sendable, Equatable {
    /// The name, which ends with the unit.
    public let name: String
    /// The value if the user gives none.
    public let standard: Int64
    public let range: ClosedRange<Int64>
    /// What happens beyond the limit, for the documentation.
    public let meaning: String

    init(_ name: String, _ standard: Int64, _ range: ClosedRange<Int64>, _ meaning: String) {
        self.name = name
        self.standard = standard
        self.range = range
        self.meaning = meaning
    }
}

/// The limits of a check, with the values that the user gave.
public struct CheckLimits: Sendable {
    private let values: [String: Int64]

    /// Creates the limits of a check.
    ///
    /// - Parameters:
    ///   - check: The check.
    ///   - settings: The user's settings; nil for the defaults.
    public init(of check: any Check, _ settings: CheckSettings? = nil) {
        var values: [String: Int64] = [:]
        for limit in check.limits { values[limit.name] = settings?.limits[limit.name] ?? limit.standard }
        self.values = values
    }

    /// The value of a limit that the check declares.
    subscript(name: String) -> Double { Double(values[name] ?? 0) }
}

public struct CheckOpinion: Sendable, Equatable {
    /// The findings, with at most one for each code.
    public var findings: [Finding]
    /// The most important figures.
    public var message: String
    /// Whether evidence is missing, so that the check cannot call the cluster fine.
    public var isUnknown: Bool
    /// Whether the check can judge clusters of this kind at all; if not, its silence does not make the result unknown.
    public var applies = true
    /// Whether the evidence shows that earlier findings of the check are over if it does not find them again.
    var clearsFindings: Bool

    /// Creates the opinion of a check that had its evidence.
    init(_ message: String, _ findings: [Finding] = []) {
        self.findings = findings
        self.message = message
        (isUnknown, clearsFindings) = (false, true)
    }

    /// The opinion of a check whose evidence is missing, or only proves problems and not their absence.
    static func unknown(
        _ reason: String, _ findings: [Finding] = [], clearsFindings: Bool = false
    ) -> CheckOpinion {
        var opinion = CheckOpinion(reason, findings)
        (opinion.isUnknown, opinion.clearsFindings) = (true, clearsFindings)
        return opinion
    }

    /// The opinion of a check that can never judge clusters of this kind, or only in part.
    static func notApplicable(
        _ reason: String, _ findings: [Finding] = [], clearsFindings: Bool = false
    ) -> CheckOpinion {
        var opinion = unknown(reason, findings, clearsFindings: clearsFindings)
        opinion.applies = false
        return opinion
    }
}
