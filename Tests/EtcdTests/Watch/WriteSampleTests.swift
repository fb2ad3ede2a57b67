import TestSupport
import Testing

@testable import Etcd

/// Counting the writes of real members for a short time.
@Suite(.timeLimit(.minutes(5)))
struct WriteSampleTests {
    private static func limit(_ duration: Duration, writes: Int = 20_000) -> WriteSample.Limit {
        var limit = WriteSample.Limit()
        (limit.duration, limit.writes) = (duration, writes)
        return limit
    }

    /// Takes a sample while a client repeats the same writes: three of a lease, then one and a deletion of a pod.
    private static func sample(of client: EtcdClient, writes: Int) async throws -> WriteSample {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                while !Task.isCancelled {
                    for _ in 0..<3 { try await client.put("/registry/leases/kube-system/leader", "12345") }
                    try await client.put("/registry/pods/default/a", "1")
                    try await client.delete(.key("/registry/pods/default/a"))
                }
            }
            let sample = try await client.sampleWrites(by: .kubernetes, limit: limit(.seconds(60), writes: writes))
            group.cancelAll()
            while let result = await group.nextResult() { _ = result }
            return sample
        }
    }

    @Test(
        "Writes and deletions are counted by prefix until there are enough; earlier ones are not",
        arguments: RealEtcd.availableReleases)
    func counts(_ version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let client = try etcd.client()
            for number in 0..<10 { try await client.put("/old/things/\(number)", "x") }
            let seen = try await Self.sample(of: client, writes: 200)
            #expect((200..<1000).contains(seen.total.writes))
            let names = seen.prefixes.map { String(decoding: $0.name, as: UTF8.self) }
            #expect(names == ["/registry/leases/", "/registry/pods/"])
            // The sample may begin and end anywhere in the five writes.
            let (leases, pods) = (seen.prefixes[0], seen.prefixes[1])
            #expect(leases.writes + pods.writes == seen.total.writes)
            #expect(abs(leases.writes * 5 - seen.total.writes * 3) <= 15)
            #expect(abs(pods.deletions * 5 - seen.total.writes) <= 10 && leases.deletions == 0)
            #expect(leases.bytes == leases.writes * ("/registry/leases/kube-system/leader".utf8.count + 5))
        }
    }

    @Test("A sample without writes has none")
    func quiet() async throws {
        try await withRealEtcd { etcd in
            let seen = try await etcd.client().sampleWrites(by: .kubernetes, limit: Self.limit(.seconds(5)))
            #expect(seen.total.writes == 0 && seen.prefixes.isEmpty && seen.duration >= .seconds(5))
        }
    }

    @Test("Without the right to read all keys, a sample fails instead of showing no writes")
    func refused() async throws {
        try await withRealEtcd { etcd in
            let client = try etcd.client()
            for user in ["root", "guest"] { try await client.userAdd(user, password: "secret") }
            try await client.userGrantRole("root", role: "root")
            try await client.authEnable()
            let guest = try etcd.client(0, EtcdCredentials(user: "guest", password: "secret"))
            let error = await #expect(throws: EtcdError.self) {
                _ = try await guest.sampleWrites(by: .kubernetes, limit: Self.limit(.seconds(60)))
            }
            #expect(error?.code == .permissionDenied)
        }
    }
}
