import Crypto
import Model
import Testing

@testable import Controller
@testable import Members
@testable import Plans

struct PeerSourcesTests {
    @Test(
        "A user's certificate needs an address from which its members connect",
        arguments: [(["10.9.0.5"], 3, true), (["10.9.0.5", "10.9.0.4"], 3, false), (["10.9.0.5"], 1, false)])
    func supplied(hosts: [String], size: Int, isObjected: Bool) throws {
        let authority = try CertificateAuthority(commonName: "test", lifetime: .seconds(3600))
        let own = try authority.issueServerCertificate(commonName: "etcd", hosts: hosts, lifetime: .seconds(600))
        let members = Array(repeating: MemberStatus(), count: size)
        let sources = PeerSources(byHost: [members[0].hostName: ["10.9.0.4", "192.168.1.2"]])
        let covers = { KnownCertificates.covers(own.certificatePEM, [$0]) }
        let objection = sources.objection(of: members, covers: covers)
        #expect((objection?.contains("not valid for 10.9.0.4") ?? false) == isObjected)
        #expect(PeerSources().objection(of: members, covers: covers) == nil)
    }
}
