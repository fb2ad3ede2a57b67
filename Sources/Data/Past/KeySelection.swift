import Archive

extension LogSegment.Selection {
    static func key(_ wanted: [UInt8], keepsValues: Bool = true) -> Self {
        Self(keepsValues: keepsValues) { $0.equals(wanted) }
    }

    /// The events of the keys with a prefix, without values.
    static func keys(with prefix: [UInt8]) -> Self { Self(keepsValues: false) { $0.begins(with: prefix) } }
}
