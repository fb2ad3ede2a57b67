import Model
import Store
import TestSupport
import Testing

@testable import Client

struct DryRunTests {
    private static let records = """
        \(Sample.cluster("orders", spec: "{version: 3.4.23, backup: {interval: 1h}}"))---
        \(Sample.cluster("old", spec: "{provider: Imported, endpoints: ['http://127.0.0.1:1']}"))---
        \(record("EtcdBackup", "first", "clusterRef: {name: orders}"))
        \(record("EtcdMigration", "move", "sourceRef: {name: old}, destinationRef: {name: new}, destination: {version: 3.4.23}"))
        \(record("EtcdRollout", "all", "change: {version: 3.5.30}, waves: [{name: one, percent: 100, approval: true}]"))
        \(record("EtcdNotifier", "chat", "slack: {urlSecretRef: {name: chat}}"))
        """

    private static func record(_ kind: String, _ name: String, _ spec: String) -> String {
        "{apiVersion: lodestone.dev/v1alpha1, kind: \(kind), metadata: {name: \(name)}, spec: {\(spec)}}\n---"
    }

    /// Changes that the controller accepts without running members.
    private static let accepted = [
        "apply -f -", "delete orders", "patch ec/orders -p {\"spec\":{\"size\":5}}", "scale orders --size 5 --wait",
        "create secret s --from-literal a=b", "label orders a=b", "annotate orders a=b", "compact orders --all",
        "defrag orders", "restart orders", "alarm disarm orders", "backup orders",
        "expose orders", "migrate approve move", "migrate cancel move", "rollout pause all", "rollout resume all",
        "rollout approve all one", "rollout abort all", "host invite rack", "budget set --total 1",
        "notifier test chat", "notifier silence chat ec/orders", "notifier unsilence chat",
        "token create other --user bob", "token revoke ci", "kubeconfig --user bob", "context use lodestone",
    ]

    @Test("A dry run stores nothing, and prints its result as one JSON document", arguments: accepted)
    func nothingChanges(line: String) async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            _ = try await fixture.run("apply -f -", input: Self.records)
            _ = try await fixture.run("token create ci --user ci")
            let (revision, kubeconfig) = (fixture.store.revision, readTextFile(fixture.kubeconfig))
            let files = directoryEntries(fixture.directory.path)
            _ = try await fixture.run("\(line) --dry-run", input: Sample.cluster("bills"))
            let output = try await fixture.run("\(line) --dry-run -y -o json", input: Sample.cluster("bills"))
            #expect(fixture.store.revision == revision && readTextFile(fixture.kubeconfig) == kubeconfig)
            #expect(directoryEntries(fixture.directory.path) == files)
            // A kubeconfig without a token is no result.
            guard !line.hasPrefix("kubeconfig") else { return #expect(output.isEmpty) }
            let result = try Value(json: output)
            #expect(result.members?.isEmpty == false && result["items"]?.array?.isEmpty != true, "\(output)")
        }
    }
}
