/// A sample of the last keys that were read, and how many keys are between them.
struct KeyTrail: Sendable {
    private struct Mark: Sendable {
        let key: [UInt8]
        /// How many keys of the trail there are up to and including this one.
        let count: Int
    }

    /// About three pages, which is enough to see the next higher level.
    private static let capacity = 128
    /// The bytes that are kept of a key.
    ///
    /// No cut is longer, so it fits into one request with the longest key: etcd allows 512 KiB beside that.
    private static let longestMark: Int = 32 << 10
    private var marks: [Mark] = []

    /// Adds the sample of the next page.
    mutating func append(_ page: KeyspacePlan.Page) {
        let before = marks.last?.count ?? 0
        for (index, key) in page.sample.enumerated() {
            let kept: [UInt8] = key.count > Self.longestMark ? Array(key[..<Self.longestMark]) : key
            marks.append(Mark(key: kept, count: before + page.keyCount * (index + 1) / page.sample.count))
        }
        marks.removeFirst(max(marks.count - Self.capacity, 0))
    }

    /// The widest scale that the trail supports; nil if the trail is too short.
    ///
    /// The scale has about `wanted` keys between cuts and at most `most` keys in one step, and `isUsable` accepts it.
    func scale(wanted: Int, most: Int, where isUsable: (KeyScale) -> Bool) -> KeyScale? {
        var narrowest: KeyScale?
        var size = marks.count
        guard let last = marks.last?.key, let total = marks.last?.count else { return nil }
        while size >= 2 {
            let window = marks.suffix(size)
            size /= 2
            guard let (depth, distance, alphabet) = Self.distance(window) else { continue }
            let keys = Double((window.last?.count ?? 0) - (window.first?.count ?? 0))
            let perStep = max(keys / distance, 1)
            // If the last step already has more keys than the average, the keys become denser there.
            let current = window.first { $0.key.starts(with: last.prefix(depth + 1)) }?.count ?? total
            if Double(total - current) > perStep * 1.5 { continue }
            let scale = KeyScale(depth: depth, steps: Double(wanted) / perStep, alphabet: alphabet)
            guard isUsable(scale) else { continue }
            if perStep <= Double(most) { return scale }
            narrowest = scale
        }
        return narrowest
    }

    /// The first position where the first and the last key differ, and the number of steps between them.
    private static func distance(_ window: ArraySlice<Mark>) -> (depth: Int, steps: Double, alphabet: KeyAlphabet)? {
        guard let first = window.first?.key, let last = window.last?.key, first != last else { return nil }
        var depth = 0
        while depth < first.count, depth < last.count, first[depth] == last[depth] { depth += 1 }
        let alphabet = KeyAlphabet(samples: window.compactMap { $0.key.count > depth ? $0.key[depth] : nil })
        let next = KeyAlphabet(samples: window.compactMap { $0.key.count > depth + 1 ? $0.key[depth + 1] : nil })
        func position(_ key: [UInt8]) -> Double {
            guard key.count > depth else { return 0 }
            let part = key.count > depth + 1 ? Double(next.index(of: key[depth + 1])) / Double(next.count) : 0
            return Double(alphabet.index(of: key[depth])) + part
        }
        return (depth, max(position(last) - position(first), 0.01), alphabet)
    }
}

extension KeyTrail {
    /// Adds the keys of a range that was read completely.
    mutating func append(_ keys: [[UInt8]]) {
        let step = max(keys.count / 40, 1)
        let sample = stride(from: keys.count - 1, through: 0, by: -step).reversed().map { keys[$0] }
        append(KeyspacePlan.Page(keyCount: keys.count, count: Int64(keys.count), byteCount: 0, sample: sample))
    }
}
