import Model
import Testing

@testable import Plans

/// The settings that reach the members of a standby.
struct StandbySettingsTests {
    @Test(
        "The members restart for another quota or other authorities, and only then",
        arguments: [(16, "old", false), (32, "old", true), (16, "new", true), (16, "", false)]
            as [(Int64, String, Bool)])
    func renewed(quota: Int64, trust: String, restarts: Bool) {
        var (member, settings) = (MemberStatus(), MemberSettings())
        (settings.quota, settings.tls, settings.trust) = (.mebibytes(16), .required, "old")
        (member.endpoint, member.settings) = ("https://10.0.0.1:1", settings)
        var cluster = EtcdCluster()
        (cluster.status.members, cluster.status.tls) = ([member], ClusterTLSStatus())
        cluster.spec.storage.quota = .mebibytes(quota)
        cluster.status.tls?.trust = trust
        (settings.quota, settings.trust) = (.mebibytes(quota), trust)
        #expect(StandbySettings.renewed(cluster)?.map(\.settings) == (restarts ? [settings] : nil))
    }
}
