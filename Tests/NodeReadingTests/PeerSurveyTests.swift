import Etcd
import Glibc
import TestSupport
import Testing
import Transport

@testable import Diagnosis
@testable import NodeReading

@Suite(.timeLimit(.minutes(5)))
struct PeerSurveyTests {
    @Test("An etcd that ends during a handshake has rejected no certificate")
    func endingMember() async throws {
        let (engine, (listener, port)) = (HTTPEngine(), try TestSocket.listen())
        defer { engine.shutdown() }
        async let ended: Void = onOwnThread {
            let connection = accept(listener, nil, nil)
            close(listener)
            _ = TestSocket.receive(connection)
            close(connection)
        }
        let member = EtcdMember(name: "a", clientURLs: ["https://127.0.0.1:\(port)"])
        let seen = await PeerSurvey(engine: engine).ask(member)
        try await ended
        #expect(seen.distrust == nil && !seen.serves)
    }

    @Test("An address that only saved files name gets no password, and no later step can use it")
    func unproven() async throws {
        try await withRealEtcd { etcd in
            try await etcd.etcdctl("user", "add", "root:secret")
            try await etcd.etcdctl("user", "grant-role", "root", "root")
            try await etcd.etcdctl("auth", "enable")
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            // Only a member that gets this password can refuse it.
            let survey = PeerSurvey(engine: engine, credentials: EtcdCredentials(user: "root", password: "wrong"))
            let own = etcd.members[0]
            let saved = EtcdMember(name: own.name, peerURLs: [own.peerURL], clientURLs: [own.clientURL])

            let alone = try #require(await survey.ask([saved], proven: []).first)
            #expect(alone.isUnproven && !alone.serves && alone.refusedLogin == nil)
            #expect(alone.distrust?.hasSuffix("add --join \(own.clientURL)") == true)

            // Saved files cannot give a known member another client URL either.
            let known = EtcdMember(name: "known", peerURLs: ["http://127.0.0.1:\(try FreePort.next())"])
            var changed = known
            changed.clientURLs = [own.clientURL]
            let beside = await survey.ask([known, changed], proven: [known])
            #expect(beside.allSatisfy { $0.refusedLogin == nil && !$0.serves })
            #expect(beside.filter { !$0.isUnproven }.map(\.member) == [known])

            let listing = EtcdMember(peerURLs: [own.peerURL])
            let listed = await survey.ask([listing, saved], proven: [listing])
            #expect(listed.map { !$0.isUnproven && $0.refusedLogin != nil } == [true])
        }
    }
}
