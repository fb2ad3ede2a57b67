import CPlatform
import Glibc

/// A time in UTC with nanoseconds, in the text format of RFC 3339.
public struct Timestamp: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// Nanoseconds since 1970-01-01T00:00:00Z, without leap seconds, as in Unix time.
    public var nanosecondsSinceEpoch: Int64

    /// Creates a time from nanoseconds since the epoch.
    public init(nanosecondsSinceEpoch: Int64) {
        self.nanosecondsSinceEpoch = nanosecondsSinceEpoch
    }

    /// Creates a time from whole seconds since the epoch.
    ///
    /// A time before 1678 or after 2262 becomes the earliest or latest possible one; certificates may contain such
    /// times.
    public init(secondsSinceEpoch: Int64) {
        let range = Int64.min / 1_000_000_000 + 1...Int64.max / 1_000_000_000
        nanosecondsSinceEpoch = min(max(secondsSinceEpoch, range.lowerBound), range.upperBound) * 1_000_000_000
    }

    /// The present time by the machine's clock.
    public static var now: Timestamp {
        Timestamp(nanosecondsSinceEpoch: lodestone_wall_clock_nanoseconds())
    }

    /// Whole seconds since the epoch, rounded down.
    public var secondsSinceEpoch: Int64 {
        nanosecondsSinceEpoch >= 0
            ? nanosecondsSinceEpoch / 1_000_000_000 : (nanosecondsSinceEpoch + 1) / 1_000_000_000 - 1
    }

    /// This time without its fraction of a second, as in most times of Kubernetes.
    public var wholeSeconds: Timestamp { Timestamp(secondsSinceEpoch: secondsSinceEpoch) }

    /// The first whole second that is not earlier.
    package var nextWholeSecond: Timestamp { self == wholeSeconds ? self : wholeSeconds + .seconds(1) }

    /// A result before 1678 or after 2262 becomes the earliest or latest possible time.
    public static func + (moment: Timestamp, duration: Duration) -> Timestamp {
        moment.adding(duration.nanoseconds)
    }

    public static func - (moment: Timestamp, duration: Duration) -> Timestamp {
        moment.adding(-duration.nanoseconds)
    }

    private func adding(_ nanoseconds: Int64) -> Timestamp {
        let (sum, overflows): (Int64, Bool) = nanosecondsSinceEpoch.addingReportingOverflow(nanoseconds)
        return overflows
            ? Timestamp(secondsSinceEpoch: nanoseconds < 0 ? .min : .max) : Timestamp(nanosecondsSinceEpoch: sum)
    }

    public static func - (later: Timestamp, earlier: Timestamp) -> Duration {
        let (end, start): (Int64, Int64) = (later.nanosecondsSinceEpoch, earlier.nanosecondsSinceEpoch)
        let (difference, overflows): (Int64, Bool) = end.subtractingReportingOverflow(start)
        return overflows ? Duration.nanoseconds(end) - Duration.nanoseconds(start) : .nanoseconds(difference)
    }

    public static func < (left: Timestamp, right: Timestamp) -> Bool {
        left.nanosecondsSinceEpoch < right.nanosecondsSinceEpoch
    }

    /// The time in whole seconds: `2026-11-21T05:00:00Z`.
    public var description: String { text(fractionDigits: 0) }

    /// The time with 0 to 9 fractional digits.
    ///
    /// Each record has several times, and `strftime` alone takes longer than all of this.
    public func text(fractionDigits: Int) -> String {
        let date = CivilDate(secondsSinceEpoch: secondsSinceEpoch)
        var text: [UInt8] = []
        text.reserveCapacity(32)
        func add(_ number: Int64, from highest: Int64, then sign: Unicode.Scalar) {
            var place: Int64 = highest
            while place > 0 {
                text.append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: number / place % 10))
                place /= 10
            }
            text.append(UInt8(ascii: sign))
        }
        add(date.year, from: 1000, then: "-")
        add(date.month, from: 10, then: "-")
        add(date.day, from: 10, then: "T")
        add(date.hour, from: 10, then: ":")
        add(date.minute, from: 10, then: ":")
        add(date.second, from: 10, then: fractionDigits > 0 ? "." : "Z")
        if fractionDigits > 0 {
            add(nanosecondsSinceEpoch &- secondsSinceEpoch &* 1_000_000_000, from: 100_000_000, then: "Z")
            text.removeSubrange(20 + min(fractionDigits, 9)..<29)
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// Parses RFC 3339 with any time zone; nil if the text is invalid, or the time is before 1685 or after 2255.
    ///
    /// `Date` would drop nanoseconds, and `strptime` accepts missing digits and 31 February.
    public init?(_ text: String) {
        let bytes = Array(text.utf8)
        guard bytes.count >= 20, bytes[4] == UInt8(ascii: "-"), bytes[7] == UInt8(ascii: "-"),
            bytes[10] | 0x20 == UInt8(ascii: "t"), bytes[13] == UInt8(ascii: ":"), bytes[16] == UInt8(ascii: ":")
        else { return nil }
        func number(_ range: Range<Int>) -> Int64? {
            guard range.upperBound <= bytes.count else { return nil }
            return bytes[range].reduce(Int64?(0)) { total, byte in
                guard let total, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
                return total * 10 + Int64(byte - UInt8(ascii: "0"))
            }
        }
        guard let year = number(0..<4), let month = number(5..<7), let day = number(8..<10),
            let hour = number(11..<13), let minute = number(14..<16), let second = number(17..<19),
            (1...12).contains(month), hour < 24, minute < 60, second < 61
        else { return nil }
        let midnight: Int64 = CivilDate.daysSinceEpoch(year: year, month: month, day: day) * 86400
        guard (1...28).contains(day) || CivilDate(secondsSinceEpoch: midnight).day == day else { return nil }
        var index = 19
        var nanoseconds: Int64 = 0
        if bytes[index] == UInt8(ascii: ".") {
            let digits = bytes[(index + 1)...].prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            guard (1...9).contains(digits.count), let fraction = number(digits.startIndex..<digits.endIndex) else {
                return nil
            }
            nanoseconds = (digits.count..<9).reduce(fraction) { total, _ in total * 10 }
            index = digits.endIndex
        }
        var offset: Int64 = 0
        guard index < bytes.count else { return nil }
        switch bytes[index] {
        case UInt8(ascii: "Z"), UInt8(ascii: "z"): guard index + 1 == bytes.count else { return nil }
        case UInt8(ascii: "+"), UInt8(ascii: "-"):
            guard bytes.count == index + 6, bytes[index + 3] == UInt8(ascii: ":"),
                let hours = number(index + 1..<index + 3), let minutes = number(index + 4..<index + 6)
            else { return nil }
            offset = (hours * 3600 + minutes * 60) * (bytes[index] == UInt8(ascii: "+") ? 1 : -1)
        default: return nil
        }
        let seconds = midnight + hour * 3600 + minute * 60 + second
        // Nanoseconds in 64 bits cover the years 1678 to 2262.
        guard (seconds - offset).magnitude < 9_000_000_000 else { return nil }
        nanosecondsSinceEpoch = (seconds - offset) * 1_000_000_000 + nanoseconds
    }
}

