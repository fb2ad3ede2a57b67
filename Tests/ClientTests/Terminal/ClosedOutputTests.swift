import Client
import Model
import Synchronization
import System
import TestSupport
import Testing

/// Commands whose output cannot be written.
struct ClosedOutputTests {
    /// Runs a command line whose standard output fails, and returns what it wrote to standard error.
    private func run(
        _ line: String, input: String = "", environment: [String: String] = [:], failing reason: String?
    ) async -> (code: ExitCode, errors: String) {
        let errors = Mutex("")
        let console = Console(
            output: { (_) throws(Console.OutputClosed) in throw Console.OutputClosed(reason: reason) },
            errors: { (text) throws(Console.OutputClosed) in errors.withLock { $0 += text } })
        let session = Session(
            console: console, environment: environment, workingDirectory: "/",
            input: { () throws(FileError) in Array(input.utf8) })
        let code = await Program().run(line.split(separator: " ").map(String.init), in: session)
        return (code, errors.withLock { $0 })
    }

    @Test("A full disk is an error, and a reader that has enough is none")
    func reasons() async {
        let full = await run("backup key new", failing: "no space left on device")
        #expect(full.code == .failure)
        #expect(full.errors == "error: cannot write the output: no space left on device\n")
        let closed = await run("backup key new", failing: nil)
        #expect(closed.code == .success && closed.errors.isEmpty)
    }

    @Test("A verdict is the exit code although the reader has closed the output", arguments: ["table", "json"])
    func verdict(format: String) async {
        let line = "check --endpoints http://127.0.0.1:1 --only health --timeout 2s -o \(format)"
        #expect(await run(line, failing: nil).code == .unreachable)
    }

    @Test("All records are applied and deleted although the reader has closed the output")
    func severalRecords() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            let text = Sample.cluster("a") + "---\n" + Sample.cluster("b")
            let environment = ["LODESTONE_KUBECONFIG": controller.kubeconfig]
            let applied = await run("apply -f -", input: text, environment: environment, failing: nil)
            #expect(applied.code == .success, "\(applied.errors)")
            let stored = try await controller.run("get ec -o name")
            #expect(stored == "etcdcluster/a\netcdcluster/b\n")
            let deleted = await run("delete -f -", input: text, environment: environment, failing: nil)
            #expect(deleted.code == .success, "\(deleted.errors)")
            let left = try await controller.run("get ec -o name")
            #expect(left == "")
        }
    }
}
