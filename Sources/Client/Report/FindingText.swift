import Model
import Report

/// Formats one finding with those that it explains, and with their remedies.
///
/// On a terminal the message is a headline, and each cause and each step has a line. In a pipe each remedy is one line,
/// which scripts read.
struct FindingText {
    static let acceptedLabel: String = "ACCEPTED"

    let finding: Finding
    var explained: [Finding]
    let paint: Paint
    let now: Timestamp
    /// The same finding about other members.
    var alike: [Finding] = []
    var accepted: FindingAcceptance?
    /// Why the finding counts although the spec lists it as accepted.
    var acceptanceLapse: String = ""

    func isAlike(_ other: FindingText) -> Bool {
        finding.code == other.finding.code && finding.severity == other.finding.severity
            && finding.remedySteps == other.finding.remedySteps && acceptanceLines == other.acceptanceLines
    }

    private var label: String { accepted == nil ? finding.severity.rawValue.uppercased() : Self.acceptedLabel }

    private var paintedLabel: String { accepted == nil ? paint(finding.severity.style, label) : paint(.dim, label) }

    private var acceptanceLines: [String] {
        if let accepted { return ["Accepted until \(accepted.until): \(accepted.reason)".printable] }
        return acceptanceLapse.isEmpty ? [] : ["Counts again: \(acceptanceLapse).".printable]
    }

    private var origin: String {
        Self.title(of: finding) + (finding.since.map { ", for \(max(.zero, now - $0).ageText)" } ?? "")
    }

    private var remedies: [Remedy] {
        var all: [Remedy] = [finding.remedySteps]
        for other in explained where Symptoms.needsOwnRemedy(other, besides: finding) {
            if !all.contains(other.remedySteps) { all.append(other.remedySteps) }
        }
        return all.filter { !$0.steps.isEmpty }
    }

    /// The lines for a pipe or a file, with `labelWidth` columns for the severity.
    func plainLines(labelWidth: Int) -> [String] {
        let indent: String = String(repeating: " ", count: labelWidth + 2)
        let padding: String = String(repeating: " ", count: labelWidth - label.count)
        var lines: [String] = [
            "\(paintedLabel)\(padding)  \(origin): \(finding.message.printable)"
        ]
        lines += acceptanceLines.map { indent + $0 }
        for other in explained {
            let message: String = other.message == finding.message ? "" : ": \(other.message.printable)"
            lines.append("\(indent)\(Self.role(of: other)): \(Self.title(of: other))\(message)")
        }
        return lines + remedies.map { "\(indent)Remedy: \($0.description.printable)" }
    }

    /// The lines for a terminal.
    func lines(_ wrap: LineWrap) -> [String] {
        let headline: Headline = Headline(finding.message.printable)
        var lines: [String] = wrap.lines(headline.text, after: paintedLabel + "  ")
        lines += headline.details.flatMap { wrap.lines($0, after: "  ", indent: 4) }
        lines += wrap.lines(origin, after: "  ", indent: 4).map { paint(.dim, $0) }
        lines += acceptanceLines.flatMap { wrap.lines($0, after: "  ", indent: 4) }
        lines += alike.flatMap { wrap.lines($0.message.printable, after: "  Also: ", indent: 4) }
        // The row of the consistency inspection shows which members were not compared.
        let news: [Finding] = explained.filter { $0.message != finding.message && $0.code != .notCompared }
        for other in news.filter(Symptoms.isCause) + news.filter({ !Symptoms.isCause($0) }) {
            let text: String = Headline.firstSentence(of: other.message.printable)
            lines += wrap.lines(text, after: "  \(Self.role(of: other)): ", indent: 4)
        }
        for remedy in remedies {
            lines.append("  " + paint(.bold, "Remedy:"))
            for step in Self.steps(of: remedy) {
                lines += wrap.lines(step.printable, after: step.first?.isNumber ?? false ? "  " : "  - ", indent: 4)
            }
        }
        return lines
    }

    /// The sentences of a remedy, and the commands of a list in a sentence, one by one.
    static func steps(of remedy: Remedy) -> [String] {
        var steps: [String] = [""]
        for part in remedy.steps {
            var text: Substring = part.text[...]
            while let end = text.firstRange(of: ". ") {
                steps[steps.count - 1] += text[..<end.upperBound]
                text = text[end.upperBound...]
                // The number of a step is no sentence.
                if steps.last?.wholeMatch(of: #/\d+\. /#) == nil { steps.append("") }
            }
            let continuesList: Bool = !part.command.isEmpty && steps[steps.count - 1].contains("`")
            if continuesList, let link = [", then ", ", "].first(where: text.hasSuffix) {
                steps[steps.count - 1] += "\(text.dropLast(link.count))."
                steps.append("Then run ")
            } else {
                steps[steps.count - 1] += text
            }
            if !part.command.isEmpty { steps[steps.count - 1] += ShellCommand(arguments: part.command).description }
        }
        return steps.map { $0.hasSuffix(" ") ? String($0.dropLast()) : $0 }.filter { !$0.isEmpty }
    }

    private static func role(of finding: Finding) -> String { Symptoms.isCause(finding) ? "Cause" : "Consequence" }

    private static func title(of finding: Finding) -> String {
        let members: String = finding.members.joined(separator: ", ").printable
        return finding.code.rawValue + (members.isEmpty ? "" : " (\(members))")
    }
}
