import Crypto
import Members
import Model
import Testing

@testable import Controller
@testable import Plans

/// The certificates of a gateway.
struct GatewayIssuerTests {
    private static let year = Duration.seconds(365 * 86_400)

    /// The credentials of a cluster whose clients have certificates with these names.
    private static func credentials(_ names: [String] = [""]) throws -> ClusterCredentials {
        let authority = try CertificateAuthority(commonName: "authority", lifetime: year * 10)
        var book = CertificateBook()
        book.authority = IssuedCertificate(
            certificatePEM: authority.certificatePEM, privateKeyPEM: authority.privateKeyPEM)
        book.trusted = [authority.certificatePEM]
        for (index, name) in names.enumerated() {
            book.clients[index == 0 ? "" : name] = try authority.issueClientCertificate(
                commonName: name, organizations: ["a,CN=b"], lifetime: year)
        }
        return ClusterCredentials(book)
    }

    private static func issuer(
        _ credentials: ClusterCredentials, cluster: String = "orders", after time: Duration = .zero,
        _ edit: (inout EtcdGateway) -> Void = { _ in }
    ) -> GatewayIssuer {
        var gateway = GatewayRecords.gateway(on: ["a"])
        edit(&gateway)
        return GatewayIssuer(
            gateway: gateway, cluster: GatewayRecords.cluster(cluster), credentials: credentials, now: .now + time)
    }

    private static func isSigned(_ pair: IssuedCertificate?, by credentials: ClusterCredentials) -> Bool {
        KnownCertificates.isSigned(pair?.certificatePEM ?? "", by: credentials.signer?.certificatePEM ?? "")
    }

    @Test("Each name has a certificate of its own, and other clients get one without a name")
    func names() throws {
        var (credentials, book) = (try Self.credentials(["root", "auditor"]), GatewayBook())
        let issuer = Self.issuer(credentials) {
            $0.spec.tls = GatewayTLS()
            $0.spec.tls?.users = ["o'neil, jr+"]
        }
        let users = try issuer.users(&book)
        #expect(users.keys.sorted() == ["", "auditor", "o'neil, jr+", "root"])
        #expect(users.allSatisfy { $1.commonName == $0 && Self.isSigned($1, by: credentials) })
        var secret = Secret()
        secret.data = book.texts.mapValues { Base64.encode(Array($0.utf8)) }
        var read = GatewayBook(secret)
        #expect(try issuer.users(&read) == users, "a restart issues nothing")

        credentials.signer = nil
        #expect(try Self.issuer(credentials).users(&book).keys.sorted() == ["auditor", "root"])
        #expect(throws: AccessProblem.self) { try Self.issuer(credentials).updateFront(&book) }
    }

    @Test("The server certificate follows addresses, time and a new authority that clients trust")
    func renewal() throws {
        var (credentials, book) = (try Self.credentials(), GatewayBook())
        func renews(_ issuer: GatewayIssuer) throws -> Bool {
            let old = book.server
            try issuer.updateFront(&book)
            return book.server != old
        }
        #expect(try renews(Self.issuer(credentials)))
        #expect(book.clientAuthorities == credentials.accepted)
        #expect(try !renews(Self.issuer(credentials, after: Self.year / 2)))
        #expect(try renews(Self.issuer(credentials) { $0.spec.advertisedURLs = ["https://etcd.example:2379"] }))
        #expect(KnownCertificates.covers(book.server?.certificatePEM ?? "", ["10.0.0.1", "etcd.example"]))
        #expect(try renews(Self.issuer(credentials, after: Self.year * 3 / 4)))

        let next = try Self.credentials()
        (credentials.signer, credentials.isSignerTrusted) = (next.signer, false)
        credentials.accepted += next.accepted
        #expect(try !renews(Self.issuer(credentials)))
        #expect(book.clientAuthorities.count == 2)
        credentials.isSignerTrusted = true
        #expect(try renews(Self.issuer(credentials)))
        #expect(Self.isSigned(book.server, by: next))
    }

