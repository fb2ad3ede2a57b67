package import Model

/// One item of the checklist for production, as the controller has judged it.
package struct ChecklistItem: Structure {
    package enum State: String, Choice {
        case done = "Done"
        case open = "Open"
        /// The controller has no result yet, and needs nothing to get one.
        case pending = "Pending"
        /// Only a person can know.
        case manual = "Manual"
    }

    package var name: String = ""
    package var state: State = .manual
    package var message: String = ""
    package var remedy: String = ""

    package init() {}

    init(_ name: String, _ state: State, _ message: String, _ remedy: Remedy = Remedy()) {
        (self.name, self.state, self.message, self.remedy) = (name, state, message, remedy.description)
    }

    package static let fields: [Field<ChecklistItem>] = [
        Field("name", \.name, "The subject, in one word."),
        Field("state", \.state, "Done, Open, Pending (no result yet) or Manual (only a person can know)."),
        Field("message", \.message, "What the controller has found."),
        Field("remedy", \.remedy, "What to do; commands stand between backticks."),
    ]
}
