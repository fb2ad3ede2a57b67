/// A line that the API sends with a successful answer, in a header `Warning: 299 AGENT "TEXT"` (RFC 7234, 5.5).
///
/// kubectl prints only the text, so the lines of a dry run's outline repeat their agent as a label.
public struct APIWarning: Sendable, Equatable {
    package enum Agent: String, Sendable {
        case unnamed = "-"
        /// A dangerous effect of the write.
        case effect
        /// What a dry run would do.
        case plan
        /// The state in which it would begin.
        case now
    }

    package let text: String
    package let agent: Agent

    package init(_ text: String, agent: Agent) {
        self.text = text
        self.agent = agent
    }

    package static func plain(_ text: String) -> APIWarning { APIWarning(text, agent: .unnamed) }
    package static func effect(_ effect: RecordEffect) -> APIWarning { APIWarning(effect.sentence, agent: .effect) }
    package static func plan(_ text: String) -> APIWarning { APIWarning("plan: \(text)", agent: .plan) }
    package static func now(_ text: String) -> APIWarning { APIWarning("now: \(text)", agent: .now) }

    /// Whether the line is the result of a dry run, and no warning.
    package var isOutline: Bool { agent == .plan || agent == .now }
}
