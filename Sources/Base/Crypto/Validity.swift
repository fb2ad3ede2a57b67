import Glibc

/// The validity period of a certificate.
public struct Validity: Sendable, Equatable {
    /// The start, as the time since 1970-01-01T00:00:00Z.
    public var start: Duration
    /// The end, as the time since 1970-01-01T00:00:00Z.
    public var end: Duration

    public init(start: Duration, end: Duration) {
        self.start = start
        self.end = end
    }

    /// Returns a period that ends after `lifetime`.
    ///
    /// It started a day ago, because the clock here may be ahead of those that check the certificate.
    public static func lasting(_ lifetime: Duration) -> Validity {
        let now = Duration.seconds(time(nil))
        return Validity(start: now - .seconds(86_400), end: now + lifetime)
    }
}
