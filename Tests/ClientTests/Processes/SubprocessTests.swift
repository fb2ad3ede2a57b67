import Programs
import Testing

@testable import Client

struct SubprocessTests {
    private func output(of script: String, limit: Duration) async throws(Subprocess.Failure) -> Subprocess.Ending {
        try await Subprocess("/bin/sh", ["-c", script], environment: [:], directory: "/")
            .output(input: .nothing, limit: limit)
    }

    @Test("A program ends at its time limit, also if it has closed its output", .timeLimit(.minutes(1)))
    func limit() async {
        for script in ["exec sleep 50", "exec >&-; exec sleep 50"] {
            let failure = await #expect(throws: Subprocess.Failure.self) {
                try await output(of: script, limit: .milliseconds(300))
            }
            #expect(failure?.description == "did not end within 300ms")
        }
    }

    @Test("A program returns its exit code after it has closed its output")
    func code() async throws {
        let ending = try await output(of: "echo done; exec >&-; sleep 0.1; exit 3", limit: .seconds(30))
        #expect(ending.code == 3 && ending.output == Array("done\n".utf8))
    }
}
