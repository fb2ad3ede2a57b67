import Crypto
import Model
import Testing

@testable import Controller
@testable import Members
@testable import Plans

/// The certificates of a cluster over many years, without waiting for them.
struct CertificateIssuerTests {
    private static let day = Duration.seconds(86_400)
    private static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// Three members and one client that reads its Secret from time to time.
    private struct Simulation {
        var book = CertificateBook()
        var now = CertificateIssuerTests.start
        var source = CertificateIssuer.Source.own
        /// What each member trusts since its last start.
        var trusted: [String: (fingerprint: String, authorities: [String])] = [:]
        var client: (certificate: String, authorities: [String]) = ("", [])
        var news: [String] = []

        private let names = ["m-0", "m-1", "m-2"]

        /// Brings the certificates up to date, and restarts one member after the other that trusts other authorities.
        mutating func advance(clientFollows: Bool = false) throws {
            for _ in 0..<20 {
                let members = names.map {
                    CertificateSubject(name: $0, hosts: ["127.0.0.1"], trust: trusted[$0]?.fingerprint)
                }
                let issuer = CertificateIssuer(source: source, members: members, organization: "orders", now: now)
                news += try issuer.update(&book)
                if client.authorities.isEmpty || clientFollows { readSecret() }
                check()
                guard let old = names.first(where: { trusted[$0]?.fingerprint != book.trust }) else { return }
                trusted[old] = (book.trust, book.trusted)
            }
            Issue.record("the members are restarted again and again")
        }

        /// Plans another member before any has restarted; returns whether the others accept its certificate.
        mutating func join(at host: String) throws -> Bool {
            let members = (names + ["new"]).map { name in
                let hosts = [name == "new" ? host : "127.0.0.1"]
                return CertificateSubject(
                    name: name, hosts: hosts, trust: trusted["m-0"]?.fingerprint, addresses: hosts)
            }
            for present in [Array(members.dropLast()), members] {
                _ = try CertificateIssuer(source: source, members: present, organization: "orders", now: now).update(
                    &book)
            }
            check()
            return book.members["new"].map { KnownCertificates.covers($0, [host]) } ?? false
        }

        mutating func readSecret() { client = (book.clients[""]?.certificatePEM ?? "", book.trusted) }

