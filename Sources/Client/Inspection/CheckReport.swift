import Diagnosis
import Etcd
import Inspectors
import Model
import Report
import Transport

struct CheckReport: Structure {
    var time = Timestamp(secondsSinceEpoch: 0)
    var endpoints: [String] = []
    var members: [MemberReport] = []
    var inspections: [CheckedInspection] = []
    var node: DiagnosedNode?

    init() {}

    init(time: Timestamp, endpoints: [String]) {
        self.time = time
        self.endpoints = endpoints
    }

    static let fields: [Field<CheckReport>] = [
        Field("time", \.time, "The time of the check."),
        Field("endpoints", \.endpoints, "The endpoints from which the members were found."),
        Field("members", \.members, "The members, each queried directly."),
        Field("inspections", \.inspections, "The results of the inspections."),
        Field("node", \.node, "The diagnosis of this machine; missing if the command has not found a member on it."),
    ]

    /// Whether at least one member answered.
    var isReached: Bool { members.contains { !$0.status.version.isEmpty } }

    /// Adds the observed state of the members.
    mutating func add(_ observation: HealthObservation) {
        let statuses = observation.members.map { member in
            var status = MemberStatus()
            status.update(from: member)
            return status
        }
        let newest = statuses.compactMap(\.raftIndex).max()
        members = statuses.map { MemberReport($0, newest: newest) }.sorted { $0.status.name < $1.status.name }
        markMembers([], [])
    }

    mutating func add(_ type: InspectionType, _ judgement: Judgement) {
        inspections.append(CheckedInspection(type, judgement))
        if type == .consistency { markMembers(judgement.findings, judgement.evidence) }
    }

    private mutating func markMembers(_ findings: [Finding], _ evidence: [MemberEvidence]) {
        let differences: MemberDifferences = MemberDifferences(members.map(\.status), findings, evidence, at: time)
        members = members.map { $0.marked(by: differences) }
    }

    /// Adds what was read for the only check of the last inspection.
    mutating func add(_ keyspace: KeyspaceReport?, _ writes: WriteReport?) {
        guard let last = inspections.indices.last else { return }
        (inspections[last].keyspace, inspections[last].writes) = (keyspace, writes)
    }

    /// Adds the diagnosis after all inspections, whose remedies for its causes then lead to it.
    mutating func add(_ diagnosis: NodeDiagnosis, of member: EtcdMember) {
        node = DiagnosedNode(member: member.name, diagnosis.judgement)
        let names: [String] = [member.name, member.id.text] + Endpoint.urls(member.clientURLs) + endpoints.prefix(1)
        for index in inspections.indices {
            inspections[index].findings = inspections[index].findings.map { diagnosis.explaining($0, ownNames: names) }
        }
    }

    /// Whether a result or a finding reaches a severity.
    func hasFindings(from severity: Severity) -> Bool {
        let verdicts: [Verdict] = inspections.map(\.verdict) + [node?.verdict].compactMap(\.self)
        let findings: [Finding] = inspections.flatMap(\.findings) + (node?.findings ?? [])
        return (verdicts.compactMap(\.severity) + findings.map(\.severity)).contains { $0 >= severity }
    }

    func lines(_ paint: Paint, at now: Timestamp) -> [String] {
        let text = ClusterText(paint: paint, now: now)
        func head(_ title: String, _ verdict: Verdict, _ message: String) -> String {
            "\(paint(.bold, title))  \(paint(verdict.style, verdict.rawValue))  \(message.printable)"
        }
        var all: [[String]] =
            members.isEmpty && inspections.isEmpty ? [] : [MemberTable(members: members, paint: paint, now: now).lines]
        for inspection in inspections {
            let findings = text.findings(Symptoms.explaining(inspection.findings.map { ReportedFinding($0) }))
            let body: [String] = inspection.table(paint) + findings + inspection.details(paint)
            all.append(
                [head(inspection.type.rawValue, inspection.verdict, inspection.message)] + body.map { "  \($0)" })
        }
        // The causes come last, where they stay on the screen.
        if let node {
            let findings: [String] = text.findings(node.findings.map { ReportedFinding($0) })
            all.append([head("Node", node.verdict, node.message)] + findings.map { "  \($0)" })
        }
        return paint.fitting(Array(all.joined(separator: [""])))
    }
}

