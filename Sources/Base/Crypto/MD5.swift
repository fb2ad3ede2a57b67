/// The digest MD5.
///
/// It is not secure: use it only for protocols that require it in addition to a secure digest.
public enum MD5 {
    /// The digest of an array of bytes, 16 bytes long; nil on systems that do not allow MD5.
    public static func hash(_ bytes: [UInt8]) -> [UInt8]? {
        bytes.withUnsafeBytes { OpenSSLMD5.digest(of: $0) }
    }
}
