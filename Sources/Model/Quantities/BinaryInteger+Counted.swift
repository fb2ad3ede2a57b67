extension BinaryInteger {
    /// The number with its noun: "1 key", "2 keys".
    ///
    /// `plural` is for words that do not only get an "s", and can include a verb: `counted("member is", "members are")`.
    package func counted(_ singular: String, _ plural: String? = nil) -> String {
        "\(self) \(self == 1 ? singular : plural ?? singular + "s")"
    }
}
