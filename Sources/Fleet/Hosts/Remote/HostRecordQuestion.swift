public import Crypto
public import Model

/// The question of a machine whether it still has a record (`POST /host-records`), and the proof of the answer.
///
/// The machine trusts only the authority that issued its certificate, so this authority proves the answer: it issues a
/// certificate whose subject is a digest of the question and the answer. The key of that certificate is thrown away.
public struct HostRecordQuestion: Sendable {
    /// The organization in the subject of each proof; no other certificate of the authority has one.
    private static let purpose = "host-record"

    /// The certificate of the machine, which contains the uid of its record.
    public let certificate: String
    /// Random digits, so that the answer to an earlier question proves nothing.
    private let challenge: String

    /// Creates a new question.
    ///
    /// - Parameter certificate: The certificate of the machine that asks, as PEM text.
    public init(certificate: String) {
        self.certificate = certificate
        challenge = Hex.encode(RandomBytes.make(count: 16))
    }

    /// Reads a question from its ``message``; what is missing is empty.
    public init(_ message: Value) {
        certificate = message["certificate"]?.string ?? ""
        challenge = message["challenge"]?.string ?? ""
    }

    /// The question as the machine sends it.
    public var message: Value { ["certificate": .string(certificate), "challenge": .string(challenge)] }

    /// Proves an answer.
    ///
    /// - Parameters:
    ///   - hasRecord: The answer.
    ///   - authority: The authority for machines.
    /// - Returns: The proof as PEM text.
    /// - Throws: ``CryptoError`` if the certificate or the key of the authority is damaged.
    public func proof(hasRecord: Bool, by authority: CertificateAuthority) throws(CryptoError) -> String {
        try authority.issueClientCertificate(
            commonName: digest(hasRecord), organizations: [Self.purpose], lifetime: .seconds(60)
        ).certificatePEM
    }

    /// Whether a proof belongs to exactly this question and this answer, and comes from the authority.
    ///
    /// - Parameters:
    ///   - hasRecord: The answer.
    ///   - proof: Its proof.
    ///   - authority: The certificate of the authority for machines.
    /// - Returns: true only for a valid proof.
    public func isProven(hasRecord: Bool, by proof: String, of authority: String) -> Bool {
        guard let proof = try? Certificate(pem: proof), let authority = try? Certificate(pem: authority),
            let isSigned = try? proof.isSigned(by: authority)
        else { return false }
        return isSigned && proof.subject == "CN=\(digest(hasRecord)),O=\(Self.purpose)"
    }

    private func digest(_ hasRecord: Bool) -> String {
        let machine = Hex.encode(SHA256.hash(certificate))
        return Hex.encode(SHA256.hash("\(hasRecord) \(machine) \(challenge)"))
    }
}