        /// Checks that members and the client accept each other's certificates.
        private func check() {
            for (name, pem) in book.members {
                #expect(accepts(pem, client.authorities), "the client rejects \(name)")
                for other in trusted.values { #expect(accepts(pem, other.authorities), "a member rejects \(name)") }
            }
            for other in trusted.values { #expect(accepts(client.certificate, other.authorities)) }
        }

        private func accepts(_ pem: String, _ authorities: [String]) -> Bool {
            guard let end = Timestamp(endOf: pem), end > now else { return false }
            return authorities.contains { authority in
                Timestamp(endOf: authority).map { $0 > now } ?? false
                    && KnownCertificates.isSigned(pem, by: authority)
            }
        }
    }

    @Test("For 12 years, members and a client that reads its Secret every four weeks accept each other")
    func years() throws {
        var simulation = Simulation()
        for month in 0..<(12 * 13) {
            simulation.now = Self.start + Self.day * (28 * month)
            try simulation.advance()
            simulation.readSecret()
        }
        let authorities = simulation.news.filter { $0 == "the next authority signs from now on" }
        #expect(authorities.count == 1)
        #expect(simulation.news.contains("a former authority has expired"))
        #expect(simulation.book.trusted.count <= 2)
    }

    @Test("A user's certificate replaces the own ones and the reverse, after all members trust its authority")
    func supplied() throws {
        var simulation = Simulation()
        try simulation.advance()
        #expect(simulation.book.trust.hasPrefix("own-"))
        let company = try CertificateAuthority(
            commonName: "company", validity: Self.validity(of: Self.day * 3000))
        let given = try company.issueServerCertificate(
            commonName: "etcd", hosts: ["127.0.0.1"], validity: Self.validity(of: Self.day * 300))
        // The client follows each change of its Secret.
        simulation.source = .supplied(authorities: [company.certificatePEM], given)
        try simulation.advance(clientFollows: true)
        #expect(simulation.book.trusted == [company.certificatePEM])
        #expect(simulation.book.members["m-0"] == given.certificatePEM + given.privateKeyPEM)
        #expect(simulation.book.authority == nil)
        simulation.source = .own
        try simulation.advance(clientFollows: true)
        #expect(simulation.book.trust.hasPrefix("own-"))
        #expect(simulation.book.trusted == [simulation.book.authority?.certificatePEM])
    }

    @Test("While TLS ends, lost certificates are replaced unless members run with them", arguments: [true, false])
    func undeleted(isRunning: Bool) throws {
        var book = CertificateBook()
        let member = CertificateSubject(name: "m-0", hosts: ["127.0.0.1"], trust: isRunning ? "own-lost" : nil)
        let issuer = CertificateIssuer(source: .unchanged, members: [member], organization: "orders", now: Self.start)
        _ = try issuer.update(&book)
        #expect(book.members.isEmpty == isRunning && book.clients.isEmpty == isRunning)
        let first = book
        _ = try issuer.update(&book)
        #expect(book == first)
    }

    @Test(
        "A member that joins during any change of TLS gets a certificate that the others accept",
        arguments: ["own", "supplied"], ["own", "supplied", "off"])
    func newMember(from: String, to: String) throws {
        func source(_ kind: String) throws -> CertificateIssuer.Source {
            guard kind == "supplied" else { return kind == "own" ? .own : .unchanged }
            let validity = Self.validity(of: Self.day * 300)
            let company = try CertificateAuthority(commonName: "company", validity: validity)
            return .supplied(
                authorities: [company.certificatePEM],
                try company.issueServerCertificate(
                    commonName: "etcd", hosts: ["127.0.0.1", "10.0.0.1"], validity: validity))
        }
        var simulation = Simulation()
        simulation.source = try source(from)
        try simulation.advance()
        simulation.source = try source(to)
        let (known, other) = (try simulation.join(at: "10.0.0.1"), try simulation.join(at: "10.0.0.2"))
        #expect(known && other == (from == "own"))
        try simulation.advance(clientFollows: true)
        #expect(simulation.book.trusted.count == 1)
        #expect((simulation.book.authority != nil) == ((to == "off" ? from : to) == "own"))
    }

    @Test("The Secret of the authority contains the whole book")
    func secret() throws {
        var simulation = Simulation()
        try simulation.advance()
        var secret = Secret()
        secret.stringData = simulation.book.texts
        secret.applyDefaults()
        #expect(CertificateBook(secret) == simulation.book)
        #expect(CertificateBook(secret).trust == simulation.book.trust)
    }

    @Test("If the Secret of the authority is deleted, a new one takes over without a gap")
    func lostAuthority() throws {
        var simulation = Simulation()
        try simulation.advance()
        var book = CertificateBook()
        (book.trusted, book.clients) = (simulation.book.trusted, simulation.book.clients)
        let old = simulation.book.trusted
        simulation.book = book
        try simulation.advance(clientFollows: true)
        #expect(Set(simulation.book.trusted).isDisjoint(with: old))
        #expect(simulation.book.members.count == 3)
    }

    @Test("A member with another address gets another certificate")
    func address() throws {
        var book = CertificateBook()
        for host in ["10.0.0.1", "10.0.0.2"] {
            let member = CertificateSubject(name: "m-0", hosts: [host], trust: nil)
            _ = try CertificateIssuer(members: [member], organization: "orders", now: Self.start).update(&book)
            #expect(KnownCertificates.covers(book.members["m-0"] ?? "", [host]))
        }
        #expect(!KnownCertificates.covers(book.members["m-0"] ?? "", ["10.0.0.1"]))
    }

    @Test("Each fact about the certificates of a large fleet is found once")
    func facts() {
        let known = KnownFacts<Int>()
        for number in 0..<50_000 { _ = known.fact(about: ["\(number)"]) { number } }
        let first = known.fact(about: ["0"]) { -1 }
        #expect(first == 0)
    }

    private static func validity(of lifetime: Duration) -> Validity {
        let now = Duration.seconds(1_800_000_000)
        return Validity(start: now - .seconds(300), end: now + lifetime)
    }
}
