/// The secret text of an access token.
///
/// Clients of the API send it; the server stores only its digest.
public enum BearerSecret {
    /// The prefix of every secret.
    ///
    /// It makes the secret recognizable for people and for secret scanners.
    public static let prefix = "lodestone_"

    /// Creates a secret with 256 random bits: `lodestone_` and 64 hexadecimal digits.
    public static func make() -> String {
        prefix + Hex.encode(RandomBytes.make(count: 32))
    }

    /// The SHA-256 of the whole secret in hexadecimal digits, as stored in an `AccessToken`.
    public static func digest(of secret: String) -> String {
        Hex.encode(SHA256.hash(secret))
    }
}
