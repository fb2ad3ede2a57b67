import Archive

extension LogSegment.Selection {
    static func key(_ wanted: [UInt8], keepsValues: Bool = true) -> Self {
        Self(keepsValues: keepsValues) { $0.count == wanted.count && $0.begins(with: wanted) }
    }

    /// The events of the keys with a prefix from a position on, without values.
    static func keys(with prefix: [UInt8], from start: [UInt8]) -> Self {
        Self(keepsValues: false) { $0.begins(with: prefix) && !$0.isBefore(start) }
    }
}
