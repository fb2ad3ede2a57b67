/// Chooses the ranges from which one page of keys is read; it makes no requests.
///
/// etcd visits every key up to the end of a range, also beyond the limit, and takes no writes meanwhile. A page
/// therefore starts with a narrow range after a known key and continues with wider ones until it is full. Without a
/// known key, the ranges end at the next fence: a key that is known from elsewhere, such as the start of a prefix.
struct KeyPagePlan {
    /// The limit from which a page belongs to a long list; a request costs as much as visiting thousands of keys.
    private static let longPage: Int = 500
    /// The number of ranges after which such a page widens them quickly.
    private static let guesses: Int = 3

    /// The first possible key that was not read yet.
    private(set) var position: [UInt8]
    /// The keys before the position, from which the distance to the next cut is estimated.
    private(set) var trail: KeyTrail
    private let end: [UInt8]?
    /// Known places in the range, in order.
    private let fences: [[UInt8]]
    /// The keys that no range passes, in order.
    private let walls: [[UInt8]]
    /// The distance to the next cut; nil without a known key.
    private var scale: KeyScale?
    /// How many fences the next range passes.
    private var stride = 1
    /// How many ranges were read.
    private var count = 0
    private var isDone: Bool
    private let limit: Int

    /// Creates a plan.
    ///
    /// - Parameters:
    ///   - range: The keys to read.
    ///   - limit: The number of keys in a page.
    ///   - after: The last key of the previous page; nil for the first page.
    ///   - trail: The keys of the previous page, if they are known.
    ///   - fences: Keys at which ranges may end, in any order.
    ///   - walls: Keys at which ranges must end, in order.
    init(
        _ range: KeyRange, limit: Int, after: [UInt8]? = nil, trail: KeyTrail = KeyTrail(), fences: [[UInt8]] = [],
        walls: [[UInt8]] = []
    ) {
        self.walls = walls
        self.limit = limit
        self.trail = trail
        self.fences = fences.sorted { $0.precedes($1) }
        end = range.upperBound
        position = range.start
        isDone = range.isEmpty
        guard let after, !after.isEmpty, !after.precedes(range.start) else { return }
        position = after + [0]
        if let end, !position.precedes(end) { isDone = true }
        scale = estimate ?? Self.subtree(at: after)
    }

    /// The next range to read; nil at the end.
    var next: KeyRange? {
        guard !isDone else { return nil }
        guard let cut else { return end.map { .range(position, before: $0) } ?? .from(position) }
        return .range(position, before: cut)
    }

    /// Continues after a range that was read completely.
    mutating func complete(_ keys: [[UInt8]]) {
        guard let cut else {
            isDone = true
            return
        }
        count += 1
        position = cut
        if !keys.isEmpty { trail.append(keys) }
        if limit >= Self.longPage, count >= Self.guesses, scale != nil {
            // Each further range is a subtree that begins twice as many bytes earlier.
            let levels: Int = 1 << min(count - Self.guesses, 20)
            scale = Self.subtree(at: Array(cut.prefix(max(cut.count - levels, 1))))
            return
        }
        if let estimate, !keys.isEmpty {
            scale = estimate
            return
        }
        guard let former = scale else {
            stride = min(stride * 2, 64)
            return
        }
        // One subtree, then eight, then the next higher level: the neighbours may have far more keys. Long keys would
        // need too many levels, so later steps leave some out.
        var subtree = Self.subtree(at: Array(cut.prefix(max(cut.count - max(count - 64, 0) / 8, 1))))
        if former.depth == subtree.depth, !fences.contains(cut) {
            subtree = KeyScale(depth: subtree.depth, steps: former.steps * 8, alphabet: subtree.alphabet)
        }
        scale = subtree
    }

    /// Where the next range ends; nil for the end of the keys.
    private var cut: [UInt8]? {
        let guess: [UInt8]? = guess
        guard let wall = walls.first(where: position.precedes), (guess ?? end).map(wall.precedes) ?? true else {
            return guess
        }
        return wall
    }

    /// Where the next range ends by fences and density; nil for the end of the keys.
    private var guess: [UInt8]? {
        let ahead = fences.drop { !position.precedes($0) }.prefix { fence in end.map(fence.precedes) ?? true }
        guard let scale else { return ahead.prefix(stride).last }
        let cut = scale.cut(after: position, before: end)?.key
        // A range never passes a fence unseen: a large prefix may begin there.
        guard let fence = ahead.first, cut.map(fence.precedes) ?? true else { return cut }
        return fence
    }

    /// The distance with one page of keys, by the density of the keys before; nil if too few are known.
    private var estimate: KeyScale? {
        trail.scale(wanted: limit + limit / 2, most: limit * 8) { $0.cut(after: position, before: end) != nil }
    }

    private static func subtree(at key: [UInt8]) -> KeyScale {
        KeyScale(depth: key.count - 1, steps: 1, alphabet: KeyAlphabet(samples: key.suffix(1)))
    }
}
