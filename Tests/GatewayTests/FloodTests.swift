import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

/// Traps 1 to 4 at a real etcd.
@Suite struct FloodTests {
    /// A request with a limit of 1, which scans its whole range all the same.
    private static func list(_ channel: GRPCChannel, _ prefix: String) async throws -> GRPCError? {
        try await failure {
            try await channel.once("/etcdserverpb.KV/Range") {
                $0.string(1, prefix + "/")
                $0.string(2, prefix + "0")
                $0.int64(3, 1)
            }
        }
    }

    @Test func listsWaitAndAreRejectedWhileOtherRequestsPass() async throws {
        var rule = GatewayRule()
        (rule.mode, rule.exempt, rule.rule.when.scannedKeys) = (.enforce, [.kubernetes], 100)
        (rule.limits.rate, rule.limits.maxWait) = (0.001, .seconds(60))
        try await withRealEtcd { etcd in
            _ = try await EtcdEndpoints(try etcd.direct()).bulkWrite { writer in
                for number in 0..<200 {
                    for prefix in ["events", "leases"] {
                        try await writer.put(Array("/registry/\(prefix)/\(number)".utf8), [1])
                    }
                }
            }
            try await TestGateway.with(etcd) { configuration in
                configuration.limits.rules = [rule]
            } _: { gateway in
                let (channel, client) = (try gateway.channel(), try gateway.client())
                #expect(try await Self.list(channel, "/registry/events") == nil)
                let errors = try await withThrowingTaskGroup(of: GRPCError?.self) { group in
                    // The channel has at most 8 calls under way, and the other requests need one.
                    for _ in 0..<5 { group.addTask { try await Self.list(channel, "/registry/events") } }
                    try await gateway.wait("the lists wait") { $0.limits.first?.waiting == 5 }
                    try await channel.put("/registry/events/new", "1")
                    #expect(try await channel.get("/registry/health") == nil)
                    for _ in 0..<2 { #expect(try await Self.list(channel, "/registry/leases") == nil) }
                    _ = try await client.leaseGrant(timeToLive: .seconds(600))
                    // The new rule has a full bucket and no queue.
                    await gateway.configure {
                        ($0.limits.rules[0].limits.burst, $0.limits.rules[0].limits.maxWait) = (2, .zero)
                    }
                    return try await group.reduce(into: []) { $0.append($1) }.compactMap { $0 }
                }
                #expect(errors.count == 3)
                #expect(
                    errors.allSatisfy { $0.code == .resourceExhausted && $0.message == "etcdserver: too many requests" }
                )
                let counts = await gateway.obey(.report).limits.map {
                    [$0.matched, $0.delayed, $0.rejected, $0.waiting]
                }
                #expect(counts == [[5, 2, 3, 0]])

                await gateway.configure { $0.limits.rules[0].mode = .observe }
                for _ in 0..<4 { #expect(try await Self.list(channel, "/registry/events") == nil) }
                #expect(await gateway.obey(.report).limits.map(\.rejected) == [2])

                // An instance that ends lets the client send a waiting request again.
                rule.rule.when = TrafficConditions()
                await gateway.configure { $0.limits.rules = [rule] }
                try await channel.put("a", "1")
                async let waiting = failure { try await channel.put("a", "2") }
                try await gateway.wait("the write waits") { $0.limits.first?.waiting == 1 }
                await gateway.server.retire()
                #expect(try await waiting?.message == "there is no connection available")
            }
        }
    }
}
