import Glibc

/// Makes and compares megabytes; `map` and `==` need seconds for that in a debug build.
public enum SampleBytes {
    /// Bytes without repetitions, so that all their parts differ.
    public static func make(_ count: Int, seed: UInt64 = 1) -> [UInt8] {
        let words = UnsafeMutablePointer<UInt64>.allocate(capacity: count / 8 + 1)
        defer { words.deallocate() }
        var (state, index) = (seed, 0)
        while index <= count / 8 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            words[index] = state
            index += 1
        }
        return [UInt8](UnsafeRawBufferPointer(start: words, count: count))
    }

    /// Whether both have the same bytes.
    public static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count && memcmp(left, right, left.count) == 0
    }
}
