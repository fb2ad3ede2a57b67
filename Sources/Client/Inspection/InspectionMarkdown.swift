import Model
import Report

/// Formats the state of one cluster as Markdown, for a ticket.
struct InspectionMarkdown {
    let cluster: ClusterReport
    let checks: [CheckResult]
    let time: Timestamp

    /// The document with the result and the findings of one check only.
    func only(_ check: String) -> InspectionMarkdown {
        var part = cluster
        part.inspections = []
        part.findings = cluster.findings.filter { $0.finding.check == check }
        return InspectionMarkdown(cluster: part, checks: checks.filter { $0.name == check }, time: time)
    }

    var text: String {
        var facts = [cluster.state.rawValue, cluster.phase.rawValue]
        if !cluster.version.isEmpty { facts.append("etcd \(cluster.version)") }
        var lines = ["# etcd cluster \(cluster.displayName)", "", "\(facts.joined(separator: ", ")) at \(time)"]
        lines += ["", "## Findings", ""] + (cluster.findings.isEmpty ? ["None."] : cluster.findings.flatMap(item))
        lines += ["", "## Members", ""]
        lines += table(
            ["member", "role", "phase", "version", "database", "in use", "revision", "keys", "counted"],
            cluster.members.map(\.status).map { member in
                [
                    member.name, member.role.rawValue, member.phase.rawValue, member.version,
                    member.dbSize?.rounded ?? "", member.dbSizeInUse?.rounded ?? "",
                    member.revision.map { String($0) } ?? "", member.keys.map { String($0) } ?? "",
                    member.keysTime?.description ?? "",
                ]
            })
        lines += ["", "## Inspections", ""]
        lines += table(
            ["inspection", "verdict", "result"],
            cluster.inspections.map { [$0.type.rawValue, $0.verdict.rawValue, $0.message] }
                + checks.map { [$0.name, $0.verdict.rawValue, $0.message] })
        return lines.joined(separator: "\n") + "\n"
    }

    private func item(_ reported: ReportedFinding) -> [String] {
        let finding = reported.finding
        let members = finding.members.isEmpty ? "" : " (\(finding.members.joined(separator: ", ").markdown))"
        let since = finding.since.map { ", since \($0)" } ?? ""
        let steps = finding.remedySteps.steps.map { step in
            step.text.markdown + (step.command.isEmpty ? "" : "\(ShellCommand(arguments: step.command))")
        }
        return [
            "- **\(finding.severity.rawValue) \(finding.code.rawValue)**\(members)\(since): \(finding.message.markdown)",
            "  Remedy: \(steps.joined())",
        ] + (reported.accepted.map { ["  Accepted until \($0.until.markdown): \($0.reason.markdown)"] } ?? [])
    }

    private func table(_ headings: [String], _ rows: [[String]]) -> [String] {
        func row(_ cells: [String]) -> String {
            "| " + cells.map { $0.markdown.replacing("|", with: "\\|") }.joined(separator: " | ") + " |"
        }
        return [row(headings), "|" + String(repeating: "---|", count: headings.count)] + rows.map(row)
    }
}

extension String {
    /// The text without control characters, with a backslash before everything that Markdown reads as markup.
    ///
    /// Messages contain names of keys, which may be any text.
    fileprivate var markdown: String {
        printable.reduce(into: "") { text, letter in
            if #"\<[*_"#.contains(letter) { text.append("\\") }
            text.append(letter)
        }
    }
}
