import EtcdStore
import Model
import Testing

struct LeaderChoiceTests {
    typealias Obstacle = ControllerState.Obstacle

    private static let now = Timestamp(secondsSinceEpoch: 1_795_237_200)

    /// Controllers `c0`, `c1` and so on; the first one leads.
    private static func controllers(_ obstacles: [Obstacle?]) -> [ControllerState] {
        obstacles.enumerated().map { index, obstacle in
            var state = ControllerState()
            (state.name, state.obstacle, state.role) = ("c\(index)", obstacle, index == 0 ? .leader : .follower)
            return state
        }
    }

    @Test(
        "A controller leaves the lead to one with a milder obstacle, and only to such a one",
        arguments: [
            ([nil, nil], nil, true), ([.diskFull, nil], "c1", false), ([.recordsBehind, .diskFull, nil], "c2", false),
            ([.machinesUnreachable, nil], "c1", false), ([.machinesUnreachable, .machinesUnreachable], nil, true),
            ([.machinesUnreachable, .diskFull], nil, true), ([.diskFull], nil, true), ([.recordsBehind], nil, false),
        ] as [([Obstacle?], String?, Bool)])
    func choice(_ obstacles: [Obstacle?], _ better: String?, _ mayLead: Bool) {
        let all = Self.controllers(obstacles)
        #expect(LeaderChoice(among: all).better(than: all[0])?.name == better)
        #expect(LeaderChoice(among: all).mayLead(all[0]) == mayLead)
    }

    @Test("A controller that is too old for the records needs an upgrade", arguments: ["1.3.0", "2.0.0"])
    func outdated(version: String) {
        var all = Self.controllers([nil, .recordsBehind])
        all[1].version = version
        let findings = LeaderChoice(among: all).findings(at: Self.now)
        #expect(findings.map { $0.message.contains("upgrade it") } == [version == "1.3.0"])
    }

    @Test("Missing controllers take over nothing, and are findings after a minute")
    func missing() {
        var all = Self.controllers([.machinesUnreachable, nil, nil])
        for index in 1...2 { (all[index].role, all[index].missingSince) = (.missing, Self.now) }
        let choice = LeaderChoice(among: all)
        #expect(choice.better(than: all[0]) == nil)
        #expect(choice.findings(at: Self.now + .seconds(59)).isEmpty)
        let findings = choice.findings(at: Self.now + .seconds(60))
        #expect(findings.map(\.code) == [.controllerMissing, .controllerMissing])
        #expect(findings.allSatisfy { $0.message.hasSuffix("1 of 3 controllers can lead, so none is in reserve") })
        #expect(findings.last?.remedySteps.commands == ["lodestone controller remove c2"])
    }

    @Test(
        "An obstacle is a finding, unless it is that of machines which no controller reaches",
        arguments: [
            ([nil, .diskFull], [.warning]), ([.diskFull, nil], [.critical]), ([nil, .machinesUnreachable], [.warning]),
            ([.machinesUnreachable, .machinesUnreachable], []),
        ] as [([Obstacle?], [Severity])])
    func obstacles(_ obstacles: [Obstacle?], _ severities: [Severity]) {
        let findings = LeaderChoice(among: Self.controllers(obstacles)).findings(at: Self.now)
        #expect(findings.map(\.severity) == severities)
        #expect(findings.allSatisfy { $0.code == .controllerUnfit })
    }
}
