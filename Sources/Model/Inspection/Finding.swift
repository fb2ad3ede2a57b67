public enum Verdict: String, Choice {
    /// Every member serves, or no check found trouble.
    case healthy = "Healthy"
    /// All members hold the same data.
    case consistent = "Consistent"
    /// The cluster serves, but a problem needs attention.
    case degraded = "Degraded"
    /// A member is behind the others; no difference in its data was found.
    case lagging = "Lagging"
    /// The cluster has no quorum.
    case quorumLost = "QuorumLost"
    /// Members hold different data at the same revision.
    case diverged = "Diverged"
    /// A member does not answer; only members have this verdict, not clusters.
    case unreachable = "Unreachable"
    /// The inspection could not determine the state.
    case unknown = "Unknown"

    /// The severity of the verdict; nil if it is good.
    public var severity: Severity? {
        switch self {
        case .healthy, .consistent: nil
        case .degraded, .lagging, .unreachable, .unknown: .warning
        case .quorumLost, .diverged: .critical
        }
    }
}

public enum Severity: String, Choice, Comparable {
    case info = "Info"
    /// Needs attention.
    case warning = "Warning"
    /// Needs action now.
    case critical = "Critical"

    /// Orders from least to most.
    public static func < (left: Severity, right: Severity) -> Bool {
        rank(left) < rank(right)
    }

    private static func rank(_ severity: Severity) -> Int {
        switch severity {
        case .info: 0
        case .warning: 1
        case .critical: 2
        }
    }
}

/// The overall state of a cluster or migration; `Unknown` is a state of its own and never counts as OK.
public enum ReportState: String, Choice {
    /// A problem needs action now.
    case critical = "Critical"
    /// The state could not be determined: there is no observation, or none that is recent.
    case unknown = "Unknown"
    /// The cluster works, but a problem needs attention.
    case attention = "Attention"
    /// All checks passed recently.
    case ok = "OK"
    /// The members are stopped on request, so nothing is checked.
    case hibernated = "Hibernated"
    /// A migration has moved the clients to another cluster.
    case retired = "Retired"

    /// The severity that the state counts as for `--fail-on`.
    public var severity: Severity? {
        switch self {
        case .critical: .critical
        case .unknown, .attention: .warning
        case .ok, .hibernated, .retired: nil
        }
    }
}

/// One problem: what is wrong, with figures, which members are affected, and the remedy.
public struct Finding: Structure {
    /// The type of finding.
    public var code: FindingCode = ""
    public var severity = Severity.info
    /// The names of the affected members; none if the whole cluster is affected.
    public var members: [String] = []
    /// The members of the finding `LoadUneven` with far more goroutines or memory than the others.
    public var leakingMembers: [String] = []
    /// The defects of etcd that the finding `VersionDefective` is about.
    public var advisories: [String] = []
    /// The machine of the finding `HostSilent`; empty for other findings.
    public var host: String = ""
    /// The check of the checkup that found it; empty for other inspections.
    public var check = ""
    /// The problem, with figures, and what it means: one line of text without commands, whatever names it contains.
    public var message = "" {
        didSet { message = Self.plain(message) }
    }
    public var remedySteps: Remedy = Remedy()
    /// Since when the problem has been reported without interruption.
    public var since: Timestamp?
    /// Whether an earlier run found the problem, and the last one did not find it or could not judge it.
    public var isUnconfirmed: Bool = false

    /// The remedy as it is stored and printed: one line, in which exactly the commands stand between backticks.
    public var remedy: String {
        get { remedySteps.description }
        set { remedySteps = Remedy(stored: newValue) }
    }

    public init() {}

    public init(
        _ code: FindingCode, _ severity: Severity, members: [String] = [], _ message: String, remedy: Remedy,
        since: Timestamp? = nil
    ) {
        self.code = code
        self.severity = severity
        self.members = members
        self.message = Self.plain(message)
        remedySteps = remedy
        self.since = since
    }

