import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

@Suite struct StoppingTests {
    private static let keepAlive = "/etcdserverpb.Lease/LeaseKeepAlive"
    /// The request for the lease 7.
    private static let renewal: [UInt8] = [0x08, 7]
    /// The end of its answer: the lease, and its 100 seconds.
    private static let renewed: [UInt8] = [0x10, 7, 0x18, 100]

    @Test("An instance that stops answers a single renewal of a lease, and ends the streams that stay open")
    func renewals() async throws {
        try await withRealEtcd { etcd in
            try await TestGateway.with(etcd) { gateway in
                _ = try await gateway.client().leaseGrant(timeToLive: .seconds(100), id: 7)
                let connection = try RawConnection(port: gateway.port)
                try await connection.send(RawConnection.preface)
                try await connection.send([.headers(1, Self.keepAlive), .message(1, Self.renewal, ends: false)])
                try await connection.read(until: "the lasting stream is answered") { !$0.data(1).isEmpty }

                etcd.pause(0)
                try await connection.send([.headers(3, Self.keepAlive), .message(3, Self.renewal)])
                try await gateway.wait("the instance has both calls") { $0.calls == 2 }

                async let stopped: Void = gateway.server.retire()
                try await connection.read(until: "the end is announced") { $0.frames.contains { $0.type == 7 } }
                // This renewal crosses the announcement.
                try await connection.send([.headers(5, Self.keepAlive), .message(5, Self.renewal)])
                try await connection.read(until: "the lasting stream has ended") { $0.hasEnded(1) }
                etcd.resume(0)
                try await connection.read(until: "the instance closes the connection") { $0.isClosed }
                await stopped

                #expect(connection.data(3).suffix(4) == Self.renewed)
                #expect(connection.data(5).suffix(4) == Self.renewed || connection.refuses(5))
            }
        }
    }

    @Test("An instance that stops gives its held writes back unsent", arguments: [GatewayOrder.Action.drain, .hold])
    func heldWrites(_ action: GatewayOrder.Action) async throws {
        try await withRealEtcd { etcd in
            try await TestGateway.with(etcd) { gateway in
                let channel = try gateway.channel()
                await gateway.obey(action, "a") { $0.holdsWrites = true }
                async let held = failure { try await channel.put("held", "1") }
                try await gateway.wait("the write waits") { $0.waiting == 1 }
                await gateway.server.retire()
                let error = try await held
                #expect(error?.code == .unavailable && error?.message == "there is no connection available")
                #expect(try await etcd.direct().get("held") == nil)
            }
        }
    }
}

extension RawConnection {
    /// Whether the last GOAWAY excludes a stream, so that every client sends it again.
    fileprivate func refuses(_ stream: Int) -> Bool {
        guard let last = frames.last(where: { $0.type == 7 }), !hasEnded(stream) else { return false }
        return last.payload.prefix(4).reduce(0) { $0 << 8 | Int($1) } < stream
    }
}
