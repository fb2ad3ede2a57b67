import Model
import Testing

@testable import Admission

/// What admission says about the values that an autopilot has set.
struct AutopilotRulesTests {
    @Test("The autopilot cannot be removed while the database needs the quota that it has raised")
    func removal() {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.spec.version = "3.5.30"
        cluster.spec.autopilot = ClusterAutopilot()
        var state = ClusterAutopilotStatus()
        state.declared = AutopilotSettings(of: cluster.spec)
        state.settings.quota = .mebibytes(3584)
        cluster.status.autopilot = state
        var member = MemberStatus()
        member.dbSize = .mebibytes(3300)
        member.dbSizeInUse = .mebibytes(3300)
        cluster.status.members = [member]

        var without = cluster
        without.spec.autopilot = nil
        let problems = RecordRules.problems(ofCluster: without, replacing: cluster).map(\.description)
        #expect(problems.count == 1)
        #expect(problems.first?.contains("the autopilot has raised it to 3584Mi") == true)
        #expect(RecordRules.warnings(of: without).contains { $0.contains(#"lose its values {"quota":"3584Mi"}"#) })
    }
}
