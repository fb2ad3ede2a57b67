/// Compares secrets so that the duration does not reveal where they differ.
public enum ConstantTime {
    /// Whether two byte strings are equal.
    ///
    /// The duration depends only on their lengths.
    ///
    /// To hide the lengths too, compare digests: all of them have the same length.
    public static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        guard left.count == right.count else { return false }
        var difference: UInt8 = 0
        for index in left.indices {
            difference |= left[index] ^ right[index]
        }
        return difference == 0
    }
}
