import Inspectors
import Model

/// What a user wants to have inspected: one type of inspection, or one check of the checkup.
struct InspectionChoice: OptionValue, Equatable {
    let type: InspectionType
    /// The only check to run; nil for all.
    var check: String?

    init(_ type: InspectionType) { self.type = type }

    /// Reads `health`, `consistency`, `checkup` or the name of a check; upper and lower case are equal.
    init?(argument: String) {
        let word = argument.lowercased()
        if let type = InspectionType.allCases.first(where: { $0.rawValue.lowercased() == word }) {
            self.init(type)
        } else {
            guard CheckCatalogue.check(named: word) != nil else { return nil }
            self.init(.checkup)
            check = word
        }
    }

    static var choices: [String] {
        InspectionType.allCases.map { $0.rawValue.lowercased() } + CheckCatalogue.all.map(\.name)
    }
    static var expectation: String { "one of \(choices.joined(separator: ", "))" }
    static let placeholder = "INSPECTION"
    var argument: String { check ?? type.rawValue.lowercased() }
}
