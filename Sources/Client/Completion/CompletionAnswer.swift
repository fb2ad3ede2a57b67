import System
import Model
import Pods

/// The candidates for a word that a shell completes.
///
/// The text form is that of cobra, which kubectl also expects from its plugins. Each line has one candidate and, after a
/// tab, its meaning. The last line is an instruction for the shell.
struct CompletionAnswer: Sendable, Equatable {
    /// Instructions for the shell, with the numbers of cobra.
    struct Directive: OptionSet, Sendable {
        let rawValue: Int
        /// Add no space after the word.
        static let noSpace = Directive(rawValue: 2)
        /// Do not offer files if there are no candidates.
        static let noFiles = Directive(rawValue: 4)
        static let directories = Directive(rawValue: 16)
    }

    /// The time limit for requests to the controller: the user waits for the answer while typing.
    static let limit = Duration.seconds(2)

    var candidates: [Completion] = []
    var directive = Directive.noFiles

    /// Finds the candidates for a word.
    ///
    /// Candidates that need the controller are missing if it does not answer.
    static func answer(_ question: CompletionQuestion, in session: Session) async -> CompletionAnswer {
        var answer = CompletionAnswer()
        var found = question.words
        switch question.source {
        case .nothing, .words, .targets, .newRecord: break
        case .files: answer.directive = []
        case .directories: answer.directive = .directories
        case .kinds: found += kinds
        case .contexts: found += contexts(question.connection, session)
        case .namespaces: found += await records(of: Namespace.kind, question.connection, session)
        case .records(let kind): found += await records(of: kind, question.connection, session)
        case .fields:
            found += FieldWords.after(question.typed).map { Completion($0, "") }
            answer.directive.insert(.noSpace)
        }
        answer.candidates = found.filter { $0.word.hasPrefix(question.typed) }
            .map { Completion(question.lead + $0.word, $0.meaning) }
        return answer
    }

    var text: String {
        let lines = candidates.map { candidate in
            candidate.meaning.isEmpty ? candidate.word : "\(candidate.word)\t\(candidate.meaning)"
        }
        return (lines + [":\(directive.rawValue)", ""]).joined(separator: "\n")
    }

    private static var kinds: [Completion] {
        RegisteredKind.all.flatMap { (registered: RegisteredKind) -> [Completion] in
            let plural: String = registered.kind.plural
            let plain: [String] = plural.hasPrefix("etcd") ? [String(plural.dropFirst("etcd".count))] : []
            return ([plural] + registered.kind.shortNames + plain).map { Completion($0, registered.kind.name) }
        } + [Completion("all", "clusters, inspections, backups and migrations")]
    }

    private static func contexts(_ connection: ConnectionOptions, _ session: Session) -> [Completion] {
        // An unreadable kubeconfig offers no contexts here. The command itself reports the error.
        let sets = (try? KubeconfigSet.all(named: connection.kubeconfig, in: session)) ?? []
        return sets.flatMap(\.entries.contexts).map { Completion($0.name, $0.file.shownAs) }
    }

    /// The names of the records of a kind; none if the controller does not answer in time.
    private static func records(
        of kind: Kind, _ connection: ConnectionOptions, _ session: Session
    ) async -> [Completion] {
        do {
            return try await withTimeLimit(limit) {
                CommandFailure("no answer")
            } _: {
                let connection = try await connection.connect(in: session.silent)
                let query = RecordQuery(kind, namespace: connection.namespace)
                return try await connection.client.table(query).rows.map { Completion($0.name, "") }
            }
        } catch {
            // An error message would appear in the middle of the command line, so there is none.
            return []
        }
    }
}
