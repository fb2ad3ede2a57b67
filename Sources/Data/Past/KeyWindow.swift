/// Collects items for the first keys from a position on, from events that arrive in any order of keys.
///
/// Backups and the log are ordered by revision. When the items outgrow the budget, the window forgets its later keys
/// and ignores them from then on. It is therefore complete up to ``end``, and another pass continues there.
struct KeyWindow<Item: Sendable>: Sendable {
    /// The memory of an entry without its bytes.
    private static var overhead: Int { 200 }

    /// The first possible key.
    let start: [UInt8]
    /// The first key that is ignored; nil if the window has all keys.
    private(set) var end: [UInt8]?
    private var items: [[UInt8]: Item] = [:]
    private var size: Int = 0
    private let budget: Int
    private let weight: @Sendable (Item) -> Int

    /// Creates an empty window; `weight` gives the bytes that an item holds.
    init(from start: [UInt8] = [], budget: Int, weight: @escaping @Sendable (Item) -> Int = { _ in 0 }) {
        (self.start, self.budget, self.weight) = (start, budget, weight)
    }

    /// Changes, adds or removes the item of a key, unless the key is outside the window.
    mutating func update(_ key: UnsafeRawBufferPointer, _ change: (inout Item?) -> Void) {
        guard !key.isBefore(start), end.map(key.isBefore) ?? true else { return }
        let name = Array(key)
        var item = items.removeValue(forKey: name)
        size -= item.map { cost(name, $0) } ?? 0
        change(&item)
        guard let item else { return }
        items[name] = item
        size += cost(name, item)
        if size > budget { shrink() }
    }

    /// The items, in the order of their keys.
    var sorted: [(key: [UInt8], value: Item)] { items.sorted { $0.key.isBefore($1.key) } }

    private func cost(_ key: [UInt8], _ item: Item) -> Int { Self.overhead + key.count + weight(item) }

    private mutating func shrink() {
        var keys = items.keys.sorted { $0.isBefore($1) }
        while keys.count > 1, size > budget / 3 * 2, let last = keys.popLast() {
            size -= items.removeValue(forKey: last).map { cost(last, $0) } ?? 0
            end = last
        }
    }
}
