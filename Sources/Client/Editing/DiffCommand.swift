import KeyText
import Manifests
import Model
import System

/// `lodestone diff`: shows the changes that `lodestone apply` would make.
struct DiffCommand: Command {
    var files: [String] = []
    var isRecursive = false
    var connection = ConnectionOptions()

    static let name = "diff"
    static let summary = "Show the changes that applying manifests would make"
    static let discussion = """
        The command applies each manifest as a dry run and shows the lines that differ from the stored record. Values of
        secrets are not shown. The exit codes are those of kubectl diff: 0 if nothing would change, 1 if something would
        change, and higher codes for errors.
        """
    static let options: [CommandOption<DiffCommand>] =
        [
            CommandOption(
                "filename", short: "f", \.files, placeholder: "FILE",
                "Manifest file, directory with manifests, or - for standard input"),
            CommandOption("recursive", short: "R", \.isRecursive, "Read subdirectories too"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone diff -f manifests/", "Show the changes that \"lodestone apply -f manifests/\" would make.")
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        files.isEmpty ? "-f FILE is missing: give a file, a directory, or - for standard input" : nil
    }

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
        } catch let error as ManifestError {
            throw CommandFailure("\(error)", code: .usage)
        } catch let error as FileError {
            throw CommandFailure("\(error)", code: .usage)
        }
    }

    private func compare(in session: Session) async throws -> ExitCode {
        let sources = try ManifestFiles.read(files, recursive: isRecursive, in: session)
        let connection = try await connection.connect(in: session)
        var problems: [ManifestProblem] = []
        var differences: [Value] = []
        // The records of the dry runs are no result, because they contain the values of Secrets.
        defer { session.result?.add(["differences": .array(differences)]) }
        let manifests = try await ApplyCommand.records(in: sources, self.connection, for: connection, session)
        let kept: KeptFields = KeptFields()
        var rehearsal = Rehearsal(connection.client)
        for created in try await ApplyCommand.createNamespaces(of: manifests, connection.client, dryRun: true) {
            rehearsal.add(created, .created)
        }
        for manifest in ApplyCommand.ordered(manifests) {
            do {
                let query = RecordQuery(manifest.kind.kind, namespace: manifest.namespace, name: manifest.name)
                let present = manifest.name.isEmpty ? nil : try await connection.client.find(query)
                let client = await rehearsal.next(for: manifest)
                let future = try await ManifestApplication(manifest: manifest, client: client, kept: kept).perform(
                    dryRun: true)
                rehearsal.add(future.record, future.outcome)
                let (old, new) = DiffText.shown(present, future.record)
                let lines = LineDifference.unified(old, new)
                guard !lines.isEmpty else { continue }
                let paint = session.console.paint
                let name = "\(manifest.namespace.isEmpty ? "" : "\(manifest.namespace)/")\(future.record.reference)"
                differences.append([
                    "record": .string(name), "isNew": .bool(present == .none),
                    "lines": .array(lines.map { .string($0.text) }),
                ])
                try session.console.print(paint(.bold, "--- \(present == nil ? "/dev/null" : "\(name) (now)")"))
                try session.console.print(paint(.bold, "+++ \(name) (after apply)"))
                for line in lines { try session.console.print(line.painted(paint)) }
            } catch APIError.refused(let status) where status.code != 401 {
                problems += manifest.problems(status)
            }
        }
        try kept.show(in: session)
        guard problems.isEmpty else { throw ManifestError(problems) }
        return differences.isEmpty ? .success : .failure
    }
}

/// The text of records in a difference.
enum DiffText {
    /// The lines of a record now and after the change.
    ///
    /// Fields that every write changes are left out, and values of secrets are masked.
    static func shown(_ present: Value?, _ future: Value) -> (old: [String], new: [String]) {
        guard let present else { return ([], lines(masked(future, "***"))) }
        guard future["kind"] == "Secret" else { return (lines(present), lines(future)) }
        var (old, new) = (masked(present, "***"), masked(future, "***"))
        for (name, value) in present["data"]?.members ?? [:] {
            guard let other = future[path: "data", name], other != value else { continue }
            old["data"]?[name] = "*** (before)"
            new["data"]?[name] = "*** (after)"
        }
        return (lines(old), lines(new))
    }

    private static func masked(_ record: Value, _ mask: String) -> Value {
        guard record["kind"] == "Secret" else { return record }
        var record = record
        for name in record["data"]?.members?.keys ?? [] { record["data"]?[name] = .string(mask) }
        // This annotation of kubectl contains the data in plain text.
        record["metadata"]?["annotations"]?["kubectl.kubernetes.io/last-applied-configuration"] = nil
        return record
    }

    private static func lines(_ record: Value) -> [String] {
        var record = record
        record["status"] = nil
        for name in ["managedFields", "resourceVersion", "generation", "uid", "creationTimestamp"] {
            record["metadata"]?[name] = nil
        }
        return record.yaml.split(separator: "\n").map(String.init)
    }
}
