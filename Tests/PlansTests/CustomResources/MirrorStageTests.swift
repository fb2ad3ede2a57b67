import Model
import Testing

@testable import Plans

struct MirrorStageTests {
    private let former = Finding(.notFollowed, .warning, "of the last pass", remedy: "")

    @Test("Without a watch, a missing resource detaches nothing, and the finding stays")
    func unwatched() {
        var world = MirrorWorld.running()
        world.facts.resource = nil
        world.facts.isWatched = false
        #expect(world.pass().isEmpty)
        let step = MirrorStage.step(former, world.facts, now: MirrorWorld.now)
        #expect(step.record == former)
        #expect(step.next != nil)
        world.facts.isWatched = true
        #expect(world.pass() == [.origin])
        #expect(world.finding?.code == .detached)
    }

    @Test("A finding ends only when no write is left")
    func wholePass() {
        #expect(MirrorStage.step(former, MirrorWorld().facts, now: MirrorWorld.now).record == former)
        #expect(TimedPass<MirrorStage>(former, MirrorWorld.running().facts).record == nil)
    }

    @Test("The finding of a followed Secret stays until it is renewed or follows nothing")
    func followedSecret() {
        typealias Pass = TimedPass<FollowedSecretStage>
        #expect(Pass(former, .unconnected(interval: .seconds(30))).record == former)
        #expect(Pass(former, .unfollowed).record == nil)
        var origin = SecretOrigin()
        origin.pool = "main"
        origin.entries = ["password": "login/word"]
        let reading = FollowStep.Reading.found(["login": ["data": ["word": "bmV3"]]])
        let renewal = Pass(former, .read(Secret(), origin, ["main": reading], interval: .seconds(30)) { $0 })
        #expect(renewal.effects == ["store"])
        #expect(renewal.record == nil)
    }
}
