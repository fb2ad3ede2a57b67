import Etcd
import Model
import Synchronization
import TestSupport
import Testing

@testable import EtcdStore

@Suite(.timeLimit(.minutes(3)))
struct ControllerRosterTests {
    @Test("A controller that may not lead waits; one that stops is missing until it is removed")
    func life() async throws {
        try await EtcdCase.withLog { log, _ in
            let election = LeaderElection(log, name: "a")
            let roster = ControllerRoster(election)
            let mayLead = Mutex(false)
            let task = Task {
                try await election.run(
                    mayLead: { mayLead.withLock(\.self) }, lead: { _ in try await Task.sleep(for: .seconds(3600)) },
                    lose: {}, warn: { _ in })
            }
            defer { task.cancel() }
            try await eventually { election.isRegistered }
            var state = try #require(try await roster.all().first)
            state.obstacle = .diskFull
            try await roster.store(state)
            #expect(try await roster.all().map(\.obstacle) == [.diskFull])
            #expect(try await roster.all().map(\.role) == [.follower])
            #expect(try await !roster.remove("a"))
            mayLead.withLock { $0 = true }
            try await eventually { try await roster.all().map(\.role) == [.leader] }

            task.cancel()
            _ = await task.result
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
