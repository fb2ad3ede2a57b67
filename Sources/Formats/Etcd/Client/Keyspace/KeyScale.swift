/// The distance between two cuts through a keyspace, so that about one page of keys is between them.
///
/// A distance is a number of steps through an alphabet at one byte position: with `depth` 20 and 3 steps, the cut after
/// `/registry/pods/ns-004/…` is `/registry/pods/ns-007`. It is at least one step, because the end of a subtree is a
/// better cut than an estimate inside it.
struct KeyScale: Sendable, Hashable {
    /// The byte position.
    let depth: Int
    /// The number of steps at that position, at least 1.
    let steps: Double
    /// The bytes at that position.
    let alphabet: KeyAlphabet

    init(depth: Int, steps: Double, alphabet: KeyAlphabet) {
        self.depth = depth
        self.steps = max(steps, 1)
        self.alphabet = alphabet
    }

    func widened(by factor: Double) -> KeyScale {
        var (depth, steps) = (depth, steps * factor)
        let size = Double(max(alphabet.count, 2))
        while steps > size, depth > 0 {
            depth -= 1
            steps /= size
        }
        return KeyScale(depth: depth, steps: min(steps, size), alphabet: alphabet)
    }

    /// A cut, and its distance as a share of the scale.
    struct Cut: Sendable, Hashable {
        /// The first key after the cut.
        let key: [UInt8]
        /// 1 for the full distance, less if the alphabet ended earlier.
        let share: Double
    }

    /// The next cut after `position`; nil if there is none before `end`.
    func cut(after position: [UInt8], before end: [UInt8]?) -> Cut? {
        // A short position is the end of a subtree, to which the depth does not apply. The cut is after the next
        // subtree.
        let isShort = position.count < depth
        let depth = isShort ? position.count - 1 : depth
        let alphabet = isShort ? KeyAlphabet(samples: [position[depth]]) : alphabet
        let index = position.count > depth ? alphabet.index(of: position[depth]) : 0
        let wholeSteps = isShort ? 1 : Int(steps)
        var key = Array(position[..<depth])
        var share = 1.0
        if index + wholeSteps < alphabet.count {
            key.append(alphabet.bytes[index + wholeSteps])
        } else {
            share = min(Double(max(alphabet.count - index, 1)) / Double(wholeSteps), 1)
            guard let carried = Self.carried(key) else { return nil }
            key = carried
        }
        if let end, !key.precedes(end) { return nil }
        return position.precedes(key) ? Cut(key: key, share: share) : nil
    }

    /// The first probable key after all keys that start with `prefix`.
    private static func carried(_ prefix: [UInt8]) -> [UInt8]? {
        var key = prefix
        while let byte = key.popLast() {
            let alphabet = KeyAlphabet(samples: [byte])
            let next = alphabet.index(of: byte) + 1
            if next < alphabet.count { return key + [alphabet.bytes[next]] }
        }
        return nil
    }
}
