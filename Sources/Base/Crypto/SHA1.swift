/// The digest SHA-1.
///
/// It is not secure: use it only where a format derives names from it.
package enum SHA1 {
    /// The digest of an array of bytes, 20 bytes long.
    package static func hash(_ bytes: [UInt8]) -> [UInt8] {
        bytes.withUnsafeBytes { OpenSSLSHA1.digest(of: $0) }
    }
}
