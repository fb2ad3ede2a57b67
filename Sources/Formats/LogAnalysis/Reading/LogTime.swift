import Model

/// Reads times and durations as nanoseconds.
///
/// `Timestamp` and `Duration` parse strings. That is too slow for every line, and logs have more forms than RFC 3339.
/// `strptime` reads no fractions and needs a C string, so libc only counts the days.
enum LogTime {
    static let millisecond: Int64 = 1_000_000
    static let second: Int64 = 1_000_000_000
    /// Longer durations are damaged text; the limit keeps sums and differences in range.
    private static let longest: Double = 30 * 86_400e9

    /// Reads a date with a time from the start: `2026-12-26T11:38:12.218Z` or `2026/12/26 11:38:12`.
    ///
    /// The zone can be `Z`, `+0800` or `+08:00`. A time without a zone is taken as UTC. The limits of the year keep
    /// differences in range.
    static func take(_ text: inout Bytes) -> Int64? {
        guard text.count >= 19, text[4] == text[7], text[4].isAscii("-") || text[4] == .slash,
            let century = pair(text, 0), let year = pair(text, 2), let month = pair(text, 5), let day = pair(text, 8),
            (1969...2199).contains(century * 100 + year), (1...12).contains(month)
        else { return nil }
        var rest = text.dropFirst(11)
        guard let clock = takeClock(&rest) else { return nil }
        var seconds = CivilDate.daysSinceEpoch(year: century * 100 + year, month: month, day: day) * 86_400
        // Go's own format has a space before the zone.
        var zone = rest[0] == .space ? rest.dropFirst() : rest
        if rest[0].isAscii("Z") {
            rest.start += 1
        } else if zone[0].isAscii("+") || zone[0].isAscii("-"), let hours = pair(zone, 1) {
            let sign: Int64 = zone[0].isAscii("+") ? 1 : -1
            zone = zone.dropFirst(zone[3] == .colon ? 4 : 3)
            let minutes = pair(zone, 0)
            seconds -= sign * (hours * 3600 + (minutes ?? 0) * 60)
            rest = zone.dropFirst(minutes == nil ? 0 : 2)
        }
        text = rest
        return seconds * second + clock
    }

    /// The time in a field of zap: a date, or seconds since 1970.
    static func time(_ text: Bytes) -> Int64? {
        var rest = text
        if let time = take(&rest) { return time }
        guard let seconds = rest.takeNumber(), (100_000_000..<7_000_000_000).contains(seconds) else { return nil }
        return seconds * second + takeFraction(&rest)
    }

    /// The time of syslog, `Dec 26 11:38:12`, in the last year in which it is not after tomorrow.
    static func syslog(_ text: Bytes, now: Timestamp) -> Int64? {
        let months: StaticString = "JanFebMarAprMayJunJulAugSepOctNovDec"
        let names = Bytes(months.utf8Start, months.utf8Start + months.utf8CodeUnitCount)
        var rest = text
        let name = rest.takeWord()
        guard name.count == 3, let month = (0..<12).first(where: { names.dropFirst($0 * 3).hasPrefix(name) }),
            let day = rest.takeWord().number, day <= 31, let clock = takeClock(&rest)
        else { return nil }
        func time(in year: Int64) -> Int64 {
            CivilDate.daysSinceEpoch(year: year, month: Int64(month + 1), day: day) * 86_400 * second + clock
        }
        let tomorrow = now + .seconds(86_400)
        let year = CivilDate(secondsSinceEpoch: tomorrow.secondsSinceEpoch).year
        return time(in: year) <= tomorrow.nanosecondsSinceEpoch ? time(in: year) : time(in: year - 1)
    }

    /// The duration at the start: `1m2.5s` as Go writes it, or a number of seconds.
    static func duration(_ text: Bytes) -> Int64? {
        var (rest, total): (Bytes, Double?) = (text, nil)
        while let whole = rest.takeNumber() {
            let amount = Double(whole) + Double(takeFraction(&rest)) / 1e9
            total = (total ?? 0) + amount * takeUnit(&rest)
        }
        return total.flatMap { $0 <= longest ? Int64($0.rounded()) : nil }
    }

    private static func takeUnit(_ rest: inout Bytes) -> Double {
        if rest.skip("ms") { return 1e6 }
        if rest.skip("ns") { return 1 }
        if rest.isEmpty || rest[0].isAscii("s") || rest[0].isAscii("m") || rest[0].isAscii("h") {
            defer { rest = rest.dropFirst() }
            return rest[0].isAscii("h") ? 3600e9 : rest[0].isAscii("m") ? 60e9 : 1e9
        }
        // Programs that copy logs escape the letter of `µs`, or convert it to other characters.
        var micro = rest.prefix(8)
        micro.take { !$0.isAscii("s") }
        guard !micro.isEmpty else { return .infinity }
        rest.start = micro.start + 1
        return 1e3
    }

    /// Reads `11:38:12.218` as the time since midnight.
    private static func takeClock(_ rest: inout Bytes) -> Int64? {
        guard rest[2] == .colon, rest[5] == .colon, let hour = pair(rest, 0), let minute = pair(rest, 3),
            let seconds = pair(rest, 6)
        else { return nil }
        rest.start += 8
        return (hour * 3600 + minute * 60 + seconds) * second + takeFraction(&rest)
    }

    /// Reads `.218` as billionths.
    private static func takeFraction(_ rest: inout Bytes) -> Int64 {
        guard rest[0].isAscii(".") else { return 0 }
        rest.start += 1
        let digits = rest.take { $0.isDigit }
        var fraction: Int64 = 0
        for offset in 0..<9 { fraction = fraction &* 10 &+ (offset < digits.count ? Int64(digits[offset] &- 0x30) : 0) }
        return fraction
    }

    @inline(__always)
    private static func pair(_ text: Bytes, _ offset: Int) -> Int64? {
        let (tens, ones) = (text[offset], text[offset + 1])
        return tens.isDigit && ones.isDigit ? Int64(tens &- 0x30) &* 10 &+ Int64(ones &- 0x30) : nil
    }
}
