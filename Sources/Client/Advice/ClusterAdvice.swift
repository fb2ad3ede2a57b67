import Inspectors
import Model
import Report

/// The advice on one cluster, as `lodestone advise` shows it.
struct ClusterAdvice: Structure {
    var namespace: String = ""
    var name: String = ""
    var advice: [Advice] = []
    var fits: [String: String] = [:]
    var unknown: [String: String] = [:]
    var message: String = ""
    var checklist: [ChecklistItem] = []

    init() {}

    init(_ evidence: AdviceEvidence) {
        let (advisor, metadata) = (Advisor(evidence), evidence.cluster.metadata)
        (namespace, name, message) = (metadata.namespace, metadata.name, evidence.hours.message)
        for subject in Advice.Subject.allCases {
            let opinion = advisor.opinion(on: subject)
            advice += advisor.advice(in: opinion)
            if case .fits(let figures) = opinion { fits[subject.rawValue] = figures }
            if case .unknown(let reason) = opinion { unknown[subject.rawValue] = reason }
        }
    }

    static let fields: [Field<ClusterAdvice>] = [
        Field("namespace", \.namespace, "The namespace of the cluster."),
        Field("name", \.name, "The name of the cluster."),
        Field("advice", \.advice, "The changes that suit the cluster."),
        Field("fits", \.fits, "The subjects that need no change, with their evidence."),
        Field("unknown", \.unknown, "The subjects without advice, with the reason."),
        Field("message", \.message, "Why history is missing."),
        Field("checklist", \.checklist, "The checklist for production."),
    ]

    /// Returns the advice as text; the brief form only counts the subjects without any.
    func lines(_ paint: Paint, isBrief: Bool) -> [String] {
        let counts = [
            (advice.count, "to change"), (fits.count, "fit"), (unknown.count, "cannot be judged yet"),
        ]
        .filter { $0.0 > 0 }.enumerated().map { place, count in
            "\(place == 0 ? count.0.counted("setting") : "\(count.0)") \(count.1)"
        }
        var lines = ["\(paint(.bold, "\(namespace)/\(name)")): \(counts.joined(separator: ", "))"]
        for subject in Advice.Subject.allCases {
            let label = "  " + subject.rawValue + String(repeating: " ", count: 8 - subject.rawValue.count)
            for one in advice where one.subject == subject { lines += one.lines(after: label, paint) }
            guard !isBrief else { continue }
            if let figures = fits[subject.rawValue] { lines.append("\(label)\(paint(.green, "fits")): \(figures)") }
            if let reason = unknown[subject.rawValue] {
                lines.append("\(label)\(paint(.magenta, "no advice")): \(reason)")
            }
        }
        return lines + (message.isEmpty || unknown.isEmpty ? [] : ["  History is missing: \(message.inert)"])
            + ProductionList(items: checklist).lines(paint, isBrief: isBrief)
    }
}

extension Advice {
    /// Returns the advice as text; a remedy that is only a command gets a line that can be pasted whole.
    func lines(after label: String, _ paint: Paint) -> [String] {
        let indent = String(repeating: " ", count: label.count)
        var steps: [String] = [remedy]
        if remedySteps.commands.count == 1, remedySteps.steps[0].text.isEmpty {
            // Only the step for the manifest can follow the command.
            steps = remedySteps.commands.map(\.line) + remedySteps.steps.dropFirst().map(\.text.trimmed)
        }
        return [label + paint(.yellow, message), "\(indent)Evidence: \(evidence)"] + steps.map { indent + $0 }
    }
}
