import Glibc
import TestSupport
import Testing

/// `lodestone recover` on three control-plane nodes; `Tests/Rigs/Nodes/stories.sh` has the stories.
@Suite(
    .serialized,
    .enabled(
        if: KubeadmNode.isAvailable && !Companions.kubectl.isEmpty && geteuid() == 0,
        "run as root, after scripts/fetch-companions"))
struct NodeNightTests {
    /// The stories of one night follow each other on the same nodes.
    static let allNights: [String] = [
        "broken_member broken_leader wiped_first_member partition own_disk",
        "erased_node erased_node_at_new_address erased_controller_node",
        "two_nodes_lost survivor_is_behind",
        "all_lost all_lost_at_new_addresses",
        "all_lost_a_year_later",
        "nodes_return erased_node all_lost_at_new_addresses",
        "killed_command users",
    ]
    static let nights: [String] = Soak.isLong ? allNights : ["broken_member"]
    static let layouts: [String] = Soak.isLong ? ["kubeadm", "kubespray"] : ["kubeadm"]

    @Test("One command on each affected node repairs the cluster, and no write is lost", arguments: nights, layouts)
    func night(stories: String, layout: String) async throws {
        let companions = "\(Project.root)/.build-companions"
        let first = stories == "all_lost_a_year_later" ? "3.5.16" : "3.5.30"
        let environment: [String: String] = [
            "PATH": "/usr/bin:/bin", "NODES_LAYOUT": layout, "NODES_SEED": "\(TestSeed.of(layout) % 32768)",
            "NODES_ETCD": "\(companions)/etcd-\(first)", "NODES_NEXT_ETCD": "\(companions)/etcd-3.5.30",
        ]
        let names: [String] = stories.split(separator: " ").map { String($0) }
        try await withTemporaryDirectory { directory in
            let log = "\(directory)/log"
            let run = try await ChildProcess.start(
                "\(Project.root)/Tests/Rigs/Nodes/run", [ControllerFixture.executable, directory] + names,
                environment: environment, output: log)
            defer { run.signal(SIGKILL) }
            let status = try await run.waitForExit(timeout: .seconds(1000 * names.count))
            let lines = (readTextFile(log) ?? "").split(separator: "\n")
            #expect(status == 0 && lines.last == "the night is over", "\(lines.suffix(100).joined(separator: "\n"))")
        }
    }
}
