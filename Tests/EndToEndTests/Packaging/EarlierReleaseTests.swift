import Model
import TestSupport
import Testing

/// What users stored with an earlier release opens whole.
///
/// `Tests/Fixtures/Released/data` has the data directory of a controller of that release, stopped with its members, and in
/// `expected` all records as its API served them last.
@Suite(.timeLimit(.minutes(5)))
struct EarlierReleaseTests {
    private static let releases = ["e655bb9"]
    private static let kinds = ["ec", "ei", "eb", "em", "secrets", "ns", "roles", "rolebindings"]

    @Test("Records, members, backups and migrations of an earlier release are taken over", arguments: releases)
    func takeover(of release: String) async throws {
        try await ControllerFixture.run(opening: "\(Project.root)/Tests/Fixtures/Released/data/\(release).tar.gz") {
            fixture, _ in
            for kind in Self.kinds {
                let expected = try Value(json: try #require(readTextFile("\(fixture.data)/expected/\(kind).json")))
                let found = try Value(json: try await fixture.succeed("get", kind, "-A", "-o", "json"))
                let before = try #require(expected["items"]?.array)
                #expect(!before.isEmpty)
                for record in before {
                    let name = try #require(record[path: "metadata", "name"]?.string)
                    let same = try #require(
                        found["items"]?.array?.first { $0[path: "metadata", "uid"] == record[path: "metadata", "uid"] },
                        "\(kind) \(name)")
                    // The built-in roles have the rights of the present release.
                    if !["operator", "viewer"].contains(name) { #expect(same["spec"] == record["spec"], "\(name)") }
                    #expect(same["data"] == record["data"], "\(name)")
                    for field in ["name", "namespace", "labels", "annotations", "creationTimestamp"] {
                        #expect(same[path: "metadata", field] == record[path: "metadata", field], "\(name): \(field)")
                    }
                }
            }
            // The members start with their data, at their former addresses.
            let moved = try await fixture.waitForCluster("moved")
            let endpoint = try #require(moved.status.members.first?.endpoint)
            #expect(endpoint.hasPrefix("http://127.0.0.1:293"))
            // The phase may still be the one that the earlier controller stored.
            let keys = try await ClientAccess.succeed("the keys are read") {
                try await Etcdctl.attempt(endpoint, ["get", "--prefix", "/", "--print-value-only"])
            }
            #expect(keys.split(separator: "\n").count == 20 && keys.contains("the backup"), "\(keys)")
            let backups = try Value(json: try #require(readTextFile("\(fixture.data)/expected/eb.json")))
            for backup in backups["items"]?.array ?? [] {
                let name = try #require(backup[path: "metadata", "name"]?.string)
                try await fixture.succeed("backup", "verify", name)
            }
            // The change log goes beyond the newest backup.
            try await fixture.succeed("restore", "again", "--source-cluster", "orders", "--latest", "--size", "1")
            let again = try #require(try await fixture.record(EtcdCluster.self, "again"))
            #expect(again.status.restore?.keys == 20, "\(again.status)")
        }
    }
}
