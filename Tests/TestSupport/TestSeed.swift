import Glibc
import Synchronization

/// The one seed of a test run, from which all its random numbers follow.
///
/// `scripts/test --seed N` sets it, and prints it with each failure.
public enum TestSeed {
    private static let value: UInt64 = getenv("LODESTONE_SEED").flatMap { UInt64(String(cString: $0)) } ?? 1
    private static let streams: Mutex<[String: SeededRandom]> = Mutex([:])

    /// The seed of one purpose; it does not depend on the other tests of the run.
    public static func of(_ purpose: String) -> UInt64 {
        purpose.utf8.reduce(value) { seed, byte in
            var mixer = SeededRandom(seed: seed ^ UInt64(byte))
            return mixer.next()
        }
    }

    /// A generator for the calling line; each call from this line gets the next one.
    public static func generator(file: String = #fileID, line: Int = #line) -> SeededRandom {
        let place = "\(file):\(line)"
        return SeededRandom(seed: streams.withLock { $0[place, default: SeededRandom(seed: of(place))].next() })
    }

    /// The next number of the calling line.
    public static func draw<Number: FixedWidthInteger>(
        _ range: Range<Number>, file: String = #fileID, line: Int = #line
    ) -> Number {
        var random = generator(file: file, line: line)
        return Number.random(in: range, using: &random)
    }

    /// The next number of the calling line.
    public static func draw<Number: FixedWidthInteger>(
        _ range: ClosedRange<Number>, file: String = #fileID, line: Int = #line
    ) -> Number {
        var random = generator(file: file, line: line)
        return Number.random(in: range, using: &random)
    }

    /// The next order of the calling line.
    public static func shuffle<Element>(_ elements: [Element], file: String = #fileID, line: Int = #line) -> [Element] {
        var random = generator(file: file, line: line)
        return elements.shuffled(using: &random)
    }
}
