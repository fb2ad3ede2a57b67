import Model
package import Transport

extension HTTPClientHead {
    /// The pause that the server asks for with `Retry-After`, at most an hour; nil if it asks for none.
    package var retryAfter: Duration? { Self.pause(retryAfter: header("Retry-After"), date: header("Date"), now: .now) }

    /// Reads a number of seconds, or a time by the clock of the server (RFC 9110, section 10.2.3).
    static func pause(retryAfter text: String?, date: String?, now: Timestamp) -> Duration? {
        guard let text else { return nil }
        let start: Timestamp = date.flatMap(EtcdV2Clock.moment(httpDate:)) ?? now
        // Some services send a fraction.
        let number: Double? = text.utf8.allSatisfy("0123456789.".utf8.contains) ? Double(text) : nil
        let seconds: Double? =
            number ?? EtcdV2Clock.moment(httpDate: text).map { Double($0.secondsSinceEpoch - start.secondsSinceEpoch) }
        guard let seconds, seconds > 0 else { return nil }
        return min(.seconds(Int64(min(seconds, 1e9).rounded(.up))), Backoff.longestAdvice)
    }
}
