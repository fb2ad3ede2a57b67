import Model
import Testing

@testable import Plans

/// Which writes need a permission for a lower version, and which have one.
struct DowngradeTests {
    private typealias Clusters = ClusterWriteEffectsTests

    @Test(
        "A version below that of a member and of the stored spec is a downgrade",
        arguments: [
            ("3.5.30", ["3.5.30", "3.5.30", "3.5.30"], "3.5.16", "3.5.30"),
            ("3.5.30", ["3.5.16", "3.5.30", "3.5.16"], "3.5.16", "3.5.30"),
            ("3.6.14", ["3.5.30", "3.5.30", "3.5.30"], "3.5.16", "3.5.30"),
            // No member has begun the upgrade, or it was taken back.
            ("3.5.30", ["3.5.16", "3.5.16", "3.5.16"], "3.5.16", nil),
            // The downgrade was asked for earlier.
            ("3.5.16", ["3.5.30", "3.5.16", "3.5.30"], "3.5.16", nil),
            ("3.5.30", ["3.5.30", "3.5.30", "3.5.30"], "3.5.33", nil),
        ] as [(String, [String], String, String?)])
    func recognised(stored: String, running: [String], wanted: String, from: String?) throws {
        var old = try Clusters.cluster(["version": .string(stored)], running: running)
        var new = old
        new.spec.version = wanted
        #expect(Downgrade(new, replacing: old)?.from.description == from)
        old.status.clusterID = ""
        #expect(Downgrade(new, replacing: old) == nil, "a cluster that has not formed has no data")
    }

    @Test("A permission counts only in the write that sets it, and for the version that is left")
    func permission() throws {
        func objection(stored: (inout EtcdCluster) -> Void = { _ in }, _ change: (inout EtcdCluster) -> Void) throws
            -> String?
        {
            var old = try Clusters.cluster()
            stored(&old)
            var new = old
            new.spec.version = "3.5.16"
            change(&new)
            return try #require(Downgrade(new, replacing: old)).objection
        }
        let unasked = try #require(try objection { _ in })
        #expect(unasked.contains("set spec.version to 3.5.30") && unasked.contains("set spec.downgradeFrom to 3.5.30"))
        #expect(try objection { $0.spec.downgradeFrom = "3.5.30" } == nil)
        #expect(try objection { $0.spec.downgradeFrom = "3.5.29" } == unasked)
        let kept = try objection(stored: { $0.spec.downgradeFrom = "3.5.30" }, { _ in })
        #expect(kept?.contains("set it to 3.5.30@2") == true)

        let key = EtcdCluster.downgradeKey
        #expect(try objection { $0.metadata.annotations[key] = "4" } == nil)
        #expect(try objection { $0.metadata.annotations[key] = "3" } == unasked)
        #expect(try objection(stored: { $0.metadata.annotations[key] = "4" }, { _ in }) == unasked)
    }

    @Test(
        "A consent counts once, also after the record has lost it",
        arguments: [
            (["3.5.30"], "3.5.30", "3.5.30@2"), (["3.5.30"], "3.5.30@1", "3.5.30@2"), (["3.5.30"], "3.5.30@2", nil),
            (["3.5.30", "3.5.30@2"], "3.5.30", "3.5.30@3"), (["3.5.30", "3.5.30@2"], "3.5.30@2", "3.5.30@3"),
            (["3.6.14"], "3.5.30", nil), ([], "3.5.30@0", "3.5.30"), ([], "3.5.30@", "3.5.30"),
        ] as [([String], String, String?)])
    func once(former: [String], given: String, advised: String?) throws {
        var old: EtcdCluster = try Clusters.cluster()
        for value in former {
            old.spec.downgradeFrom = value
            for _ in 0..<2 { old.noteDowngradeConsent() }
        }
        old.spec.downgradeFrom = nil
        old.noteDowngradeConsent()
        #expect(old.status.usedDowngradeFrom == former)
        var new: EtcdCluster = old
        (new.spec.version, new.spec.downgradeFrom) = ("3.5.16", given)
        let downgrade: Downgrade = try #require(Downgrade(new, replacing: old))
        let lastWord: String? = downgrade.objection?.split(separator: " ").last.map { String($0) }
        #expect(lastWord == advised)
    }
}
