import Glibc
import TestSupport
import Testing

/// The commands of the manual's task pages work as they are written; `Tests/Rigs/Manual/run` describes how they run.
@Suite(
    .enabled(
        if: Companions.kubeadm != nil && !Companions.kubectl.isEmpty && RealEtcd.isAvailable(.v3_5_16)
            && RealEtcd.isAvailable(.v3_5_30),
        "run scripts/fetch-companions"))
struct ManualTests {
    @Test("A reader can follow the task pages with an Imported cluster")
    func imported() async throws { try await follow("imported") }

    @Test("A reader can follow the task pages with a Local cluster")
    func local() async throws { try await follow("local") }

    @Test("A reader can follow the tutorial")
    func tutorial() async throws { try await follow("tutorial") }

    @Test("A pipeline can take one folder through a year, and a second apply never changes anything")
    func gitops() async throws { try await follow("gitops") }

    @Test(
        "A reader can follow the recipe for Patroni, whose etcd the commands find by themselves",
        .enabled(if: access("/usr/bin/patronictl", X_OK) == 0, "run scripts/setup"))
    func patroni() async throws { try await follow("patroni") }

    @Test("The README shows the manifests of the quickstart, and the report that it prints")
    func quickstart() async throws { try await run("Quickstart", [], ending: "the quickstart is as in README.md") }

    private func follow(_ part: String) async throws { try await run("Manual", [part], ending: "all pages passed") }

    private func run(_ rig: String, _ arguments: [String], ending: Substring) async throws {
        try await withTemporaryDirectory { directory in
            let log = "\(directory)/log"
            let run = try await ChildProcess.start(
                "\(Project.root)/Tests/Rigs/\(rig)/run", [ControllerFixture.executable, directory] + arguments,
                output: log)
            defer { run.signal(SIGKILL) }
            let status = try await run.waitForExit(timeout: .seconds(1000))
            let lines = (readTextFile(log) ?? "").split(separator: "\n")
            // The runner of the suites shows only the last lines.
            let step = lines.last { $0.hasPrefix("== ") } ?? ""
            #expect(status == 0, "\(step)\n\(lines.suffix(45).joined(separator: "\n"))")
            #expect(lines.last == ending)
        }
    }
}
