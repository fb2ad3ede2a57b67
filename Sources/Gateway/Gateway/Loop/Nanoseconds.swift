import Glibc

extension Int64 {
    /// A millisecond in nanoseconds, the unit of all times in the gateway.
    static var millisecond: Int64 { 1_000_000 }
    /// A second in nanoseconds.
    static var second: Int64 { 1_000_000_000 }

    /// The time of a clock that never goes back, in nanoseconds.
    static var monotonic: Int64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Int64(time.tv_sec) * .second + Int64(time.tv_nsec)
    }
}

extension Duration {
    /// The nanoseconds, from 0 to a year, so that a sum with an instant cannot overflow.
    var clampedNanoseconds: Int64 {
        let parts = min(max(self, .zero), .seconds(366 * 86_400)).components
        return parts.seconds * .second + parts.attoseconds / 1_000_000_000
    }
}
