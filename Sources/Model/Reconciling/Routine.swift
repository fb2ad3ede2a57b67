/// Restores old values in a new status where only figures changed; a difference that remains is worth an event and a
/// write.
public enum Routine {
    /// Restores the old value, unless the value was added or removed.
    public static func keep<Figure>(_ old: Figure?, in new: inout Figure?) {
        if old != nil, new != nil { new = old }
    }

    /// Restores the old sentence if only its figures changed.
    public static func keep(wordingOf old: String, in new: inout String) {
        if new != old, isSame(old, new) { new = old }
    }

    /// Restores the old sentences of conditions if only their figures changed.
    public static func keep(wordingOf old: [Condition], in new: inout [Condition]) {
        guard old.count == new.count else { return }
        for (index, before) in old.enumerated() where before.type == new[index].type {
            keep(wordingOf: before.message, in: &new[index].message)
        }
    }

    /// Whether two sentences differ only in their numbers.
    ///
    /// Each result of each inspection comes here, so the bytes are compared in one pass.
    public static func isSame(_ old: String, _ new: String) -> Bool {
        var (left, right) = (old.utf8.makeIterator(), new.utf8.makeIterator())
        while true {
            let byte = nextOfWords(&left)
            guard byte == nextOfWords(&right) else { return false }
            guard byte != nil else { return true }
        }
    }

    /// The next byte that is not part of a number.
    private static func nextOfWords(_ bytes: inout String.UTF8View.Iterator) -> UInt8? {
        while let byte = bytes.next() {
            let isFigure = (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) || byte == UInt8(ascii: ".")
            if !isFigure { return byte }
        }
        return nil
    }
}
