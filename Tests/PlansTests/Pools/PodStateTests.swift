import Model
import Testing

@testable import Plans

/// What the status of a Pod says, and what its host makes of that.
struct PodStateTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private static let running = #"{"podIP":"10.1.0.7","containerStatuses":[{"name":"host","state":{"running":{}}}]}"#

    private static func state(_ status: String, node: String = "a", patch: Value = [:]) throws -> PodState {
        let document: Value = ["spec": ["nodeName": .string(node)], "status": try Value(json: status)]
        return PodState(document.merging(patch: patch))
    }

    @Test(
        "A Pod that does not run has the reason of Kubernetes",
        arguments: [
            (running, ""),
            ("{}", "its Pod starts on node a"),
            (
                #"{"conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"0/3 nodes."}]}"#,
                "its Pod is not scheduled: Unschedulable: 0/3 nodes"
            ),
            (
                #"{"phase":"Failed","reason":"Evicted","message":"low on memory"}"#,
                "its Pod has ended: Evicted: low on memory"
            ),
            (
                #"{"initContainerStatuses":[{"name":"tools","state":{"waiting":{"reason":"ErrImagePull"}}}]}"#,
                "its Pod does not start: container tools: ErrImagePull"
            ),
            (
                #"{"initContainerStatuses":[{"name":"tools","state":{"terminated":{"exitCode":0}}}],"#
                    + #""containerStatuses":[{"name":"host","state":{"waiting":{"reason":"PodInitializing"}}}]}"#,
                "its Pod starts on node a"
            ),
            (
                #"{"containerStatuses":[{"name":"host","state":{"waiting":{"reason":"CrashLoopBackOff"}},"#
                    + #""lastState":{"terminated":{"exitCode":1,"reason":"Error","message":"first\nlast\n"}}}]}"#,
                "its Pod does not start: container host: Error: last"
            ),
        ] as [(String, String)])
    func problems(status: String, problem: String) throws {
        let state = try Self.state(status)
        #expect(state.problem == problem)
        #expect(state.isRunning == problem.isEmpty)
    }

    @Test("A Pod without a node, and one that is deleted, say so")
    func places() throws {
        #expect(try Self.state("{}", node: "").problem == "its Pod waits for a node")
        let deleted = try Self.state(Self.running, patch: ["metadata": ["deletionTimestamp": "2027-01-01T00:00:00Z"]])
        #expect(deleted.problem == "its Pod is being deleted on node a" && deleted.isRunning)
    }

    @Test("A new host is silent without an event, and is asked each second while its Pod starts or ends")
    func heartbeats() throws {
        var record = EtcdHost()
        record.spec.pod = HostPod()
        func take(_ pod: PodSighting, isEnding: Bool? = nil) -> [String] {
            var status = EtcdHostStatus()
            status.pod = HostPodStatus()
            status.pod?.ending = isEnding ?? false
            var facts = HostFacts(answer: isEnding == nil ? .silence("no route") : .status(status, clockOffset: 0))
            facts.pod = pod
            let step = HostStep.step(record, facts, now: Self.now)
            record = step.record
            guard case .again(let pause, _) = step.next else { return [] }
            return step.events.map(\.reason) + (step.effects.contains(.wakeClusters) ? ["wake"] : []) + [pause.goText]
        }
        let (refused, running) = (
            PodSighting.missing(refusal: "no quota"), PodSighting.found(try Self.state(Self.running))
        )
        #expect(!refused.mayAnswer(record) && running.mayAnswer(record) && PodSighting.unknown.mayAnswer(record))
        #expect(take(refused) == ["wake", "1s"])
        #expect(record.status.conditions[.ready]?.message == "its Pod cannot be created: no quota")
        #expect(take(running, isEnding: false) == ["wake", "10s"])
        #expect(refused.mayAnswer(record), "the list may be wrong")
        #expect(take(.unknown, isEnding: false) == ["10s"])
        #expect(record.status.pod?.node == "a" && record.status.pod?.ip == "10.1.0.7")
        #expect(take(running, isEnding: true) == ["wake", "1s"])
        #expect(HostView(record, isOwn: false, isSilent: false, at: Self.now).isEnding)
        #expect(take(.missing(refusal: "")) == ["HostSilent", "wake", "1s"])
        #expect(record.status.pod?.ending == false && record.status.pod?.ip == "")
    }

    @Test("Each kill for memory counts once, with its limit")
    func memoryKills() throws {
        var status: HostPodStatus?
        for (second, count) in [(1, Int64(1)), (1, 1), (2, 2)] {
            let end = #"{"terminated":{"reason":"OOMKilled","finishedAt":"2027-01-01T00:00:0\#(second)Z"}}"#
            let container: Value = ["name": "host", "resources": ["limits": ["memory": "1Gi", "cpu": "500m"]]]
            let state = try Self.state(
                #"{"containerStatuses":[{"name":"host","lastState":\#(end)}]}"#,
                patch: ["spec": ["containers": [container]]])
            status = PodSighting.found(state).status(after: status, isEnding: false)
            #expect(status?.memoryKills?.count == count && status?.memoryKills?.limit == .gibibytes(1))
            #expect(status?.limits?.cpu == CPUCount(millicores: 500))
        }
    }
}
