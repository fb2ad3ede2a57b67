import Model
import Testing

@testable import Plans

struct PoolStageTests {
    @Test("A pool connects, writes, and then shows the refusals")
    func order() {
        let pass = TimedPass<PoolStage>(EtcdHostPool(), .unconnected) { effect, facts in
            if case .connect = effect { facts = .known(PoolFacts()) }
            if case .write(let step) = effect { facts = .written(step, refusals: ["no room"]) }
        }
        #expect(pass.effects == ["connect", "write", "publish"])
        #expect(pass.record.status.conditions[.ready]?.message == "no room")
    }

    @Test("A pool loses its connection with its credentials, but not when Kubernetes is silent")
    func problems() {
        let problem = AccessProblem(reason: "NoAnswer", description: "")
        #expect(TimedPass<PoolStage>(EtcdHostPool(), .inaccessible(problem)).effects == ["disconnect", "publish"])
        #expect(TimedPass<PoolStage>(EtcdHostPool(), .unknown(problem)).effects == ["publish"])
    }
}
