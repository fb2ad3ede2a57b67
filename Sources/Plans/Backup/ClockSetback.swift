package import Model

extension Timestamp {
    /// Whether this stored time lies in the future: the clock ran ahead when it was stored and was then corrected.
    ///
    /// Such a time proves nothing about the age of a backup or a check.
    package func isAhead(of now: Timestamp) -> Bool { self > now + .seconds(60) }
}
