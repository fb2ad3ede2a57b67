import Glibc
import TestSupport
import Testing

/// The commands of docs/import.md and docs/worst-day.md; `Tests/Rigs/WorstDay/run` describes how they run.
@Suite(
    .enabled(
        if: KubeadmNode.isAvailable && RealMinIO.isInstalled && !Companions.kubectl.isEmpty && geteuid() == 0,
        "run as root, after scripts/fetch-companions"))
struct WorstDayTests {
    @Test(
        "Two commands protect a cluster; its emptied locked bucket and the key file restore Kubernetes and controller")
    func worstDay() async throws {
        try await withTemporaryDirectory { directory in
            let log = "\(directory)/log"
            let run = try await ChildProcess.start(
                "\(Project.root)/Tests/Rigs/WorstDay/run", [ControllerFixture.executable, directory], output: log)
            defer { run.signal(SIGKILL) }
            let status = try await run.waitForExit(timeout: .seconds(1000))
            let lines = (readTextFile(log) ?? "").split(separator: "\n")
            #expect(status == 0 && lines.last == "the worst day is over", "\(lines.suffix(60).joined(separator: "\n"))")
        }
    }
}
