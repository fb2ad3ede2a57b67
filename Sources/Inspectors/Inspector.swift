public import Model

/// A pure judge of one kind of observation: equal observations give equal judgements, and no request is sent.
public protocol Inspector: Sendable {
    associatedtype Observation: Sendable

    static var type: InspectionType { get }

    /// Judges an observation; missing evidence makes the verdict unknown, never healthy.
    func inspect(_ observation: Observation) -> Judgement
}

public struct Judgement: Sendable, Equatable {
    public var verdict: Verdict
    /// The reason for the verdict, with figures.
    public var message: String
    /// The findings, most severe first.
    public var findings: [Finding]
    public var evidence: [MemberEvidence]
    public var checks: [CheckResult]
    /// Whether there is no verdict only because the members of a new cluster still have time to start.
    public var isStarting: Bool = false

    public init(
        verdict: Verdict, message: String, findings: [Finding] = [], evidence: [MemberEvidence] = [],
        checks: [CheckResult] = []
    ) {
        self.verdict = verdict
        self.message = message
        self.findings = findings
        self.evidence = evidence
        self.checks = checks
    }

    /// The judgement if no member could be observed.
    ///
    /// - Parameters:
    ///   - reason: Why not, as a sentence.
    ///   - remedy: What to do about it.
    /// - Returns: the verdict Unknown with one finding.
    public static func unobserved(_ reason: String, remedy: Remedy) -> Judgement {
        Judgement(
            verdict: .unknown, message: reason,
            findings: [Finding(.notObserved, .warning, reason, remedy: remedy)])
    }
}

extension [String] {
    /// The words as a list in a sentence: `a`, `a and b`, `a, b and c`.
    package var listed: String {
        guard let last, count > 1 else { return first ?? "" }
        return dropLast().joined(separator: ", ") + " and " + last
    }
}

extension Duration {
    /// The duration as a figure: `1.2ms`, `3.4s`.
    package var figure: String {
        let tenths = nanoseconds / 100_000
        if tenths >= 10_000 { return "\(tenths / 10_000).\(tenths / 1000 % 10)s" }
        return "\(tenths / 10).\(tenths % 10)ms"
    }
}
