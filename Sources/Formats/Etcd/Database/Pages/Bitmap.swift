/// A set of small numbers, stored as one bit each.
struct Bitmap: Equatable {
    private var words: [UInt64] = []
    private(set) var count = 0

    /// Adds a number.
    ///
    /// Returns false if it was already in the set.
    @discardableResult
    mutating func insert(_ number: Int) -> Bool {
        let word = number >> 6
        if word >= words.count {
            words.append(contentsOf: repeatElement(0, count: max(word + 1 - words.count, words.count)))
        }
        let bit: UInt64 = 1 << (number & 63)
        guard words[word] & bit == 0 else { return false }
        words[word] |= bit
        count += 1
        return true
    }

    /// Removes a number, if it is in the set.
    mutating func remove(_ number: Int) {
        guard contains(number) else { return }
        words[number >> 6] &= ~(1 << (number & 63))
        count -= 1
    }

    func contains(_ number: Int) -> Bool {
        let word = number >> 6
        return word < words.count && words[word] & (1 << (number & 63)) != 0
    }
}
