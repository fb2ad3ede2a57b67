/// The bytes that keys probably have at one position.
///
/// The alphabet determines only where a keyspace is split, not which keys are read: keys with other bytes are also
/// between two cuts. A good estimate avoids requests for empty ranges.
struct KeyAlphabet: Sendable, Hashable {
    /// Groups of bytes that usually occur together in keys.
    private struct Classes: OptionSet, Hashable {
        let rawValue: UInt8
        static let digits = Classes(rawValue: 1)
        static let upper = Classes(rawValue: 2)
        static let lower = Classes(rawValue: 4)
        static let punctuation = Classes(rawValue: 8)
        static let binary = Classes(rawValue: 16)

        init(rawValue: UInt8) { self.rawValue = rawValue }

        init(of byte: UInt8) {
            self =
                switch byte {
                case UInt8(ascii: "0")...UInt8(ascii: "9"): .digits
                case UInt8(ascii: "A")...UInt8(ascii: "Z"): .upper
                case UInt8(ascii: "a")...UInt8(ascii: "z"): .lower
                case 0x20...0x7e: .punctuation
                default: .binary
                }
        }
    }

    /// The bytes in order.
    let bytes: [UInt8]

    /// Creates the alphabet from sample bytes at one position.
    init(samples: some Sequence<UInt8>) {
        var classes: Classes = []
        for byte in samples { classes.insert(Classes(of: byte)) }
        if classes.isEmpty || classes.contains(.binary) {
            bytes = Array(0...255)
        } else if classes.contains(.punctuation) {
            bytes = Array(0x20...0x7e)
        } else {
            bytes = (UInt8(0x20)...0x7e).filter { classes.contains(Classes(of: $0)) }
        }
    }

    /// The number of bytes.
    var count: Int { bytes.count }

    /// The position of `byte` in the alphabet, or where it would be inserted.
    func index(of byte: UInt8) -> Int {
        bytes.firstIndex { $0 >= byte } ?? bytes.count
    }
}
