import TestSupport
import Testing

/// The linter that keeps values in printed commands quoted.
struct CommandCheckTests {
    @Test("A value in a command is reported unless it is quoted")
    func check() async throws {
        let table: [(kind: String, code: String, isReported: Bool)] = [
            ("swift", #"note("continue with --after '\(key)'")"#, true),
            ("swift", #"note("continue with --after \(shell: key)")"#, false),
            ("swift", #"note("run `kill -9 " + "\(pid)`")"#, true),
            ("swift", #"note("see \"lodestone get ec \(name)\"")"#, true),
            ("swift", #"note("\(names.map { "run: chmod 600 \($0)" })")"#, true),
            ("swift", #"note("run `lodestone check` on \(name)")"#, false),
            ("swift", #"let command: ShellCommand = "lodestone get ec \(name)""#, false),
            ("swift", #"start(["--name=\(name)"])"#, false),
            ("js", "command(`lodestone backup ${name}`)", true),
            ("js", "command(shell`lodestone backup ${name}`)", false),
        ]
        let directory = try TemporaryDirectory(holdsMembers: false)
        let files = table.indices.map { directory.file("\($0).\(table[$0].kind)") }
        for (file, row) in zip(files, table) { try writeTextFile(file, row.code) }
        let result = try await ChildProcess.run("\(Project.root)/scripts/check-commands", files)
        #expect(files.map { result.errors.contains("\($0):1:") } == table.map(\.isReported) && result.status != 0)
    }
}
