import Crypto
import TestSupport
import Testing
import Transport

/// Tests TLS with certificates on both sides, and the error messages for wrong certificates.
@Suite(.timeLimit(.minutes(5)))
struct TLSTests {
    @Test("Calls and streams work with certificates on both sides")
    func mutual() async throws {
        let fixture = try TLSFixture()
        try await withRealEtcd(tls: fixture.server) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let endpoint = try Endpoint(url: etcd.endpoints[0], tls: fixture.client)
            let channel = GRPCChannel(engine: engine, endpoint: endpoint)
            for index in UInt8(0)..<20 {
                _ = try await channel.call(EtcdWire.put, EtcdWire.putRequest("k", [index]))
            }
            let answer = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"))
            #expect(EtcdWire.keyValues(answer).first?.version == 20)
            #expect(engine.statistics.connectionsOpened == 1)
            let run = try await Snapshot.read(channel)
            #expect(run.byteCount == run.announced)
            let http = HTTPClient(engine: engine, endpoint: endpoint)
            var request = HTTPClientRequest(path: "/version")
            request.readsCertificates = true
            let first = try await http.send(request)
            #expect(first.text.contains("etcdserver"))
            #expect(first.certificates == [fixture.http.certificatePEM])
            #expect(
                try await http.send(request).certificates.isEmpty, "An open connection shows no present certificate.")
        }
    }

    @Test(
        "Pages share the connection of the probes, unless they ask for the present certificate",
        arguments: RealEtcd.availableReleases)
    func sharedPages(release: RealEtcd.Version) async throws {
        let fixture = try TLSFixture()
        try await withRealEtcd(version: release, tls: fixture.server) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let endpoint = try Endpoint(url: etcd.endpoints[0], tls: fixture.client)
            let channel = GRPCChannel(engine: engine, endpoint: endpoint)
            let http = HTTPClient(engine: engine, endpoint: endpoint, sharesConnection: true)
            _ = try await channel.unary(
                EtcdWire.range, EtcdWire.rangeRequest("k"),
                options: CallOptions(timeout: .seconds(30), isIdempotent: true, lane: .shared))
            var request = HTTPClientRequest(path: "/metrics", timeout: .seconds(30))
            request.endsConnection = true
            #expect(try await http.send(request).text.contains("etcd_server_id"))
            #expect(try await http.send(HTTPClientRequest(path: "/nothing")).status == 404)
            #expect(engine.statistics.connectionsOpened == 1)
            request.readsCertificates = true
            #expect(try await http.send(request).certificates == [fixture.http.certificatePEM])
            #expect(engine.statistics.connectionsOpened == 2 && engine.statistics.openConnections == 1)
            #expect(channel.lostConnections == 0)
        }
    }

    @Test("A server without HTTP/2 gives its pages to a client that would share a connection")
    func pagesWithoutHTTP2() async throws {
        let fixture = try TLSFixture()
        try await withEchoServer(tls: fixture) { server, engine in
            let endpoint = try Endpoint(url: "https://127.0.0.1:\(server.port)", tls: fixture.client)
            let http = HTTPClient(engine: engine, endpoint: endpoint, sharesConnection: true)
            #expect(try await http.send(HTTPClientRequest(path: "/")).status == 200)
        }
    }

    @Test("A client key with a passphrase is an error, not a crash")
    func encryptedKey() async throws {
        let fixture = try TLSFixture()
        try await withEchoServer(tls: fixture) { server, engine in
            var options = fixture.client
            options.clientKey = EncryptedKey.pem
            let endpoint = try Endpoint(url: "https://127.0.0.1:\(server.port)", tls: options)
            let error = await #expect(throws: HTTPClientError.self) {
                try await HTTPClient(engine: engine, endpoint: endpoint).send(HTTPClientRequest(path: "/"))
            }
            #expect("\(String(describing: error))".contains("the client certificate or its key cannot be used"))
        }
    }

    @Test("A certificate for another host is accepted with its name and refused without it")
    func serverName() async throws {
        let fixture = try TLSFixture()
        try await withRealEtcd(tls: fixture.server) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let url = "https://localhost:\(etcd.members[0].clientPort)"
            var options = fixture.client
            let wrong = GRPCChannel(engine: engine, endpoint: try Endpoint(url: url, tls: options))
            let refused = await wrong.attempt(EtcdWire.range, EtcdWire.rangeRequest("k")).failure
            #expect(refused?.message.contains("check the certificate authority and the server name") == true)
            #expect(refused?.wasSent == .no)
            options.serverName = TLSFixture.serverName
            let right = GRPCChannel(engine: engine, endpoint: try Endpoint(url: url, tls: options))
            _ = try await right.call(EtcdWire.range, EtcdWire.rangeRequest("k"))
            options.serverName = nil
            options.skipsVerification = true
            let careless = GRPCChannel(engine: engine, endpoint: try Endpoint(url: url, tls: options))
            _ = try await careless.call(EtcdWire.range, EtcdWire.rangeRequest("k"))
        }
    }

    @Test("Each mistake with authorities, certificates, keys and plain HTTP has its own sentence")
    func mistakes() async throws {
        let fixture = try TLSFixture()
        let foreign = try TLSFixture()
        try await withRealEtcd(tls: fixture.server) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            var wrongAuthority = fixture.client
            wrongAuthority.certificateAuthority = foreign.client.certificateAuthority
            var noCertificate = fixture.client
            noCertificate.clientCertificate = nil
            noCertificate.clientKey = nil
            var foreignCertificate = foreign.client
            foreignCertificate.certificateAuthority = fixture.client.certificateAuthority
            var wrongKey = fixture.client
            wrongKey.clientKey = foreign.client.clientKey
            var noAuthority = fixture.client
            noAuthority.certificateAuthority = "not a certificate"
            let cases: [(TLSOptions, String)] = [
                (wrongAuthority, "is not trusted: check the certificate authority"),
                (TLSOptions(), "is not trusted: check the certificate authority"),
                (noCertificate, "it may require a client certificate"),
                (foreignCertificate, "or reject the one it received"),
                (wrongKey, "belong together"),
                (noAuthority, "certificate authority"),
            ]
            for (options, sentence) in cases {
                let endpoint = try Endpoint(url: etcd.endpoints[0], tls: options)
                let channel = GRPCChannel(engine: engine, endpoint: endpoint)
                let error = await channel.attempt(EtcdWire.put, EtcdWire.putRequest("k", [1])).failure
                #expect(error?.code == .unavailable)
                #expect(error?.message.contains(sentence) == true, "\(error?.description ?? "it worked")")
            }
            let plain = try Endpoint(url: "http://127.0.0.1:\(etcd.members[0].clientPort)")
            let channel = GRPCChannel(engine: engine, endpoint: plain)
            let error = await channel.attempt(EtcdWire.put, EtcdWire.putRequest("k", [1])).failure
            #expect(error?.message.contains("it may expect TLS") == true, "\(error?.description ?? "it worked")")
            let good = GRPCChannel(
                engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0], tls: fixture.client))
            let answer = try await good.call(EtcdWire.range, EtcdWire.rangeRequest("k"))
            #expect(EtcdWire.keyValues(answer).isEmpty, "No wrong client may have written.")
        }
    }
}
