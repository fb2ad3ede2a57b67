import Crypto
import Glibc
import Model
import Hosts
import TestSupport
import Testing
import Transport

@Suite("Another machine as a host", .timeLimit(.minutes(10)))
struct RemoteHostTests {
    private let engine = HTTPEngine(name: "remote")

    @Test("It keeps every promise of a host")
    func conformance() async throws {
        let machine = try RemoteMachine(engine)
        try await machine.serving {
            try await MemberHostConformance(try machine.connect(), engine: engine).run()
        }
    }

    @Test("It reports its facts and the expiry of its certificate, and gets a new certificate without a restart")
    func renewal() async throws {
        let machine = try RemoteMachine(engine)
        try await machine.serving {
            let host = try machine.connect()
            let facts = try await host.facts()
            #expect(facts.version == "9.9.9")
            #expect(facts.address == "127.0.0.1")
            #expect(facts.certificateExpires == machine.identity.credentials.expires)
            let former = machine.identity.credentials
            try await host.renewCertificate { request in
                let certificate = try machine.authority.issueServerCertificate(
                    for: request, commonName: "rack2", hosts: [HostCredentials.serverName(of: machine.record.metadata)],
                    lifetime: .seconds(3000))
                return (certificate, machine.authority.certificatePEM)
            }
            #expect(machine.identity.credentials.key != former.key)
            let other = try machine.connect()
            #expect(try await other.facts().certificateExpires != facts.certificateExpires)
            await #expect(throws: HostError.self, "another key's certificate") {
                try await host.renewCertificate { _ in (former.certificate, former.authority) }
            }
        }
    }

    @Test("It reports its facts to several callers at once, as after the start of a controller")
    func factsTogether() async throws {
        let machine = try RemoteMachine(engine)
        try await machine.serving {
            try await withThrowingTaskGroup { group in
                for host in try (0..<4).map({ _ in try machine.connect() }) {
                    group.addTask {
                        for _ in 0..<10 {
                            let facts = try await host.facts()
                            #expect(facts.fsyncDuration != nil)
                        }
                    }
                }
                try await group.waitForAll()
            }
        }
    }

    @Test("It takes orders only from controllers of its authority")
    func strangers() async throws {
        let machine = try RemoteMachine(engine)
        let stranger = try CertificateAuthority(commonName: "machines", lifetime: .seconds(3600))
        try await machine.serving {
            for credentials in [
                try machine.client("rack3"), try machine.client(of: stranger), machine.identity.credentials,
            ] {
                await #expect(throws: HostError.self) { try await machine.connect(as: credentials).facts() }
            }
            // Without any certificate.
            let tls = TLSOptions(
                certificateAuthority: machine.authority.certificatePEM,
                serverName: HostCredentials.serverName(of: machine.record.metadata))
            let bare = HTTPClient(engine: engine, endpoint: try Endpoint(url: machine.record.spec.url, tls: tls))
            let answer = try await bare.send(
                HTTPClientRequest(method: "POST", path: "/v1/calls/facts", body: Array("{}".utf8)))
            #expect(answer.status == 403)
            #expect(answer.text.contains("a controller must show its certificate"))
            #expect(try await machine.connect().facts().members == 0)
        }
    }

    @Test("The certificate of a removed machine is not accepted for a new record with the same name")
    func removed() async throws {
        let machine = try RemoteMachine(engine)
        var again = machine.record
        again.metadata.uid = "uid-2"
        try await machine.serving {
            await #expect(throws: HostError.self) { try await machine.connect(again).facts() }
            _ = try await machine.connect().facts()
        }
    }

    @Test("It refuses the controller of an older term, also after a restart")
    func terms() async throws {
        let machine = try RemoteMachine(engine)
        try await machine.serving { _ = try await machine.connect(term: 3).facts() }
        try await machine.serving {
            do {
                _ = try await machine.connect(term: 2).facts()
                Issue.record("an older term was accepted")
            } catch let error as HostError {
                #expect(error.code == .outdated)
                #expect(error.host == "rack2")
            }
            _ = try await machine.connect(term: 3).facts()
        }
    }

    @Test("Versions may differ: unknown fields are ignored, and an unknown call is a clear error")
    func versions() async throws {
        let machine = try RemoteMachine(engine)
        let credentials = try machine.client()
        let tls = TLSOptions(
            certificateAuthority: credentials.authority, clientCertificate: credentials.certificate,
            clientKey: credentials.key, serverName: HostCredentials.serverName(of: machine.record.metadata))
        let client = HTTPClient(engine: engine, endpoint: try Endpoint(url: machine.record.spec.url, tls: tls))
        func call(_ name: String, _ body: String) async throws -> HTTPClientResponse {
            try await client.send(HTTPClientRequest(method: "POST", path: "/v1/calls/\(name)", body: Array(body.utf8)))
        }
        try await machine.serving {
            let known = try await call(
                "is-running",
                """
                {"term": 0, "mood": "new", "arguments": [{"cluster": "team/orders", "clusterUID": "u",
                 "incarnation": "i", "member": "orders-0", "colour": "red"}, "more"]}
                """)
            #expect(known.text == #"{"result":false}"#)
            let unknown = try await call("dance", "{}")
            #expect(unknown.status == 404)
            #expect(unknown.text.contains(#"does not know the call \"dance\""#))
            let nameless = try await call(
                "destroy",
                #"{"arguments": [{"cluster": "team/orders", "clusterUID": "u", "incarnation": "i", "member": ""}]}"#)
            #expect(nameless.text.contains("invalidSpec"))
        }
    }

    @Test("During an upgrade, members stay supervised, and the newer program refuses to create data")
    func upgrade() async throws {
        let (old, new) = (try RemoteMachine(engine, version: "1.3.0"), try RemoteMachine(engine))
        for (machine, host, program) in [
            (old, try old.connect(), #"the agent of machine "rack2""#),
            (new, try new.connect(version: "1.3.0"), "the controller"),
        ] {
            try await machine.serving {
                let identity = MemberIdentity(cluster: "team/orders", clusterUID: "u", incarnation: "i", member: "m")
                let error = await #expect(throws: (any Error).self) {
                    _ = try await host.extract(identity, in: nil, version: "3.4")
                }
                let text = error.map { "\($0)" } ?? ""
                #expect(text.contains("\(program) has version 1.3.0, which is too old; upgrade it"))
                #expect(try await host.facts().members == 0)
                let member = try await machine.member(on: host)
                #expect(try await host.observe([member]).map(\.state) == [.stopped])
            }
        }
        let ancient = try RemoteMachine(engine, version: "1.2.0")
        try await ancient.serving {
            await #expect(throws: OutdatedProgram.self) { try await ancient.connect().facts() }
        }
    }

    @Test("A machine that does not answer delays only the first call")
    func silence() async throws {
        let machine = try RemoteMachine(engine)
        let host = try machine.connect()
        for _ in 1...2 {
            do {
                _ = try await host.homes()
                Issue.record("a machine without an agent answered")
            } catch let error as HostError {
                #expect(error.code == .unreachable)
            }
        }
        try await machine.serving {
            // A probe is sent at any time, and ends the pause for all calls.
            _ = try await host.facts()
            #expect(try await host.homes().isEmpty)
        }
    }
}
