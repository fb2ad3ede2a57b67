import Model
import Testing

/// A copy inherits only settings with which its source has served.
struct ProvenSettingsTests {
    private func inherited(_ args: [String: String], members: [[String: String]], isStopped: Bool = false)
        -> EtcdClusterSpec
    {
        var cluster = EtcdCluster()
        (cluster.spec.args, cluster.spec.storage.quota) = (args, .gibibytes(8))
        cluster.spec.resources = ClusterResources(cpu: nil, memory: .mebibytes(16))
        cluster.status.members = members.map { flags in
            var (member, settings) = (MemberStatus(), MemberSettings())
            settings.args = flags
            member.settings = settings
            return member
        }
        cluster.status.rollout = ClusterRolloutStatus()
        cluster.status.rollout?.stopReason = isStopped ? "SettingsRefused" : ""
        return SourceSettings(of: cluster).spec
    }

    @Test("Flags that have failed or were never tried stay behind")
    func flags() {
        #expect(inherited(["a": "1"], members: []).args == ["a": "1"])
        #expect(inherited(["a": "1", "bad": "x"], members: [["a": "1"]], isStopped: true).args == ["a": "1"])
        #expect(inherited(["a": "2"], members: [["a": "1"]]).args == ["a": "1"])
        #expect(inherited(["a": "2"], members: [["a": "2"], ["a": "1"]]).args == ["a": "2"])
        #expect(inherited(["a": "2"], members: [["a": "2"], ["a": "1"]], isStopped: true).args == ["a": "1"])
        #expect(inherited([:], members: [["a": "1"]]).args == [:])
    }

    @Test("A limit stays behind only if its change was stopped, and the quota never does")
    func limits() {
        #expect(inherited([:], members: [[:]]).resources?.memory == .mebibytes(16))
        let stopped = inherited([:], members: [[:]], isStopped: true)
        #expect(stopped.resources == nil && stopped.storage.quota == .gibibytes(8))
    }
}