extension Timestamp: FieldValue {
    /// Text in the format `date-time`.
    public static var schema: Schema { Schema(.string(oneOf: [], format: "date-time")) }

    /// Decodes RFC 3339.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Timestamp? {
        guard case .string(let text) = value else {
            decoding.mismatch(expected: "a time like \"2026-11-21T05:00:00Z\"", found: value)
            return nil
        }
        if let moment = Timestamp(text) { return moment }
        decoding.problem(
            .invalid, "\"\(text)\" is not a time between 1685 and 2255; write it like \"2026-11-21T05:00:00Z\"")
        return nil
    }

    /// RFC 3339 in whole seconds, or with milliseconds if the time has a fraction.
    public var encoded: Value {
        .string(nanosecondsSinceEpoch % 1_000_000_000 == 0 ? description : text(fractionDigits: 3))
    }
}

/// A date and time of the proleptic Gregorian calendar in UTC.
///
/// libc converts only the date, and at noon, because it counts leap seconds if the machine's zone is below `right/`.
public struct CivilDate: Sendable, Hashable {
    public var year: Int64
    /// The month, from 1.
    public var month: Int64
    /// The day of the month, from 1.
    public var day: Int64
    /// The hour, from 0.
    public var hour: Int64
    public var minute: Int64
    public var second: Int64
    /// The day of the week, from Sunday, 0.
    public var weekday: Int64

    /// Creates the date of a time.
    public init(secondsSinceEpoch: Int64) {
        let rest: Int64 = (secondsSinceEpoch % 86400 + 86400) % 86400
        var noon: time_t = time_t(secondsSinceEpoch - rest + 43200)
        var date: tm = tm()
        gmtime_r(&noon, &date)
        year = Int64(date.tm_year) + 1900
        month = Int64(date.tm_mon) + 1
        day = Int64(date.tm_mday)
        hour = rest / 3600
        minute = rest / 60 % 60
        second = rest % 60
        weekday = Int64(date.tm_wday)
    }

    /// The number of days from 1970-01-01 to a date; a day after the end of its month counts on into the next.
    public static func daysSinceEpoch(year: Int64, month: Int64, day: Int64) -> Int64 {
        var date: tm = tm()
        date.tm_year = Int32(clamping: year - 1900)
        date.tm_mon = Int32(clamping: month - 1)
        date.tm_mday = Int32(clamping: day)
        date.tm_hour = 12
        return Int64(timegm(&date) - 43200) / 86400
    }
}
