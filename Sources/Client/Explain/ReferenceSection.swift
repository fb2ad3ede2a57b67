import Inspectors
import Model

/// A part of the manual's reference, which `lodestone help --markdown SECTION` prints for `scripts/reference`.
enum ReferenceSection: String, CaseIterable {
    case commands
    case fields
    /// The checks of the checkup with their limits.
    case checks

    /// Finds a section by its name.
    ///
    /// - Throws: `UsageError` with the names of all sections.
    init(named name: String?) throws(UsageError) {
        guard let section = name.flatMap(Self.init(rawValue:)) else {
            throw UsageError("help --markdown needs one of \(Self.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        self = section
    }

    func text(of commands: [any Command.Type]) -> String {
        let paragraphs: [String] =
            switch self {
            case .commands: CommandReference(commands: commands).paragraphs
            case .fields: FieldReference(kinds: RegisteredKind.all).paragraphs
            case .checks: [Self.checkTable]
            }
        return paragraphs.filter { !$0.isEmpty }.joined(separator: "\n\n") + "\n"
    }

    private static var checkTable: String {
        let rows: [[String]] = CheckCatalogue.all.map { check in
            let limits: [String] = check.limits.map { "`\($0.name): \($0.standard)`: \(Markdown.text($0.meaning))" }
            return ["`\(check.name)`", Markdown.text(check.summary), limits.joined(separator: "<br>")]
        }
        return Markdown.table(["check", "finds", "limits with their defaults"], rows)
    }
}
