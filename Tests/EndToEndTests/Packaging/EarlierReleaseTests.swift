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
            // The source that the earlier release left frozen is retired now, which suspends its own inspections.
            let suspended = ["orders-health", "orders-consistency"]
            for name in suspended {
                try await fixture.wait(for: EtcdInspection.self, name, until: "is suspended") { $0.spec.suspend }
            }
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
                    var spec = record["spec"]?.members
                    if suspended.contains(name) { spec?["suspend"] = true }
                    // The built-in roles have the rights of the present release.
                    if !["operator", "viewer"].contains(name) { #expect(same["spec"]?.members == spec, "\(name)") }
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
            try await fixture.awaitStop(of: "orders")
            try await fixture.release("orders", from: "orders-to-moved")
            try await Self.applyFormerManifests(fixture)
            // A client without a certificate is still served.
            #expect(try await Etcdctl.attempt(endpoint, ["put", "after", "the upgrade"]).status == 0)
            try await Self.followRemedies(fixture)
        }
    }

    /// The manifests from before the safe defaults change no setting, and restart no member.
    private static func applyFormerManifests(_ fixture: ControllerFixture) async throws {
        let stored = try Value(json: try #require(readTextFile("\(fixture.data)/expected/ec.json")))
        for record in try #require(stored["items"]?.array) where record[path: "metadata", "namespace"] == "default" {
            let name = try #require(record[path: "metadata", "name"]?.string)
            let before = try await fixture.waitForCluster(name)
            let manifest: Value = [
                "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdCluster", "metadata": ["name": .string(name)],
                "spec": try #require(record["spec"]),
            ]
            try writeTextFile(fixture.file("former.json"), manifest.json)
            for options in [[], ["--server-side"]] {
                try await fixture.succeed(all: ["apply", "-f", fixture.file("former.json")] + options)
            }
            // The generation rises, because the record gets the defaults of fields that its release did not have.
            try await fixture.wait(for: EtcdCluster.self, name, until: "was judged with its spec") {
                $0.status.conditions[.ready]?.observedGeneration == $0.metadata.generation
            }
            let after = try await fixture.waitForCluster(name)
            #expect(after.spec == before.spec && after.spec.tls == nil, "\(name)")
            #expect(after.status.members.map(\.pid) == before.status.members.map(\.pid), "\(name)")
        }
    }

    /// The report says what new clusters would have, until the owner runs the printed patches.
    private static func followRemedies(_ fixture: ControllerFixture) async throws {
        func undecided() async throws -> [Value] {
            let report = try Value(json: try await fixture.call(["report", "moved", "-o", "json"]).output)
            let findings = try #require(report["clusters"]?.array?.first)["findings"]?.array ?? []
            return findings.filter { ["Unprotected", "NoBackup"].contains($0["code"]) && $0["severity"] == "Warning" }
        }
        let findings = try await undecided()
        #expect(Set(findings.compactMap { $0["code"]?.string }) == ["Unprotected", "NoBackup"])
        for text in findings.flatMap({ ($0["remedy"]?.string ?? "").split(separator: "`") }) {
            guard let words = ShellCommand(line: String(text))?.arguments, words.contains("patch") else { continue }
            try await fixture.succeed(all: Array(words.drop { $0 != "patch" }))
        }
        #expect(try await undecided().isEmpty)
        let moved = try #require(try await fixture.record(EtcdCluster.self, "moved"))
        #expect(moved.spec.tls?.automatic == true && moved.spec.backup?.log != nil && moved.spec.backup?.drill != nil)
    }
}
