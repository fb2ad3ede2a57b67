import Model

/// An error with a key or a certificate.
public enum CryptoError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The text does not contain a valid certificate or key.
    case invalidPEM(what: String, reason: String)
    /// The private key has a passphrase, which Lodestone cannot ask for.
    ///
    /// The file is the name of the key for the command that removes the passphrase.
    case encryptedKey(file: String)
    /// The private key does not belong to the certificate.
    case keyMismatch(subject: String)
    /// The certificate is not a certificate authority, so it cannot sign others.
    case notAnAuthority(subject: String)
    /// The host is neither an IP address nor a DNS name.
    case invalidHost(String)
    /// The common name or organization is empty or too long for a certificate.
    case invalidSubject(String)
    /// OpenSSL reported an error in an operation that normally always succeeds.
    case failed(operation: String, reason: String)

    /// The message, with the object and a remedy.
    public var description: String {
        switch self {
        case .invalidPEM(let what, let reason):
            "the \(what) is not valid PEM text; use the unencrypted PEM form, which starts with -----BEGIN (\(reason))"
        case .encryptedKey(let file):
            "the private key is encrypted with a passphrase, which is not supported; write a copy without it: "
                + "openssl pkey -in \(shell: file) -out plain.key"
        case .keyMismatch(let subject):
            "the private key does not belong to the certificate of \(subject); use the key of this certificate"
        case .notAnAuthority(let subject):
            "the certificate of \(subject) is not a certificate authority; use one with basicConstraints CA:TRUE"
        case .invalidHost(let host):
            "\"\(host)\" is not a valid host for a certificate; use an IP address or a DNS name"
        case .invalidSubject(let value):
            "\"\(value)\" is not a valid subject for a certificate; use 1 to 64 characters"
        case .failed(let operation, let reason):
            "OpenSSL could not \(operation): \(reason)"
        }
    }
}

extension CryptoError {
    /// The error for a private key that OpenSSL cannot read.
    static func unreadableKey(_ pem: String, file: String, reason: String) -> CryptoError {
        // PKCS #8 and the older form of OpenSSL (RFC 1421).
        let isEncrypted = pem.contains("BEGIN ENCRYPTED PRIVATE KEY") || pem.contains("Proc-Type: 4,ENCRYPTED")
        return isEncrypted ? .encryptedKey(file: file) : .invalidPEM(what: "private key", reason: reason)
    }
}
