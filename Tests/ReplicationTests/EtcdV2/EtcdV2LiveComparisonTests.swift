import Etcd
import TestSupport
import Testing

@testable import Replication

/// Comparisons while clients write to the v2 store.
@Suite(.enabled(if: RealEtcd.isAvailable(.v3_4), "an etcd is missing"), .timeLimit(.minutes(5)))
struct EtcdV2LiveComparisonTests {
    private func comparison(_ keys: [String], unlisted: Int = 0) -> EtcdV2Comparison {
        var result = EtcdV2Comparison()
        result.sourceMoved = true
        for key in keys { result.add(.value, text(key), nil) }
        result.differenceCount += unlisted
        return result
    }

    @Test(
        "A key differs only if it differs in every comparison",
        arguments: [
            (["a", "b"], ["b", "c"], 0, ["b"], 1), (["a"], ["b"], 0, [], 0), (["a", "b"], [], 0, [], 0),
            // Differences that are not listed may be the earlier ones.
            (["a", "b"], ["c"], 5, [], 2),
        ] as [([String], [String], Int, [String], Int)])
    func confirmed(first: [String], later: [String], unlisted: Int, expected: [String], count: Int) {
        let result = comparison(first).confirmed(by: comparison(later, unlisted: unlisted))
        #expect(result.differences.map { String(decoding: $0.key, as: UTF8.self) } == expected)
        #expect(result.differenceCount == count)
    }

    @Test("Only a change in a selected directory is reported as the last change")
    func lastChange() async throws {
        try await EtcdV2Fixture.with { fixture in
            fixture.mapping = try EtcdV2Mapping([.init(from: EtcdV2Path("/one"), to: "/one/")])
            let fixture = fixture
            try await fixture.store.put("/one/a", "x")
            try await fixture.running {
                try await fixture.caughtUp()
                let start = fixture.progress.value.lastChange
                try await fixture.store.put("/two/a", "x")
                try await fixture.caughtUp()
                #expect(start > 0 && fixture.progress.value.lastChange == start)
                try await fixture.store.put("/one/a", "y")
                try await fixture.caughtUp()
                #expect(fixture.progress.value.lastChange == start + 2)
            }
        }
    }

    @Test("A key that the destination gets late is no difference, and one that it never gets is")
    func late() async throws {
        try await EtcdV2Fixture.with { fixture in
            let replication = try fixture.replication
            try await fixture.store.put("/late", "value")
            #expect(try await replication.compareLive().differences.map(\.kind) == [.missing])
            let result = try await replication.compareLive { _ in
                try await fixture.destination.preferred.put("/late", "value")
            }
            #expect(result.isEqual)
        }
    }

    @Test("A store that clients change all the time is equal to its copy, and a missing key is still found")
    func busy() async throws {
        try await EtcdV2Fixture.with { fixture in
            let (store, destination) = (fixture.store, fixture.destination.preferred)
            for number in 0..<300 { try await store.put("/d/\(number)", "first") }
            try await store.put("/still", "first")
            let replication = try fixture.replication
            try await fixture.running {
                try await fixture.caughtUp()
                try await withThrowingTaskGroup(of: Void.self) { group in
                    defer { group.cancelAll() }
                    for writer in 0..<4 {
                        group.addTask {
                            for count in 0... {
                                guard !Task.isCancelled else { return }
                                try await store.put("/d/\((count * 4 + writer) % 300)", "\(count)")
                            }
                        }
                    }
                    #expect(try await replication.compareLive(attempts: 50).isEqual)
                    try await destination.delete(.key("/still"))
                    let different = try await replication.compareLive()
                    #expect(different.differences.contains { $0.key == text("/still") })
                }
            }
        }
    }
}
