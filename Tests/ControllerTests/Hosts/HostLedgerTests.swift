import Crypto
import Model
import Hosts
import Store
import Telemetry
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Services

/// Machines that ask whether they were removed.
@Suite(.timeLimit(.minutes(1)))
struct HostLedgerTests {
    private let start = Timestamp(secondsSinceEpoch: 1_795_237_200)

    @Test("The ledger keeps a removed machine for a month")
    func entries() {
        let first = HostLedger.entries(after: [:], present: ["a", "b"], at: start)
        #expect(first == ["a": "present", "b": "present"])
        let second = HostLedger.entries(after: first, present: ["a"], at: start)
        #expect(second == ["a": "present", "b": start.description])
        #expect(HostLedger.entries(after: second, present: ["a"], at: start + .seconds(86_400)) == second)
        let last = HostLedger.entries(after: second, present: ["a"], at: start + .seconds(31 * 86_400))
        #expect(last == ["a": "present"])
        #expect(HostLedger.entries(after: second, present: ["a", "b"], at: start) == first, "a backup was restored")
    }

    /// Lets a machine join, and returns its certificate and its authority.
    private func join(_ name: String, _ access: HostAccess) async throws -> (certificate: String, authority: String) {
        let invitation = try await access.invite(name, zone: "", lifetime: .seconds(3600))
        let message: Value = ["request": .string(try CertificateRequest(commonName: name).pem), "port": 7421]
        let code = HMACSHA256.code(of: message.json, key: SHA256.hash(invitation.secret))
        let answer = try await access.join(name, message: message.json, code: Hex.encode(code), from: "10.0.0.5")
        return (try #require(answer["certificate"]?.string), try #require(answer["authority"]?.string))
    }

    /// Asks for a machine, and checks the proof.
    private func ask(
        _ access: HostAccess, for machine: (certificate: String, authority: String)
    ) async throws -> Bool {
        let question = HostRecordQuestion(certificate: machine.certificate)
        let answer = try await access.answer(HostRecordQuestion(question.message))
        let hasRecord = try #require(answer["hasRecord"]).bool == true
        let proof = try #require(answer["proof"]?.string)
        #expect(question.isProven(hasRecord: hasRecord, by: proof, of: machine.authority))
        return hasRecord
    }

    @Test("A missing record proves a removal only if the records had it before")
    func removal() async throws {
        let directory = try TemporaryDirectory("host-ledger")
        let store = try await RecordStore.open(StoreOptions(directory: directory.path))
        let access = HostAccess(
            store: store, hosts: RemoteHosts(engine: HTTPEngine(name: "hosts"), version: "9.9.9"), logger: .silent)
        let stranger = try CertificateAuthority(commonName: "machines", lifetime: .seconds(3600))
        let foreign = (certificate: stranger.certificatePEM, authority: stranger.certificatePEM)
        await #expect(throws: HostAccessProblem.self, "no machine was ever invited") {
            try await ask(access, for: foreign)
        }
        #expect(try await store.list(Secret.self).isEmpty, "a question creates no authority")

        let unknown = try await join("rack1", access)
        #expect(try await ask(access, for: unknown))
        // The records of a backup from before the machine joined look the same.
        try await store.delete(store.get(EtcdHost.self, named: "rack1"))
        await #expect(throws: HostAccessProblem.self) { try await ask(access, for: unknown) }
        await #expect(throws: HostAccessProblem.self) { try await ask(access, for: foreign) }

        let machine = try await join("rack2", access)
        let ledger = HostLedger(store: store)
        try await ledger.update()
        #expect(try await ask(access, for: machine))
        try await store.delete(store.get(EtcdHost.self, named: "rack2"))
        #expect(try await !ask(access, for: machine))
        try await ledger.update()
        #expect(try await !ask(access, for: machine))
        // Another machine with the same name has a record of its own.
        let successor = try await join("rack2", access)
        #expect(try await ask(access, for: successor))
        #expect(try await !ask(access, for: machine))
        await store.close()
    }
}
