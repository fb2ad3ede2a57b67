import Glibc
import TestSupport
import Testing

/// `lodestone recover` on three control-plane nodes; `Tests/Rigs/Nodes` has the stories.
@Suite(
    .serialized,
    .enabled(
        if: KubeadmNode.isAvailable && RealEtcd.isAvailable(.v3_5_16) && !Companions.kubectl.isEmpty && geteuid() == 0,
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
        "killed_command users refused_login",
        "full_disk taken_port stale_peer_url forced_cluster unstarted_member new_address",
        "other_cluster removed_member unpromoted_learner full_quota",
        "forced_apart little_room unknown_cause",
        "healed_partition", "forced_behind_the_log",
        "day_of_compactions two_administrators",
    ]
    static let kubeadmNights: [String] = [
        "first_day", "certificate_times",
        "node_deleted kubeadm_goes_on two_nodes_lost kubeadm_goes_on",
        "endpoint_moves kubeadm_goes_on",
    ]
    static let serviceNights: [String] = [
        "blocked_starts killed_block repair_goes_back dependant_fails", "cure_with_dependants",
        "second_etcd specifiers credentials",
    ]
    /// etcd 3.5.1 to 3.5.19 keeps a member that kubeadm has promoted as a learner in its database.
    static let oldNights: [String] = ["broken_member erased_node two_nodes_lost all_lost kubeadm_goes_on"]

    static let longNights: [(String, String, RealEtcd.Version)] =
        ["kubeadm", "kubespray"].flatMap { layout in
            allNights.map {
                ($0, layout, $0 == "all_lost_a_year_later" ? RealEtcd.Version.v3_5_16 : RealEtcd.Version.v3_5_30)
            }
        } + kubeadmNights.map { ($0, "kubeadm", RealEtcd.Version.v3_5_30) }
        + serviceNights.map { ($0, "systemd", RealEtcd.Version.v3_5_30) }
        + oldNights.map { ($0, "kubeadm", RealEtcd.Version.v3_5_16) }
    static let shortNights: [(String, String, RealEtcd.Version)] = [
        ("broken_member", "kubeadm", .v3_5_16), ("blocked_starts", "systemd", .v3_5_30),
    ]
    static let nights: [(String, String, RealEtcd.Version)] = Soak.isLong ? longNights : shortNights

    @Test("One command on each affected node repairs the cluster, and no write is lost", arguments: nights)
    func night(stories: String, layout: String, first: RealEtcd.Version) async throws {
        let etcd = try #require(first.directory)
        let next = try #require(RealEtcd.Version.v3_5_30.directory)
        let environment: [String: String] = [
            // cp1 needs an API server for the joins anyway, so the short night starts no second one.
            "NODES_API_SERVERS": Soak.isLong ? "2" : "1",
            "PATH": "/usr/bin:/bin", "NODES_LAYOUT": layout, "NODES_SEED": "\(TestSeed.of(layout) % 32768)",
            "NODES_ETCD": etcd, "NODES_NEXT_ETCD": next,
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
