import Glibc
import System
import Testing
import Threads

@Suite(.timeLimit(.minutes(5)))
struct ChildProgramTests {
    private static let attached: ChildProgram.Attachment = .attached(readsInput: false)
    private static let detached: ChildProgram.Attachment = .detached(directory: "/usr")

    private func run(
        _ script: String, _ attachment: ChildProgram.Attachment, timeout: Duration = .seconds(200)
    ) async throws -> (ending: ChildProgram.Ending, output: [UInt8]) {
        let program = ChildProgram(
            path: "/bin/sh", arguments: ["sh", "-c", script], environment: ["PATH=/usr/bin:/bin", "A=1"], attachment)
        return try await BlockingTask.run { try program.run(timeout: timeout) }
    }

    @Test(
        "A program's ending and output",
        arguments: [
            ("printf $A$HOME", attached, .code(0), "1"), ("cat; exit 3", attached, .code(3), ""),
            ("printf a >/dev/stdout", attached, .code(0), "a"), ("kill -TERM $$", detached, .signal(SIGTERM), ""),
            ("pwd; echo b >&2", detached, .code(0), "/usr\nb\n"),
        ] as [(String, ChildProgram.Attachment, ChildProgram.Ending, String)])
    func ending(script: String, attachment: ChildProgram.Attachment, ending: ChildProgram.Ending, output: String)
        async throws
    {
        let result = try await run(script, attachment)
        #expect(result.ending == ending)
        #expect(String(decoding: result.output, as: UTF8.self) == output)
    }

    @Test("A program that does not end is killed, also if it closed its output", arguments: ["", ">&- 2>&-"])
    func timeout(redirection: String) async {
        await #expect(throws: SystemError.system(call: "run", path: "/bin/sh", code: ETIMEDOUT)) {
            try await run("exec sleep 200 \(redirection)", Self.detached, timeout: .milliseconds(50))
        }
    }

    @Test("Too much output ends an attached program; of a detached one the end is kept")
    func flood() async throws {
        await #expect(throws: SystemError.system(call: "run", path: "/bin/sh", code: EFBIG)) {
            try await run("exec head -c 3000000 /dev/zero", Self.attached)
        }
        let output = try await run("head -c 3000000 /dev/zero; printf x", Self.detached).output
        #expect(output.count <= ChildProgram.outputLimit && output.last == UInt8(ascii: "x"))
    }

    @Test("A missing program is an error")
    func missing() {
        #expect(throws: SystemError.system(call: "posix_spawn", path: "/nonexistent", code: ENOENT)) {
            try ChildProgram(path: "/nonexistent", arguments: ["x"], environment: [], Self.attached).run()
        }
    }
}
