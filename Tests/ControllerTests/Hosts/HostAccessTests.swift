import Controller
import Crypto
import Model
import Hosts
import Store
import Synchronization
import Telemetry
import TestSupport
import Testing
import Transport
@testable import Services

/// Invitations for machines, and the certificates that machines get.
@Suite(.timeLimit(.minutes(1)))
struct HostAccessTests {
    /// An authority with a store of its own and a clock that a test can set.
    private struct Fixture {
        let store: RecordStore
        let access: HostAccess
        let hosts = RemoteHosts(engine: HTTPEngine(name: "hosts"), version: "9.9.9")
        let time = Clock()
        private let directory: TemporaryDirectory

        init() async throws {
            directory = try TemporaryDirectory("host-access")
            store = try await RecordStore.open(StoreOptions(directory: directory.path))
            access = HostAccess(store: store, hosts: hosts, logger: .silent, now: { [time] in time.now })
        }
    }

    private final class Clock: Sendable {
        private let ahead = Mutex(Duration.zero)

        var now: Timestamp { .now + ahead.withLock(\.self) }

        func advance(by duration: Duration) { ahead.withLock { $0 += duration } }
    }

    /// A machine's message with its code, as `lodestone host join` sends them.
    private func message(_ secret: String, port: Int64 = 7421) throws -> (
        request: CertificateRequest, text: String, code: String
    ) {
        let request = try CertificateRequest(commonName: "rack2")
        let value: Value = ["request": .string(request.pem), "port": .integer(port)]
        return (request, value.json, Hex.encode(HMACSHA256.code(of: value.json, key: SHA256.hash(secret))))
    }

    @Test("An invited machine gets a record and a certificate for it")
    func joining() async throws {
        let fixture = try await Fixture()
        #expect(fixture.hosts.credentials == nil)
        let invitation = try await fixture.access.invite("rack2", zone: "b", lifetime: .seconds(3600))
        let (request, text, code) = try message(invitation.secret)
        let answer = try await fixture.access.join("rack2", message: text, code: code, from: "10.0.0.5")
        let record = try await fixture.store.get(EtcdHost.self, named: "rack2")
        #expect(record.spec.url == "https://10.0.0.5:7421")
        #expect(record.spec.zone == "b")
        let authority = try Certificate(pem: #require(answer["authority"]?.string))
        let certificate = try Certificate(pem: #require(answer["certificate"]?.string))
        #expect(try authority.fingerprint() == invitation.fingerprint)
        #expect(try certificate.isSigned(by: authority))
        #expect(try certificate.belongs(toPrivateKeyPEM: request.privateKeyPEM))
        #expect(try certificate.covers(host: HostCredentials.serverName(of: record.metadata)))
        #expect(fixture.hosts.credentials?.authority == authority.pem)
        // The answer may have been lost.
        _ = try await fixture.access.join("rack2", message: text, code: code, from: "10.0.0.5")
        await #expect(throws: HostAccessProblem.self, "the name is in use") {
            try await fixture.access.invite("rack2", zone: "", lifetime: .seconds(3600))
        }
    }

    @Test("A secret works for one machine, until its end, and is stored only as a digest")
    func secrets() async throws {
        let fixture = try await Fixture()
        let invitation = try await fixture.access.invite("rack2", zone: "", lifetime: .seconds(3600))
        let stored = try await fixture.store.list(Secret.self, in: HostAccess.namespace)
        #expect(!stored.isEmpty)
        #expect(!stored.contains { secret in secret.data.keys.contains { secret.text($0) == invitation.secret } })
        let first = try message(invitation.secret)
        let second = try message(invitation.secret)
        let stranger = try message("lodestone_0000")
        func join(_ host: String, _ text: String, _ code: String) async throws {
            _ = try await fixture.access.join(host, message: text, code: code, from: "10.0.0.6")
        }
        await #expect(throws: HostAccessProblem.self) { try await join("rack2", stranger.text, stranger.code) }
        await #expect(throws: HostAccessProblem.self) { try await join("rack2", first.text, second.code) }
        await #expect(throws: HostAccessProblem.self) { try await join("rack3", first.text, first.code) }
        try await join("rack2", first.text, first.code)
        await #expect(throws: HostAccessProblem.self) { try await join("rack2", second.text, second.code) }

        let late = try await fixture.access.invite("rack3", zone: "", lifetime: .seconds(3600))
        fixture.time.advance(by: .seconds(3601))
        let third = try message(late.secret)
        await #expect(throws: HostAccessProblem.self) { try await join("rack3", third.text, third.code) }
        #expect(try await fixture.store.find(EtcdHost.self, named: "rack3") == nil)
    }

    @Test("The authority is renewed with the same key, so that the certificates of machines stay valid")
    func renewal() async throws {
        let fixture = try await Fixture()
        _ = try await fixture.access.invite("rack2", zone: "", lifetime: .seconds(3600))
        let former = try #require(fixture.hosts.credentials)
        fixture.time.advance(by: .seconds(300 * 86_400))
        try await fixture.access.load()
        let later = try #require(fixture.hosts.credentials)
        #expect(later.certificate != former.certificate)
        #expect(later.authority == former.authority)
        fixture.time.advance(by: .seconds(8 * 365 * 86_400))
        try await fixture.access.load()
        let last = try #require(fixture.hosts.credentials)
        #expect(last.authority != former.authority)
        #expect(try Certificate(pem: former.certificate).isSigned(by: Certificate(pem: last.authority)))
    }

    @Test("An invitation needs a valid name", arguments: ["", "Rack 2", "local"])
    func names(name: String) async throws {
        let fixture = try await Fixture()
        await #expect(throws: (any Error).self) {
            try await fixture.access.invite(name, zone: "", lifetime: .seconds(3600))
        }
    }
}
