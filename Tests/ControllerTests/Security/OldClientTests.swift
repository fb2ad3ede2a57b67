import Model
import Observers
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Plans

/// How clients that connect in the old way are counted.
struct OldClientTests {
    @Test("The controller does not wait for a connection of its own that a former member list keeps")
    func ownConnection() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine)
            _ = await finder.members(
                of: ClusterTarget(endpoints: etcd.endpoints), named: "migration", timeout: .seconds(20))
            #expect(engine.statistics.openConnections == 1)

            let moved = MemberStatus.otherScheme(of: etcd.endpoints[0])
            #expect(await OldClientWatch.connections(to: moved, of: ClusterTarget(endpoints: [moved]), finder) == nil)
            try await eventually("the old connection is closed") { engine.statistics.openConnections == 0 }
            #expect(finder.clientCount > 0)
        }
    }

    /// The reading functions in profiles of etcd with two plain and one encrypted watch, asked for with plain HTTP.
    private static func profile(selfConnected: Bool) -> String {
        let own = """
            1 @ 0x43f076 0x437917
            #	google.golang.org/grpc/internal/transport.(*http2Client).reader+0x1

            """
        return """
            goroutine profile: total 59
            \(selfConnected ? 3 : 2) @ 0x43f076 0x437917
            #	0xd25d24	github.com/soheilhy/cmux.(*MuxConn).Read+0x24	github.com/soheilhy/cmux/cmux.go:297
            #	google.golang.org/grpc/internal/transport.(*http2Server).HandleStreams+0x1

            2 @ 0x43f076 0x437918
            #	github.com/soheilhy/cmux.(*MuxConn).Read+0x24
            #	crypto/tls.(*Conn).Read+0x16f
            #	golang.org/x/net/http2.(*serverConn).readFrames+0x90

            \(selfConnected ? own : "")
            1 @ 0x43f076 0x437919
            #	crypto/tls.(*Conn).Read+0x16f
            #	google.golang.org/grpc/internal/transport.(*http2Client).reader+0x1

            4 @ 0x43f076 0x437921
            #	go.etcd.io/etcd/client/pkg/v3/transport.timeoutConn.Read+0x1
            #	crypto/tls.(*Conn).Read+0x16f
            #	github.com/soheilhy/cmux.(*MuxConn).Read+0x24

            1 @ 0x43f076 0x437920
            #	github.com/soheilhy/cmux.(*MuxConn).Read+0x24
            #	net/http.(*connReader).backgroundRead+0x1

            """
    }

    @Test("Connections are counted by kind, without those of etcd to itself", arguments: [true, false])
    func counts(selfConnected: Bool) {
        #expect(
            ConnectionsByTLS(profile: Self.profile(selfConnected: selfConnected))
                == ConnectionsByTLS(plain: 3, encrypted: 1))
        #expect(ConnectionsByTLS(profile: "404 page not found") == ConnectionsByTLS())
    }

    @Test("Clients are gone after a minute without any, or when a person says so")
    func patience() {
        let board = OldClientBoard()
        var cluster = EtcdCluster()
        cluster.metadata.uid = "u"
        let start = Timestamp(secondsSinceEpoch: 1_000_000)
        #expect(board.verdict(on: cluster, at: start) == .quiet)
        board.put(["m-0": 2, "m-1": 0], of: cluster, at: start)
        #expect(board.verdict(on: cluster, at: start + .seconds(600)) == .connected(["m-0": 2]))
        board.put(["m-0": 0, "m-1": nil], of: cluster, at: start)
        #expect(board.verdict(on: cluster, at: start + .seconds(600)) == .unknown("m-1 did not answer"))
        board.put(["m-0": 0, "m-1": 0], of: cluster, at: start)
        board.put(["m-0": 0, "m-1": 0], of: cluster, at: start + .seconds(50))
        #expect(!board.isDue(cluster, at: start + .seconds(51)))
        #expect(board.verdict(on: cluster, at: start + .seconds(59)) == .quiet)
        #expect(board.verdict(on: cluster, at: start + .seconds(60)) == .gone)
        board.put(["m-0": 1], of: cluster, at: start + .seconds(61))
        #expect(board.verdict(on: cluster, at: start + .seconds(62)) == .connected(["m-0": 1]))
        // Nothing is known about clients that came while no count was made.
        board.put(["m-0": 0], of: cluster, at: start + .seconds(70))
        #expect(board.verdict(on: cluster, at: start + .seconds(7000)) == .quiet)
        board.put(["m-0": 0], of: cluster, at: start + .seconds(7000))
        #expect(board.verdict(on: cluster, at: start + .seconds(7001)) == .quiet)
        cluster.metadata.annotations[EtcdCluster.dropOldClients] = "true"
        #expect(board.verdict(on: cluster, at: start) == .gone)
    }
}
