import Model
import Testing

@testable import Client

/// The files for a client of a gateway with TLS, in front of a cluster with users but without TLS.
struct ClientFilesTests {
    private static func source(serving name: String = "a") -> ClientFiles {
        var (cluster, member, gateway) = (EtcdCluster(), MemberStatus(), EtcdGateway())
        (cluster.metadata.name, member.endpoint) = ("a", "http://127.0.0.1:1")
        (cluster.status.members, cluster.status.tls) = ([member], ClusterTLSStatus())
        cluster.status.tls?.clientSecret = "a-client"
        (gateway.metadata.name, gateway.spec.clusterRef.name) = ("door", name)
        gateway.status.endpoints = ["https://127.0.0.1:2"]
        return ClientFiles(cluster: cluster, gateway: gateway)
    }

    private static func secret(_ keys: String...) -> Secret {
        var secret = Secret()
        for key in keys { secret.data[key] = Base64.encode(Array("-----BEGIN \(key)".utf8)) }
        return secret
    }

    @Test("They come from the gateway, without its own key and that of its authority")
    func kept() throws {
        let kept = Self.secret("authority.crt", "authority.key", "tls.crt", "tls.key", "client.crt", "client.key")
        let files = try Self.source().files(from: nil, kept: kept).map { "\($0.name) \($0.text.dropFirst(11))" }
        #expect(files == ["ca.crt authority.crt", "tls.crt client.crt", "tls.key client.key"])
    }

    @Test(
        "If the gateway has none, the error says where they are",
        arguments: [("a", "get them from the authority"), ("b", "run the command for b")])
    func missing(served: String, advice: String) {
        let failure = #expect(throws: CommandFailure.self) {
            try Self.source(serving: served).files(from: nil, kept: Self.secret("tls.crt", "tls.key"))
        }
        #expect(failure.map { "\($0)".contains(advice) } == true)
    }

    @Test("A Secret without certificates is an error")
    func empty() {
        #expect(throws: CommandFailure.self) { try Self.source().files(from: Self.secret("password"), kept: nil) }
    }
}
