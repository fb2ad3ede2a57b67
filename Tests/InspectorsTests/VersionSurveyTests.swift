import Inspectors
import Model
import Testing

/// The overview of the releases in a fleet.
struct VersionSurveyTests {
    private static func cluster(_ name: String, _ versions: String..., isImported: Bool = false) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name, namespace: "shop")
        cluster.spec.provider = isImported ? .imported : .local
        cluster.status.members = versions.map { version in
            var member = MemberStatus()
            (member.version, member.role) = (version, .follower)
            return member
        }
        return cluster
    }

    @Test("Each member counts for its release, and an unknown version is listed as such")
    func places() {
        let overview = VersionSurvey().overview(of: [
            Self.cluster("a", "3.5.9", "3.5.16", "3.5.16"), Self.cluster("b", "3.5.16", "", isImported: true),
            Self.cluster("new"), Self.cluster("future", "3.9.0"),
        ])
        #expect(overview.releases.map { "\($0.version) \($0.members)" } == ["3.5.9 1", "3.5.16 3", "3.9.0 1"])
        #expect(overview.releases[1].clusters.map(\.name) == ["a", "b"])
        #expect(overview.unknown.map(\.name) == ["b", "new"])
        #expect(overview.releases.map(\.isUnlisted) == [false, false, true] && overview.releases[2].upgrade == nil)
    }

    @Test("The defects are those of the clusters, and the best upgrade ends most of them in the fleet")
    func upgrades() throws {
        let clusters = (0..<20).map { Self.cluster("c\($0)", "3.4.23") } + [Self.cluster("one", "3.5.30")]
        let overview = VersionSurvey(available: ["3.4.23"], architectures: ["arm64"]).overview(of: clusters)
        let (old, use) = (overview.releases[0], AdvisoryUse(of: clusters[0]))
        let before = AdvisoryTable.defects(of: EtcdVersion(3, 4, 23), in: use)
        #expect(old.defects.map(\.id) == before.map(\.advisory.id))
        #expect(old.defects.map(\.clusters) == before.map { $0.isCertain ? 20 : 0 })
        #expect(old.isUnsupported && overview.best == "3.4.23")

        let upgrade = try #require(old.upgrade)
        let after = AdvisoryTable.defects(of: EtcdVersion(3, 5, 37), in: use).map(\.advisory.id)
        #expect(upgrade.to == "3.5.37" && !upgrade.isAvailable && upgrade.remaining == after.count)
        #expect(upgrade.ends > 0 && upgrade.ends == before.count { !after.contains($0.advisory.id) })
        #expect(upgrade.commands.first?.contains("etcd-v3.5.37-linux-arm64.tar.gz --sums ") == true)
        #expect(upgrade.commands.last == "lodestone upgrade c0 --to 3.5.37 --dry-run -n shop")

        let imported = VersionSurvey().overview(of: [Self.cluster("k8s", "3.5.1", isImported: true)])
        #expect(imported.releases[0].upgrade?.commands == [])
    }
}
