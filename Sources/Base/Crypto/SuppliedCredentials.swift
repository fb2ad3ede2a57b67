import Synchronization

/// The PEM texts that a person supplies for a TLS connection, with their names for messages.
public struct SuppliedCredentials: Sendable {
    /// A PEM text with its name, such as a file.
    public typealias Text = (name: String, pem: String)

    /// The trusted certificate authorities.
    public var authority: Text?
    public var certificate: Text?
    /// The private key of the certificate.
    public var key: Text?

    public init(authority: Text? = nil, certificate: Text? = nil, key: Text? = nil) {
        self.authority = authority
        self.certificate = certificate
        self.key = key
    }

    /// The hashes of usable texts, because the controller checks them before each use of a cluster.
    private static let usable = Mutex<Set<Int>>([])

    /// The first text that OpenSSL cannot use, with the problem and the remedy; nil if there is none.
    ///
    /// The errors of a TLS connection do not name the text.
    public var problem: String? {
        var hasher = Hasher()
        for text in [authority, certificate, key] { hasher.combine(text?.pem) }
        let hash = hasher.finalize()
        if Self.usable.withLock({ $0.contains(hash) }) { return nil }
        if let problem = firstProblem { return problem }
        Self.usable.withLock { usable in
            if usable.count >= 16_384 { usable = [] }
            usable.insert(hash)
        }
        return nil
    }

    private var firstProblem: String? {
        for text in [authority, certificate] {
            guard let text else { continue }
            let problem = Self.problem(text) { (pem) throws(CryptoError) in _ = try Certificate(pem: pem) }
            if let problem { return problem }
        }
        guard let certificate, let key else { return nil }
        return Self.problem(key) { (pem) throws(CryptoError) in
            let owner = try Certificate(pem: certificate.pem)
            guard try owner.belongs(toPrivateKeyPEM: pem, file: key.name) else {
                throw .keyMismatch(subject: owner.subject)
            }
        }
    }

    private static func problem(_ text: Text, _ check: (String) throws(CryptoError) -> Void) -> String? {
        do throws(CryptoError) {
            try check(text.pem)
            return nil
        } catch {
            return "\(text.name): \(error)"
        }
    }
}
