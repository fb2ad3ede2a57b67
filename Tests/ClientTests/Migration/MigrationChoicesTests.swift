import Model
import Testing

@testable import Client

/// What the commands choose for a migration.
struct MigrationChoicesTests {
    @Test("Users show in spec.auth, or in the snapshot from which the source or its standby was restored")
    func users() {
        var named = EtcdCluster()
        named.spec.auth = ClusterAuth()
        var restored = EtcdCluster()
        restored.status.restore = ClusterRestoreStatus()
        restored.status.restore?.authEnabled = true
        var standby = restored
        standby.spec.restore = ClusterRestore()
        standby.spec.restore?.migrationRef = LocalReference(name: "move")
        #expect(MigrationFreeze.hasUsers(named, copy: nil))
        #expect(MigrationFreeze.hasUsers(restored, copy: nil))
        #expect(MigrationFreeze.hasUsers(EtcdCluster(), copy: standby))
        #expect(!MigrationFreeze.hasUsers(EtcdCluster(), copy: restored))
    }
}
