import Glibc
import TestSupport
import Testing

@testable import Hosts

struct SpawnTests {
    @Test("A command ends at its time limit, also if it has closed its output", .timeLimit(.minutes(1)))
    func limit() {
        for script in ["exec sleep 50", "exec >&- 2>&-; exec sleep 50"] {
            let error = #expect(throws: NodeError.self) {
                try Spawn.run("/bin/sh", ["-c", script], timeout: .milliseconds(300))
            }
            #expect(error == .system(call: "run", path: "/bin/sh", code: ETIMEDOUT))
        }
    }

    @Test("A command returns its exit code after it has closed its output")
    func code() throws {
        let result = try Spawn.run(
            "/bin/sh", ["-c", "echo done; exec >&- 2>&-; sleep 0.1; exit 3"], timeout: .seconds(30))
        #expect(result.status == .code(3) && result.output == "done\n")
    }

    @Test("A started program can be found by its command line at once")
    func commandLine() throws {
        let root = try TemporaryDirectory("spawn")
        for _ in 0..<100 {
            let pid = try Spawn.start("/bin/sleep", ["60"], directory: "/", variables: [], log: root.file("log"))
            #expect(ProcessIdentity(pid: pid, startTicks: 0).commandLine == ["/bin/sleep", "60"])
            kill(pid, SIGKILL)
            waitpid(pid, nil, 0)
        }
    }
}
