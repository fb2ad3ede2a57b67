/// A value of `spec.downgradeFrom`: `3.5.30`, or `3.5.30@2` for a further downgrade from that version.
///
/// Each value counts once. Only the number separates a new wish from an old checkout that has the same lines.
package struct DowngradeConsent: Sendable, Hashable, CustomStringConvertible {
    package let version: EtcdVersion
    private let number: Int

    /// The first consent to leave a version that is not among the used ones.
    package init(leaving version: EtcdVersion, besides used: [DowngradeConsent]) {
        let taken: Set<Int> = Set(used.filter { $0.version == version }.map(\.number))
        self.version = version
        number = (1...).first { !taken.contains($0) } ?? 1
    }

    /// Parses a value; nil if it is invalid.
    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        let given: Int? = parts.count == 2 ? Int(parts[1]) : 1
        guard let first = parts.first, let version = EtcdVersion(String(first)), let given, given > 0 else {
            return nil
        }
        self.version = version
        number = given
    }

    package var description: String { number == 1 ? "\(version)" : "\(version)@\(number)" }
}
