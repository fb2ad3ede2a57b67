import Model
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15)))
struct LargeFleetTests {
    @Test("Hundreds of manifests are applied with the right result for each, and the report has them all")
    func applyAndReport() async throws {
        let port = try FreePort.next()
        func manifest(_ index: Int) -> String {
            """
            ---
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdCluster
            metadata: {name: c\(index), namespace: \(index == 150 ? "missing" : "default")}
            spec:
              provider: Imported
              endpoints: ["http://127.0.0.1:\(port)"]
              inspections: {health: {enabled: false}, consistency: {enabled: false}, checkup: {enabled: false}}

            """
        }
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(manifest(100))
            let file = fixture.file("fleet.yaml")
            try writeTextFile(file, (1...203).map(manifest).joined())
            let refused = try await fixture.lodestone("apply", "-f", file)
            #expect(refused.status == 1 && refused.errors.contains("missing") && refused.output.isEmpty)
            try writeTextFile(file, (1...203).filter { $0 != 150 }.map(manifest).joined())
            let applied = try await fixture.lodestone("apply", "-f", file)
            let expected = (1...203).filter { $0 != 150 }.map {
                "etcdcluster/c\($0) \($0 == 100 ? "unchanged" : "created")"
            }
            #expect(applied.output.split(separator: "\n").map(String.init).sorted() == expected.sorted())
            #expect(applied.status == 0, "\(applied)")
            #expect(try await fixture.succeed("report").contains("202 clusters: "))
            #expect(try await fixture.succeed("report", "c7").contains("1 cluster: "))
            #expect(try await fixture.lodestone("report", "c150").errors.contains("there is no cluster"))
        }
    }
}
