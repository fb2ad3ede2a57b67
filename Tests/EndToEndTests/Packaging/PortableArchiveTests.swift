import Glibc
import TestSupport
import Testing

/// The archive of `make dist` needs nothing from its machine; `Tests/Rigs/Portable/run` describes the trial.
@Suite(.enabled(if: RealEtcd.isAvailable(.v3_5), "run scripts/fetch-companions"))
struct PortableArchiveTests {
    private static let tests = "\(Project.root)/Tests"

    @Test("Check, import, restore and a gateway work in a root with only busybox and etcd")
    func emptyRoot() async throws {
        try await withTemporaryDirectory { directory in
            let log = "\(directory)/log"
            let run = try await ChildProcess.start(
                "\(Self.tests)/Rigs/Portable/run", [ControllerFixture.executable, directory], output: log)
            defer { run.signal(SIGKILL) }
            let status = try await run.waitForExit(timeout: .seconds(600))
            let lines = (readTextFile(log) ?? "").split(separator: "\n")
            #expect(status == 0, "\(lines.suffix(45).joined(separator: "\n"))")
            #expect(lines.last == "the archive works")
        }
    }
}
