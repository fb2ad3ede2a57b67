import Model
import System

/// `lodestone diff`: shows the changes that `lodestone apply` would make.
struct DiffCommand: Command {
    var plan: ApplyOptions = ApplyOptions()
    var connection = ConnectionOptions()

    static let name = "diff"
    static let summary = "Show the changes that applying manifests would make"
    static let discussion = """
        The command shows the plan of "lodestone apply" with the same options: the lines of each record that is created,
        changed or deleted, and then what these changes do. Values of secrets are not shown. The exit codes are those of
        kubectl diff: 0 if nothing would change, 1 if something would change, and higher codes for errors.
        """
    static let options: [CommandOption<DiffCommand>] =
        ApplyOptions.options.map { $0.within(\.plan) } + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone diff -f manifests/", "Show the changes that \"lodestone apply -f manifests/\" would make."),
        CommandExample("lodestone diff -f shop/ --prune -l app=shop", "Show the deletions too."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? { plan.complaint() }

    var endsWithVerdict: Bool { true }

    func run(in session: Session) async throws -> ExitCode {
        do {
            return try await compare(in: session)
        } catch let error as Console.OutputClosed {
            guard let failure = error.failure else { throw error }
            throw CommandFailure(failure.description, code: .usage)
        } catch let error as APIError where error.exitCode == .failure {
            throw CommandFailure("\(error)", code: .usage)
        } catch let error as CommandFailure where error.code == .failure {
            throw CommandFailure(error.description, code: .usage)
        } catch let error as FolderMistakes {
            var mistakes: FolderMistakes = error
            mistakes.code = .usage
            throw mistakes
        } catch let error as FileError {
            throw CommandFailure("\(error)", code: .usage)
        }
    }

    private func compare(in session: Session) async throws -> ExitCode {
        let text: PlanText = try await FolderApplication(options: plan, connectionOptions: connection, isDryRun: true)
            .perform(in: session)
        session.result?.add(["differences": text.differences])
        try text.showPlan(withUnchanged: false, in: session)
        return text.changes.isEmpty ? .success : .failure
    }
}
