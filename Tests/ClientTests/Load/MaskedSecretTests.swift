import Client
import Model
import Store
import Testing

struct MaskedSecretTests {
    @Test("A command that gets masks in place of credentials or keys names the missing right")
    func missingRight() async throws {
        let fixture = try await ControllerFixture()
        var (secret, cluster) = (Secret(), EtcdCluster())
        secret.metadata = ObjectMeta(name: "orders", namespace: "default")
        secret.data = ["password": Base64.encode(Array(Secret.mask.utf8))]
        (cluster.metadata, cluster.spec.version, cluster.spec.auth) = (secret.metadata, "3.4.23", ClusterAuth())
        cluster.spec.auth?.secretRef.name = "orders"
        try await fixture.store.create(secret)
        try await fixture.store.create(cluster)
        try await fixture.serving { _ in
            for line in ["load orders", "backup key new --add-to -"] {
                let session = fixture.session()
                #expect(await session.run(line, input: secret.document.json) == .failure)
                #expect(session.errors.contains("the right \"reveal\""), "\(session.errors)")
            }
        }
    }
}
