import Etcd
import Model
import Synchronization
import TestSupport
import Testing

@testable import EtcdStore

@Suite(.timeLimit(.minutes(3)))
struct ControllerRosterTests {
    @Test("A controller takes part in an election only when it may lead")
    func waiting() async throws {
        try await EtcdCase.withLog { log, _ in
            let election = LeaderElection(log, name: "a")
            let gate = Mutex((isOpen: false, questions: 0))
            let task = Task {
                try await election.run {
                    gate.withLock { gate in
                        gate.questions += 1
                        return gate.isOpen
                    }
                } lead: { _ in
                    while !Task.isCancelled { try? await Task.sleep(for: .seconds(3600)) }
                } lose: {
                } warn: { _ in
                }
            }
            defer { task.cancel() }
            try await eventually { gate.withLock(\.questions) > 3 }
            #expect(try await election.controllers().leader == nil)
            gate.withLock { $0.isOpen = true }
            try await eventually { try await ControllerRoster(election).all().map(\.role) == [.leader] }
            task.cancel()
            _ = await task.result
        }
    }

    @Test("A controller that stops is missing until it is removed")
    func absence() async throws {
        try await EtcdCase.withLog { log, _ in
            let roster = ControllerRoster(LeaderElection(log, name: "b"))
            let (client, key) = (log.endpoints.preferred, log.keys.controller(named: "a"))
            try await client.put(PutRequest(key, Array(#"{"name": "a"}"#.utf8)))
            var state = try #require(try await roster.all().first)
            state.obstacle = .diskFull
            try await roster.store(state)
            #expect(try await roster.all() == [state] && state.role == .follower)
            #expect(try await !roster.remove("a"))

            _ = try await client.delete(.key(key))
            #expect(try await roster.all().map(\.role) == [.missing])
            #expect(try await roster.remove("a"))
            // Another controller notes the absence too late.
            state.role = .missing
            try await roster.store(state)
            #expect(try await roster.all().isEmpty)
        }
    }

    @Test(
        "The etcd with the records is a finding from 80 % of its quota",
        arguments: [(79, false, nil), (80, false, .recordsNearlyFull), (10, true, .recordsFull)]
            as [(Int64, Bool, FindingCode?)])
    func space(_ size: Int64, _ isFull: Bool, _ code: FindingCode?) {
        var space = RecordsSpace()
        (space.size, space.quota, space.isFull) = (size << 20, 100 << 20, isFull)
        #expect(space.finding?.code == code)
    }
}