    @Test("What clients see survives a migration to another authority, but not a user's switch")
    func switching() throws {
        let (source, destination) = (try Self.credentials(), try Self.credentials())
        for (cause, isKept) in [(GatewayRoute.Cause.migration("move"), true), (.user, false)] {
            var book = GatewayBook()
            try Self.issuer(source).updateFront(&book)
            for time in [Duration.zero, Self.year] {
                try Self.issuer(destination, cluster: "next", after: time) {
                    $0.point(to: "next", continuesHistory: true, cause: cause)
                }.updateFront(&book)
                #expect(Self.isSigned(book.server, by: isKept ? source : destination))
                #expect(book.clientAuthorities == (isKept ? source.accepted : []) + destination.accepted)
            }
        }
    }

    @Test("A former authority is reported until the user accepts that of the present cluster")
    func formerAuthority() throws {
        let (source, destination) = (try Self.credentials(), try Self.credentials())
        var book = GatewayBook()
        try Self.issuer(source).updateFront(&book)
        for (accepted, isKept) in [("orders", true), ("next", false), (nil, false)] {
            let issuer = Self.issuer(destination, cluster: "next") {
                $0.point(to: "next", continuesHistory: true, cause: .migration("move"))
                $0.metadata.annotations[EtcdGateway.acceptedAuthority] = accepted
            }
            try issuer.updateFront(&book)
            #expect(issuer.trustsFormerCluster(book) == isKept)
            #expect(book.clientAuthorities == (isKept ? source.accepted : []) + destination.accepted)
            #expect(Self.isSigned(book.server, by: isKept ? source : destination))
        }

        var open = source
        (open.verifiesClients, open.accepted, book) = (false, [], GatewayBook())
        try Self.issuer(open).updateFront(&book)
        let issuer = Self.issuer(destination, cluster: "next") {
            $0.point(to: "next", continuesHistory: true, cause: .migration("move"))
        }
        try issuer.updateFront(&book)
        #expect(book.clientAuthorities.isEmpty && issuer.trustsFormerCluster(book), "clients need no certificate")
    }

    @Test("An authority that has not signed the client certificate of an Imported cluster verifies no client")
    func publicAuthority() throws {
        let (servers, clients) = (try Self.credentials(), try Self.credentials(["client"]))
        let own = try #require(clients.held["client"])
        var (secret, book) = (Secret(), GatewayBook())
        secret.data = ["ca.crt": servers.accepted[0], "tls.crt": own.certificatePEM, "tls.key": own.privateKeyPEM]
            .mapValues { Base64.encode(Array($0.utf8)) }
        var issuer = Self.issuer(ClusterCredentials(imported: secret)) {
            $0.spec.tls = GatewayTLS()
            $0.spec.tls?.secretRef = LocalReference(name: "server")
        }
        issuer.supplied.server = servers.held[""]
        let problem = #expect(throws: AccessProblem.self) { try issuer.updateFront(&book) }
        #expect(problem?.description.hasPrefix("spec.tls.clientCASecretRef") == true)
        #expect(book == GatewayBook())
    }

    @Test("A name that is removed from spec.tls.hosts leaves the certificate")
    func removedName() throws {
        let credentials = try Self.credentials()
        var secret = Secret()
        for hosts in [["a.example", "b.example"], ["a.example"], []] {
            var book = GatewayBook(secret)
            try Self.issuer(credentials) {
                $0.spec.tls = GatewayTLS()
                $0.spec.tls?.hosts = hosts
            }.updateFront(&book)
            let pem = book.server?.certificatePEM ?? ""
            #expect(["a.example", "b.example"].filter { KnownCertificates.covers(pem, [$0]) } == hosts)
            secret.data = book.texts.mapValues { Base64.encode(Array($0.utf8)) }
        }
    }
}
