import Archive
import Diagnosis
import Etcd
import Model
import TestSupport
import Testing

@testable import Client

/// Two survivors whose etcds are stopped meet only at the controller.
@Suite(.timeLimit(.minutes(5)))
struct FoundingClaimTests {
    @Test("The record takes the new cluster of only one node, and shows it to the others")
    func oneFounder() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdCluster
                metadata: {name: cp}
                spec: {provider: Imported, endpoints: ["http://127.0.0.1:\(try FreePort.next())"]}
                """)
            let session = Session(console: .silent, workingDirectory: "/")
            let connection = try await ConnectionOptions(kubeconfig: fixture.data + "/kubeconfig").connect(in: session)
            let (a, b) = (EtcdMember(name: "a"), EtcdMember(name: "b"))
            let planned = try await RecoveryRecord(of: "cp", connection)
            #expect(planned.startedCluster(seenBy: a) == nil)

            try await planned.claim(RecoveryNote(of: a, in: 8, at: 1))
            await #expect(throws: CommandFailure.self) { try await planned.claim(RecoveryNote(of: b, in: 9, at: 1)) }

            let later = try await RecoveryRecord(of: "cp", connection)
            #expect(later.startedCluster(seenBy: a) == .init(cluster: 8, member: "a", isOwn: true))
            #expect(later.startedCluster(seenBy: b) == .init(cluster: 8, member: "a"))

            let serving = PeerSighting(member: a, cluster: 8, members: [a], servingURL: "")
            let group = try #require(ServingGroup.all(among: [serving]).first)
            _ = try await later.follow(group, NodeFacts(own: a), moved: [], isChosen: false)
            #expect(try await RecoveryRecord(of: "cp", connection).startedCluster(seenBy: b) == nil)
        }
    }
}
