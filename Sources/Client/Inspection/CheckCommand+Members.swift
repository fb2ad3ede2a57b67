import Diagnosis
import Model
import NodeReading
import Observers
import Report
import Transport

extension CheckCommand {
    /// Checks each member of this machine; a cluster with several of them is inspected once.
    func checkAll(of node: NodeMembers, _ engine: HTTPEngine, in session: Session) async throws -> ExitCode {
        var parts: [(title: String, report: CheckReport)] = []
        var isReached: Bool = node.unread.isEmpty
        for member in node.all {
            var one: CheckCommand = self
            let selector: String = node.selector(of: member)
            one.members.member = selector
            let inspected: [String] = parts.flatMap(\.report.members).map(\.status.endpoint)
            let report: CheckReport?
            if !member.isResolved {
                report = Self.unknown(selector, member.node.unknowns.joined(separator: "\n"), in: session)
                isReached = false
            } else if member.node.isReached(at: inspected) {
                report = try await one.diagnoseAlone(engine, in: session)
            } else {
                report = try await one.check(selector, engine, in: session)
                if report?.isReached != true { isReached = false }
            }
            if let report { parts.append(("\(selector) (\(member.node.unit ?? member.node.file))", report)) }
        }
        parts += node.unread.map { ($0.name, Self.unknown($0.name, $0.failure.description, in: session)) }
        try show(parts, in: session)
        return isReached ? code(of: parts.map(\.report)) : .unreachable
    }

    /// A member that cannot be asked must not hide the others.
    private func check(_ name: String, _ engine: HTTPEngine, in session: Session) async throws -> CheckReport {
        let found: (members: MemberOptions, target: ClusterTarget)
        do {
            found = try find(in: session)
        } catch {
            guard let report = try await diagnoseAlone(engine, in: session), report.node?.findings.isEmpty == false
            else {
                return Self.unknown(name, (error as? UsageError)?.message ?? "\(error)", in: session)
            }
            return report
        }
        return try await inspect(found.members, found.target, engine, in: session)
    }

    private static func unknown(_ name: String, _ reason: String, in session: Session) -> CheckReport {
        var report: CheckReport = CheckReport(time: session.now().wholeSeconds, endpoints: [])
        report.node = DiagnosedNode(member: name, unknown: reason)
        return report
    }

    /// A document is the report of the first member with a problem, so that no reader misses it; `others` has the rest.
    private func show(_ parts: [(title: String, report: CheckReport)], in session: Session) throws {
        guard !output.isDocument else {
            var reports: [CheckReport] = parts.map(\.report)
            let worst: Int? = [Severity.critical, .warning].lazy.compactMap { [reports] severity in
                reports.firstIndex { $0.hasFindings(from: severity) }
            }.first
            if let worst { reports.swapAt(0, worst) }
            var document: Value = reports.first?.encoded ?? [:]
            if reports.count > 1 { document["others"] = Array(reports.dropFirst()).encoded }
            return try session.console.write(output.text(of: document))
        }
        for (index, part) in parts.enumerated() {
            if index > 0 { try session.console.print() }
            try session.console.print(session.console.paint(.bold, "Member \(part.title.inert)"))
            for line in part.report.lines(session.console.page, at: session.now()) { try session.console.print(line) }
        }
    }
}
