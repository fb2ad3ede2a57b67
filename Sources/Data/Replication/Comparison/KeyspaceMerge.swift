internal import Etcd
import Threads
import Glibc

/// Reads the keys of a source and a destination in parallel, in constant memory.
///
/// Both sides deliver pages in key order. A part of a selection changes only the prefix of keys, so the order without
/// the prefix is the same on both sides.
struct KeyspaceMerge {
    /// A key on both sides.
    ///
    /// One of them may be missing.
    struct Pair {
        let source: KeyValueView?
        /// The key at the destination.
        let target: KeyValueView?
    }

    /// One side: its current page and the position in it.
    private struct Side {
        let pages: KeyspacePages
        /// The length of the prefix that is ignored.
        let dropped: Int
        var page: RangePage?
        var index = 0
        var hasEnded = false

        /// Reads the next page if the current one is finished.
        ///
        /// Returns the page if it is new.
        mutating func refill() async throws -> RangePage? {
            guard !hasEnded, page.map({ index >= $0.keyCount }) ?? true else { return nil }
            index = 0
            page = try await pages.next()
            hasEnded = page == nil
            return page
        }
    }

    private var source: Side
    private var target: Side

    /// Creates a merge of the pages of both sides, for one part of a selection.
    init(source: KeyspacePages, target: KeyspacePages, _ item: KeySelection.Item) {
        self.source = Side(pages: source, dropped: item.prefix.count)
        self.target = Side(pages: target, dropped: item.target.count)
    }

    /// Reads the next pages if necessary.
    ///
    /// - Parameter arrived: receives every new page of the source before its keys are visited.
    /// - Returns: false at the end.
    /// - Throws: the errors of the readers and of `arrived`.
    mutating func advance(_ arrived: (RangePage) async throws -> Void) async throws -> Bool {
        if let page = try await source.refill() { try await arrived(page) }
        _ = try await target.refill()
        return !(source.hasEnded && target.hasEnded)
    }

    /// Visits keys until one of the pages is finished.
    mutating func visit(_ body: (Pair) -> Void) {
        Self.with(source.page) { left in
            Self.with(target.page) { right in
                var (i, j) = (source.index, target.index)
                defer { (source.index, target.index) = (i, j) }
                while i < left.count || j < right.count {
                    // If one side has more pages but no more keys here, the next key is unknown.
                    if i == left.count, !source.hasEnded { return }
                    if j == right.count, !target.hasEnded { return }
                    let order =
                        i == left.count
                        ? 1
                        : j == right.count
                            ? -1 : Self.order(left[i].key, source.dropped, right[j].key, target.dropped)
                    body(Pair(source: order <= 0 ? left[i] : nil, target: order >= 0 ? right[j] : nil))
                    if order <= 0 { i += 1 }
                    if order >= 0 { j += 1 }
                }
            }
        }
    }

    private static func with(_ page: RangePage?, _ body: ([KeyValueView]) -> Void) {
        guard let page else { return body([]) }
        page.withKeyValues(body)
    }

    private static func order(
        _ left: UnsafeRawBufferPointer, _ leftDropped: Int, _ right: UnsafeRawBufferPointer, _ rightDropped: Int
    ) -> Int {
        let (a, b) = (left.dropFirst(leftDropped), right.dropFirst(rightDropped))
        let common = min(a.count, b.count)
        if common > 0, let first = UnsafeRawBufferPointer(rebasing: a).baseAddress,
            let second = UnsafeRawBufferPointer(rebasing: b).baseAddress
        {
            let order = Int(memcmp(first, second, common))
            if order != 0 { return order }
        }
        return a.count - b.count
    }
}

extension UnsafeRawBufferPointer {
    /// Whether both buffers contain the same bytes.
    func isSame(as other: UnsafeRawBufferPointer) -> Bool {
        guard count == other.count else { return false }
        guard count > 0, let first = baseAddress, let second = other.baseAddress else { return true }
        return memcmp(first, second, count) == 0
    }
}
