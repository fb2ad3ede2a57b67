import Manifests
import Model

/// `lodestone edit`: opens a record in an editor and stores the changes.
struct EditCommand: Command {
    var targets: [String] = []
    var isDryRun = false
    var connection = ConnectionOptions()

    static let name = "edit"
    static let summary = "Edit a record in your editor"
    static let discussion = """
        The editor is $VISUAL, otherwise $EDITOR, otherwise vi. The command sends only the fields that you change, so
        changes of the controller to other fields stay. If the controller rejects the record, the editor opens again
        with the reasons at the top. To cancel, leave the file unchanged or empty it.
        """
    static let operands: [Operand<EditCommand>] = [
        Operand(
            "KIND[/NAME] [NAME]", \.targets, required: true, completing: .targets,
            "Record to edit: \"ec orders\" or \"ec/orders\"")
    ]
    static let options: [CommandOption<EditCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Let the controller check the record; nothing is stored")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [CommandExample("lodestone edit ec orders", "Edit the cluster \"orders\".")]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let named = try await RecordTargets.read(targets, command: Self.name, asking: self.connection, in: session)
        guard named.areNamed, named.targets.count == 1, let target = named.targets.first else {
            throw UsageError("give exactly one record, such as ec/orders", command: Self.name)
        }
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(target.kind.kind, namespace: connection.namespace, name: target.name)
        let original = EditedRecord.editable(try await connection.client.get(query))
        let file = try EditedFile(named: "\(original.reference.replacing("/", with: "-")).yaml", in: session)
        var text = original.yaml
        var reasons: [String] = []
        while true {
            let before = EditedRecord.text(text, original.reference, reasons)
            let after = try await file.edit(before, in: session)
            let content = EditedRecord.content(of: after)
            if content.trimmed.isEmpty || content == original.yaml {
                file.remove()
                try session.console.note("nothing changed")
                return .success
            }
            if content == text, !reasons.isEmpty {
                throw CommandFailure(
                    "\(original.reference) was not changed, because your version was rejected: "
                        + "\(reasons.joined(separator: "; ")). Your version is in \(file.path)")
            }
            text = content
            do {
                let edited = try EditedRecord.read(after, of: original)
                let patch = Value.mergePatch(from: original, to: edited)
                let stored = try await connection.client.patch(
                    patch, query, as: "lodestone-edit", dryRun: isDryRun)
                file.remove()
                try session.console.print("\(stored.reference) edited\(isDryRun ? " (dry run)" : "")")
                return .success
            } catch let error as ManifestError {
                reasons = error.problems.map { EditedRecord.reason($0, in: after) }
            } catch let error as EditProblem {
                reasons = [error.description]
            } catch APIError.refused(let status) where [400, 409, 422].contains(status.code) {
                reasons =
                    status.causes.isEmpty ? [status.message] : status.causes.map { "\($0.field): \($0.message)" }
            } catch {
                try session.console.note("your version is in \(file.path)")
                throw error
            }
        }
    }
}

/// The text of a record in the editor.
enum EditedRecord {
    /// The fields of a record that a user can change.
    static func editable(_ record: Value) -> Value {
        var record = record
        record["status"] = nil
        for name in ["managedFields", "resourceVersion", "generation", "uid", "creationTimestamp"] {
            record["metadata"]?[name] = nil
        }
        return record
    }

    /// The text for the editor: instructions, the reasons of the last rejection, and the record.
    static func text(_ content: String, _ reference: String, _ reasons: [String]) -> String {
        var lines = ["# \(reference)", "# Lines that begin with # are ignored. To cancel, empty the file."]
        if !reasons.isEmpty {
            lines += ["#", "# This version was rejected. Correct it, or leave the file unchanged to cancel:"]
            lines += reasons.flatMap { $0.split(separator: "\n") }.map { "# - \($0)" }
        }
        return (lines + ["#", content]).joined(separator: "\n")
    }

    /// The problem with its field, or with its line if no field is known.
    ///
    /// Lines are counted from the first line of the record, because the number of comment lines above it changes.
    static func reason(_ problem: ManifestProblem, in text: String) -> String {
        guard problem.path.description.isEmpty else { return "\(problem.path): \(problem.message)" }
        let above = lines(of: text).prefix { $0.hasPrefix("#") }.count
        return "line \(max(1, problem.line - above)) of the record: \(problem.message)"
    }

    /// The text from the editor without the comment lines at the top, and with line feeds only.
    static func content(of text: String) -> String {
        lines(of: text).drop { $0.hasPrefix("#") }.joined(separator: "\n")
    }

    /// The lines of a text that an editor has saved.
    ///
    /// Some editors end lines with CR LF, which is a single character.
    private static func lines(of text: String) -> [Substring] {
        text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
    }

    /// Reads the edited record.
    ///
    /// - Throws: `ManifestError` if the text is not a valid record, or if kind, name or namespace have changed.
    static func read(_ text: String, of original: Value) throws -> Value {
        let manifests = try ManifestReader.read([ManifestSource(file: "line", bytes: Array(text.utf8))])
        guard let manifest = manifests.first, manifests.count == 1 else {
            throw EditProblem("the file must contain exactly one record")
        }
        for (path, before) in [
            ("kind", original["kind"]), ("metadata.name", original[path: "metadata", "name"]),
            ("metadata.namespace", original[path: "metadata", "namespace"]),
        ] {
            var value: Value? = manifest.document
            for step in path.split(separator: ".") { value = value?[String(step)] }
            guard value == before else {
                throw ManifestError([manifest.problem(at: FieldPath(parsing: path), "cannot be changed here")])
            }
        }
        return manifest.document
    }
}

/// The edited text does not contain exactly one record.
private struct EditProblem: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
}