    /// Messages quote errors and conditions, in which a command and a name look alike; they get plain quotes.
    private static func plain(_ message: String) -> String {
        var bytes: String = message
        if message.isPrintableASCII(), !bytes.withUTF8({ $0.contains(UInt8(ascii: "`")) }) { return message }
        guard message.unicodeScalars.contains(where: \.isActive) else { return message }
        return String(String.UnicodeScalarView(message.unicodeScalars.map { $0 == "`" ? "'" : $0 })).inert
    }

    /// Documents have the field only if it is true.
    private var unconfirmed: Bool? {
        get { isUnconfirmed ? true : nil }
        set { isUnconfirmed = newValue ?? false }
    }

    public static let fields: [Field<Finding>] = [
        Field("code", \.code, "The type of finding, for programs; it does not change between versions."),
        Field("severity", \.severity, "The severity: Critical, Warning or Info."),
        Field("members", \.members, "The affected members; none if the whole cluster is affected."),
        Field("leakingMembers", \.leakingMembers, "The members that may have a leak, for the code LoadUneven."),
        Field("advisories", \.advisories, "The defects of etcd, for the code VersionDefective."),
        Field("host", \.host, "The machine that does not answer, for the code HostSilent."),
        Field("check", \.check, "The check of a Checkup that found the problem."),
        Field("message", \.message, "The problem, with figures."),
        Field("remedy", \.remedy, "The remedy: a command, or one step."),
        Field("since", \.since, "Since when the problem has been reported without interruption."),
        Field("unconfirmed", \.unconfirmed, "True if an earlier run found the problem, but the last one did not."),
    ]
}

extension [Finding] {
    /// The findings, most severe first, with `since` taken from earlier ones with the same code and members.
    public func continuing(_ earlier: [Finding], at now: Timestamp) -> [Finding] {
        map { finding in
            var finding = finding
            finding.since =
                earlier.first { $0.code == finding.code && $0.members == finding.members }?.since ?? now.wholeSeconds
            return finding
        }.enumerated().sorted {
            ($1.element.severity, $0.offset) < ($0.element.severity, $1.offset)
        }.map(\.element)
    }
}

/// The observation of one member, as in the status of an inspection.
public struct MemberEvidence: Structure {
    public var member = ""
    /// The ID that etcd assigned to the member, in hexadecimal; empty if it is unknown.
    public var id = ""
    public var endpoint = ""
    public var verdict = Verdict.unknown
    /// The measured values as text, by name: `linearizableRead: 1.2ms`, `hash: 3735928559`.
    public var figures: [String: String] = [:]
    public var message = ""
    /// The keys in which the member differs from another one; nil unless its data differs.
    public var difference: DataDifference?

    public init() {}

    public init(
        member: String, id: MemberID? = nil, endpoint: String, verdict: Verdict, figures: [String: String],
        message: String
    ) {
        self.member = member
        self.id = id?.text ?? ""
        self.endpoint = endpoint
        self.verdict = verdict
        self.figures = figures
        self.message = message
    }

    /// Whether this is about a member.
    ///
    /// A member that was replaced has the name and the URL of its successor, but another ID.
    public func isAbout(id: String, name: String, endpoint: String) -> Bool {
        guard self.id.isEmpty || id.isEmpty else { return self.id == id }
        return member == name || !endpoint.isEmpty && self.endpoint == endpoint
    }

    public static let fields: [Field<MemberEvidence>] = [
        Field("member", \.member, "The name of the member."),
        Field("id", \.id, "The member ID that etcd assigned, in hexadecimal."),
        Field("endpoint", \.endpoint, "The client URL of the member."),
        Field("verdict", \.verdict, "The verdict on the member."),
        Field("figures", \.figures, "The measured values, by name."),
        Field("message", \.message, "The reason for the verdict."),
        Field("difference", \.difference, "The keys in which the member's data differs from another member."),
    ]
}
