import System

/// The certificates with which a member encrypts its connections to clients and to other members.
///
/// The private key never appears in a description, a debugger or a log line.
public struct MemberCertificates: Sendable, Equatable, CustomStringConvertible, CustomReflectable {
    /// The certificate of the member and its private key, as one PEM text.
    ///
    /// etcd reads them for each connection. In one file, they always belong together. An empty text keeps the file that
    /// the member has.
    public var own: String
    /// The certificates of the trusted authorities, as PEM text.
    public var authorities: String
    /// The fingerprint of the authorities.
    ///
    /// It is part of the file's name, so the command line of a process shows which authorities it trusts.
    public var trust: String
    /// The common name that the certificates of other members must have; nil if any name is accepted.
    public var peerName: String?

    public init(own: String, authorities: String, trust: String, peerName: String? = nil) {
        self.own = own
        self.authorities = authorities
        self.trust = trust
        self.peerName = peerName
    }

    /// The fingerprint of the authorities.
    public var description: String { "certificates (trust \(trust))" }

    /// A mirror without children, so that `dump` shows no key.
    public var customMirror: Mirror { Mirror(self, children: [Mirror.Child]()) }

    /// The flags of etcd for TLS with client certificates.
    func flags(in home: MemberDirectory) -> [(String, String)] {
        let (own, trusted) = (Self.certificatePath(in: home), authoritiesPath(in: home))
        let flags = ["", "peer-"].flatMap { side in
            [
                ("\(side)cert-file", own), ("\(side)key-file", own), ("\(side)trusted-ca-file", trusted),
                ("\(side)client-cert-auth", "true"),
            ]
        }
        return flags + (peerName.map { [("peer-cert-allowed-cn", $0)] } ?? [])
    }

    /// Writes the files that have changed into the home of the member.
    ///
    /// A running process uses a new certificate at once. It reads the authorities only at its start.
    func write(to home: MemberDirectory) throws(NodeError) {
        try LocalFiles.makeDirectory("\(home.path)/tls")
        for (path, text) in [(Self.certificatePath(in: home), own), (authoritiesPath(in: home), authorities)] {
            let bytes = Array(text.utf8)
            guard !bytes.isEmpty, try LocalFiles.read(path) != bytes else { continue }
            try LocalFiles.replace(path, with: bytes)
        }
    }

    static func certificatePath(in home: MemberDirectory) -> String { "\(home.path)/tls/member.pem" }

    private func authoritiesPath(in home: MemberDirectory) -> String { "\(home.path)/tls/authorities-\(trust).pem" }
}
