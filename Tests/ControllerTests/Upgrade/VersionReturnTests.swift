import Admission
import Model
import Testing

@testable import Plans

/// The plan and admission agree on the versions to which a cluster can return.
struct VersionReturnTests {
    @Test(
        "A way back exists within a minor version, and from 3.6 and 3.7 to late releases of the one before",
        arguments: [
            ("3.5.30", "3.5.16", true), ("3.6.14", "3.5.26", true), ("3.6.14", "3.5.25", false),
            ("3.5.30", "3.4.45", false), ("3.6.14", "3.4.45", false), ("3.7.1", "3.6.14", true),
            ("3.7.1", "3.6.10", false), ("3.7.1", "3.5.30", false), ("3.8.0", "3.7.1", false),
        ])
    func wayBack(present: String, former: String, exists: Bool) throws {
        let (present, former) = (try #require(EtcdVersion(present)), try #require(EtcdVersion(former)))
        #expect(VersionReturn.of(from: present, to: former).exists == exists)
        #expect(((try? UpgradePath(from: [present], to: former, installed: [former])) != nil) == exists)
        var old = EtcdCluster()
        old.metadata = ObjectMeta(name: "orders", namespace: "default")
        (old.spec.version, old.status.version, old.status.clusterID) = ("\(present)", "\(present)", "9")
        var new = old
        new.spec.version = "\(former)"
        let unasked = RecordRules.problems(new.document, replacing: old.document, of: EtcdCluster.kind)
        #expect(unasked.count == 1 && unasked.first?.description.contains("spec.downgradeFrom") == exists, "\(unasked)")
        new.spec.downgradeFrom = "\(present)"
        let problems = RecordRules.problems(new.document, replacing: old.document, of: EtcdCluster.kind)
        #expect(problems.isEmpty == exists, "\(problems)")
    }
}
