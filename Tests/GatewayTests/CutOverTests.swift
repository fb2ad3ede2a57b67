import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

@Suite struct CutOverTests {
    @Test func aHoldIsSealedAndSwitched() async throws {
        try await withRealEtcd { first in
            try await withRealEtcd { second in
                try await eventually("both have their names") {
                    _ = try await (first.direct().put("name", "first"), second.direct().put("name", "second"))
                    return true
                }
                try await TestGateway.with(first) { gateway in
                    try await abandonedHolds(gateway, first)
                    try await cutOver(gateway, first, second)
                }
            }
        }
    }

    private func abandonedHolds(_ gateway: TestGateway, _ etcd: RealEtcd) async throws {
        let channel = try gateway.channel()
        // A write counts until the member answers, even after its client has left.
        let (raw, put) = (try RawConnection(port: gateway.port), "/etcdserverpb.KV/Put")
        try await channel.put("warm", "1")
        etcd.pause(0)
        try await raw.send(RawConnection.preface)
        try await raw.send([.headers(1, put), .message(1, [0x0a, 1, 0x6f])])
        try await gateway.wait("the write is sent") { $0.calls == 1 && $0.waiting == 0 }
        try await raw.send([.reset(1), .init(type: 6, payload: Array(repeating: 0, count: 8))])
        try await raw.read(until: "the ping is answered") { $0.frames.contains { $0.type == 6 } }
        #expect(await gateway.obey(.hold, "a") { $0.patience = .zero }.hold?.phase == .beginning)
        etcd.resume(0)
        #expect(await gateway.obey(.hold, "a").hold?.phase == .complete)

        // Writes wait, and reads pass. A write whose deadline passes is never sent.
        async let held: Void = channel.put("held", "1")
        try await gateway.wait("the write waits") { $0.hold?.waiting == 1 }
        #expect(try await channel.get("held") == nil)
        #expect(try await failure { try await channel.put("late", "1", timeout: .milliseconds(50)) } != nil)
        try await gateway.wait("the late write has gone") { $0.waiting == 1 }
        #expect(await gateway.obey(.release, "a").hold?.phase == .released)
        try await held
        #expect(try await channel.get("late") == nil)

        // Beyond its limits, a hold answers with the text that lets clientv3 repeat a write.
        await gateway.obey(.hold, "b")
        let limits = gateway.stored.hold
        for (wait, bytes) in [(Duration.milliseconds(100), limits.maxBytes), (limits.maxWait, ByteCount(100))] {
            await gateway.configure { ($0.hold.maxWait, $0.hold.maxBytes) = (wait, bytes) }
            let error = try await failure { try await channel.put("refused", "1") }
            #expect(error?.code == .unavailable && error?.message == "there is no connection available")
        }
        await gateway.configure { $0.hold = limits }

        // A seal that cannot be stored is not confirmed, and a hold without a seal ends by itself or with the process.
        gateway.setDiskFull(true)
        #expect(await gateway.obey(.seal, "b").refusal.contains("no space left"))
        gateway.setDiskFull(false)
        await gateway.obey(.hold, "c") { $0.duration = .milliseconds(100) }
        try await channel.put("expired", "1")
        #expect(await gateway.obey(.seal, "c").refusal == #"the hold "c" has ended"#)
        await gateway.obey(.hold, "d")
        try await gateway.restart()
        #expect(await gateway.obey(.seal, "d").refusal.contains("may have restarted"))
        #expect(try await etcd.direct().get("refused") == nil)
    }

    private func cutOver(_ gateway: TestGateway, _ first: RealEtcd, _ second: RealEtcd) async throws {
        var next = GatewayCluster(second, name: "second", epoch: 2, continuesHistory: true)
        next.clusterID = "1234"
        try await eventually("another cluster at the address is refused") {
            let report = await gateway.obey(.prepare) { ($0.cluster, $0.patience) = (next, .milliseconds(100)) }
            return report.refusal.contains("not to 1234")
        }
        next.clusterID = try await second.direct().status().header.clusterID.text
        #expect(await gateway.obey(.prepare) { $0.cluster = next }.refusal == "")
        #expect(await gateway.obey(.hold, "e").hold?.phase == .complete)
        #expect(await gateway.obey(.seal, "e").hold?.phase == .sealed)
        let health = try await ChildProcess.run("/usr/bin/curl", ["-s", "--noproxy", "*", gateway.url + "/health"])
        #expect(health.output.contains(#""health":"false""#) && health.output.contains("cut-over"))

        // The seal outlasts the process, and configurations of the old cluster.
        try await gateway.restart()
        #expect(await gateway.configure { $0.routing = .balanced }.hold?.phase == .sealed)
        #expect(await gateway.obey(.hold, "f").refusal.contains("is sealed"))
        let channel = try gateway.channel()
        channel.close()
        async let name = channel.get("name")
        async let written: Void = channel.put("after", "1")
        try await gateway.wait("the read and the write wait") { $0.waiting == 2 }

        let report = await gateway.configure { $0.cluster = next }
        #expect(report.cluster == "second" && report.hold?.phase == .released && gateway.stored.seal == nil)
        #expect(try await name == "second")
        try await written
        #expect(try await first.direct().get("after") == nil)
        #expect(try await second.direct().get("after") != nil)
        #expect(await gateway.configure { $0.cluster = GatewayCluster(first) }.epoch == 2)
        #expect(try await channel.get("name") == "second")
    }

    @Test func aSuccessorTakesOverThePort() async throws {
        try await withRealEtcd { etcd in
            try await TestGateway.with(etcd) { gateway in
                let channel = try gateway.channel()
                let watch = channel.open(
                    "/etcdserverpb.Watch/Watch",
                    options: CallOptions(timeout: .seconds(180), idleTimeout: .seconds(180)))
                watch.send([0x0a, 3, 0x0a, 1, 0x77])
                _ = try await watch.next()
                let load = Load(channel, writers: 2)
                try await load.run {
                    try await load.advance()
                    let successor = try GatewayServer(
                        gateway.stored, listener: dup(gateway.server.listener), logger: TestGateway.logger
                    ) { _ in }
                    await gateway.server.retire()
                    try await load.advance()
                    load.stop()
                    try await eventually("the load has ended") { load.isIdle }
                    await successor.halt()
                }
                #expect(load.problems == [])
                let end = try await failure { while try await watch.next() != nil {} }
                #expect(end?.code == .unavailable)
                #expect(await gateway.obey(.report).refusal == "the instance has stopped")
            }
        }
    }
}
