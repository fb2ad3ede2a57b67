/// Random bytes for keys, tokens and identifiers.
public enum RandomBytes {
    /// Returns `count` bytes from the random generator of the kernel (`getrandom`).
    public static func make(count: Int) -> [UInt8] {
        var generator = SystemRandomNumberGenerator()
        var bytes: [UInt8] = []
        bytes.reserveCapacity(count)
        while bytes.count < count {
            withUnsafeBytes(of: generator.next() as UInt64) { bytes.append(contentsOf: $0.prefix(count - bytes.count)) }
        }
        return bytes
    }
}
