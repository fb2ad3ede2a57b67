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
}
