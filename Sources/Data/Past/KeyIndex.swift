/// The result of a pass, from which pages are served.
struct KeyIndex<Item: Sendable>: Sendable {
    /// What the pass selected; an index serves only equal requests.
    let subject: [String]
    private let start: [UInt8]
    private let end: [UInt8]?
    private let items: [(key: [UInt8], value: Item)]

    init<Collected>(_ window: KeyWindow<Collected>, of subject: [String], _ finish: (Collected) -> Item) {
        (self.subject, start, end) = (subject, window.start, window.end)
        items = window.sorted.map { ($0.key, finish($0.value)) }
    }

    /// Reads a page from an index, and replaces the index by those of further passes where it has no answer.
    static func page(
        from first: [UInt8], limit: Int, of subject: [String], in kept: inout KeyIndex?,
        pass: ([UInt8]) async throws -> KeyIndex
    ) async throws -> (items: [(key: [UInt8], value: Item)], hasMore: Bool) {
        var found: [(key: [UInt8], value: Item)] = []
        var position: [UInt8]? = first
        // One item more than the page has shows whether another page follows.
        while let start = position, found.count <= limit {
            if !(kept?.covers(start, of: subject) ?? false) {
                // Two indexes are never in memory together.
                kept = nil
                kept = try await pass(start)
            }
            found += kept?.items(from: start).prefix(limit + 1 - found.count) ?? []
            position = kept?.end
        }
        return (Array(found.prefix(limit)), found.count > limit)
    }

    private func covers(_ key: [UInt8], of subject: [String]) -> Bool {
        subject == self.subject && !key.isBefore(start) && end.map(key.isBefore) ?? true
    }

    private func items(from key: [UInt8]) -> ArraySlice<(key: [UInt8], value: Item)> {
        var (low, high) = (0, items.count)
        while low < high {
            let middle = (low + high) / 2
            if items[middle].key.isBefore(key) { low = middle + 1 } else { high = middle }
        }
        return items[low...]
    }
}