/// The diagnosis of the machine on which `lodestone check` runs.
struct DiagnosedNode: Structure {
    var member: String = ""
    var verdict: Verdict = .unknown
    var message: String = ""
    var findings: [Finding] = []

    init() {}

    init(member: String, _ judgement: Judgement) {
        self.member = member
        verdict = judgement.verdict
        message = judgement.message
        findings = judgement.findings
    }

    /// A member that could not be diagnosed.
    init(member: String, unknown reason: String) {
        self.member = member
        message = reason.split(separator: "\n").joined(separator: "; ")
    }

    static let fields: [Field<DiagnosedNode>] = [
        Field("member", \.member, "The name of this machine's member."),
        Field("verdict", \.verdict, "The result."),
        Field("message", \.message, "The result in one sentence."),
        Field("findings", \.findings, "The causes, most severe first."),
    ]
}

/// The result of one inspection of `lodestone check`.
struct CheckedInspection: Structure {
    var type = InspectionType.health
    var verdict = Verdict.unknown
    var message = ""
    /// The findings, most severe first.
    var findings: [Finding] = []
    var evidence: [MemberEvidence] = []
    var checks: [CheckResult] = []
    var keyspace: KeyspaceReport?
    var writes: WriteReport?
    var connections: [MemberConnections] = []

    init() {}

    init(_ type: InspectionType, _ judgement: Judgement) {
        self.type = type
        verdict = judgement.verdict
        message = judgement.message
        findings = judgement.findings
        evidence = judgement.evidence
        checks = judgement.checks
    }

    static let fields: [Field<CheckedInspection>] = [
        Field("type", \.type, "The type of the inspection."),
        Field("verdict", \.verdict, "The result."),
        Field("message", \.message, "The result in one sentence."),
        Field("findings", \.findings, "The findings, most severe first."),
        Field("evidence", \.evidence, "The observed figures of each member."),
        Field("checks", \.checks, "The results of the checks of a Checkup."),
        Field("keyspace", \.keyspace, "What fills the database."),
        Field("writes", \.writes, "Which keys are written."),
        Field("connections", \.connections, "The client connections of each member."),
    ]

    /// Returns the tables of what was read for a single check.
    func details(_ paint: Paint) -> [String] {
        let tables = [
            keyspace.map { KeyspaceText(report: $0, paint: paint).lines },
            writes.map { WriteText(report: $0, paint: paint).lines },
            connections.isEmpty ? nil : ConnectionText(members: connections, paint: paint).lines,
        ]
        return tables.compactMap(\.self).flatMap { [""] + $0 }
    }

    /// Returns the evidence as a table, with a column for each figure that at least one member has.
    func table(_ paint: Paint) -> [String] {
        let figures = Set(evidence.flatMap(\.figures.keys)).sorted()
        var table = TextTable(
            ["MEMBER", "ENDPOINT", "VERDICT"] + figures.map { Self.heading($0) },
            rightAligned: Set(figures.indices.map { $0 + 3 }))
        for member in evidence {
            table.add(
                [.init(member.member), .init(member.endpoint), .init(member.verdict.rawValue, member.verdict.style)]
                    + figures.map { .init(member.figures[$0] ?? "-") })
        }
        return table.lines(paint) + Self.table(checks, paint)
    }

    /// Returns the results of the checks as a table; no lines if there are none.
    static func table(_ checks: [CheckResult], _ paint: Paint) -> [String] {
        guard !checks.isEmpty else { return [] }
        var table = TextTable(["CHECK", "VERDICT", "RESULT"])
        for check in checks {
            table.add([
                .init(check.name), .init(check.verdict.rawValue, check.verdict.style), .init(check.message),
            ])
        }
        return table.lines(paint)
    }

    /// Turns a name such as `linearizableRead` into the heading `LINEARIZABLE READ`.
    private static func heading(_ figure: String) -> String {
        figure.reduce(into: "") { text, letter in
            if letter.isUppercase { text += " " }
            text += letter.uppercased()
        }
    }
}
