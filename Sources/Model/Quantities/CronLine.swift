/// The five fields of a cron line: minute, hour, day of month, month, day of week; all in UTC.
///
/// A field contains `*`, numbers, ranges, steps (`*/15`, `8-18/2`), lists of these, or names (`jan`, `mon`). 7 also
/// means Sunday, and `?` in a field for days means `*`. `@hourly`, `@daily`, `@weekly`, `@monthly` and `@yearly` are short forms. As in Vixie's cron, a day
/// must match both day fields if one of them starts with `*`, and either of them otherwise.
public struct CronLine: Sendable, Hashable, CustomStringConvertible {
    /// The original line.
    public let description: String

    private let minutes: UInt64
    private let hours: UInt64
    private let days: UInt64
    private let months: UInt64
    private let weekdays: UInt64
    private let mustFitBothDays: Bool

    /// Reads a line.
    ///
    /// - Throws: `ScheduleError`, which names the invalid field.
    public init(_ line: String) throws(ScheduleError) {
        description = line
        let text = Self.shortForms[line.lowercased()] ?? line
        let fields = text.split(whereSeparator: { $0 == " " || $0 == "\t" })
        if let first = fields.first, first == "@every" || first.contains("=") {
            let detail =
                first == "@every"
                ? "it is an interval, for which there is the field interval"
                : "\(first) is a time zone, but schedules are in UTC"
            throw ScheduleError(line: line, detail: detail)
        }
        guard fields.count == 5 else {
            throw ScheduleError(line: line, detail: "it has \(fields.count) fields instead of 5")
        }
        minutes = try CronField(.minute).parse(fields[0], of: line)
        hours = try CronField(.hour).parse(fields[1], of: line)
        // Quartz and the CronJobs of Kubernetes accept "?" here.
        let (day, weekday) = (fields[2] == "?" ? "*" : fields[2], fields[4] == "?" ? "*" : fields[4])
        days = try CronField(.day).parse(day, of: line)
        months = try CronField(.month).parse(fields[3], of: line)
        let named = try CronField(.weekday).parse(weekday, of: line)
        weekdays = named & 0x7F | named >> 7 & 1
        mustFitBothDays = day.hasPrefix("*") || weekday.hasPrefix("*")
    }

    /// The line that was probably meant if this one matches every minute of some hours; nil otherwise.
    ///
    /// `* */5 * * *` is often written for "every five hours", but means 60 times in a row.
    public var withoutBurst: String? {
        guard minutes.nonzeroBitCount == 60, hours.nonzeroBitCount < 24 else { return nil }
        let rest = description.split(whereSeparator: { $0 == " " || $0 == "\t" }).dropFirst()
        return (["0"] + rest).joined(separator: " ")
    }

    /// The first time of the schedule after a moment; nil if there is none within eight years.
    public func next(after moment: Timestamp) -> Timestamp? {
        // The first whole minute after the moment.
        let first = (moment.secondsSinceEpoch.dividedRoundingDown(by: 60) + 1) * 60
        let firstDay = first.dividedRoundingDown(by: 86400)
        // The 29th of February occurs at least once in 8 years, also around a year such as 2100.
        for day in firstDay...(firstDay + 366 * 8 + 2) where fits(CivilDate(secondsSinceEpoch: day * 86400)) {
            let start = day == firstDay ? (first - day * 86400) / 60 : 0
            for minute in start..<1440 where minutes.has(minute % 60) && hours.has(minute / 60) {
                return Timestamp(secondsSinceEpoch: day * 86400 + minute * 60)
            }
        }
        return nil
    }

    /// The next times as text, such as `2026-11-21T03:00:00Z, 2026-11-22T03:00:00Z`.
    public func times(after moment: Timestamp, count: Int) -> String {
        var times: [Timestamp] = []
        while times.count < count, let time = next(after: times.last ?? moment) { times.append(time) }
        return times.map(\.description).joined(separator: ", ")
    }

    private func fits(_ date: CivilDate) -> Bool {
        guard months.has(date.month) else { return false }
        let (day, weekday) = (days.has(date.day), weekdays.has(date.weekday))
        return mustFitBothDays ? day && weekday : day || weekday
    }

    private static let shortForms = [
        "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
        "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
    ]
}

/// The permitted values of one field of a cron line.
private struct CronField {
    enum Kind: String { case minute, hour, day = "day of month", month, weekday = "day of week" }

    private let kind: Kind
    private let range: ClosedRange<Int>
    /// Names for the numbers, starting with the first number of the range.
    private let names: [String]

    init(_ kind: Kind) {
        self.kind = kind
        switch kind {
        case .minute: (range, names) = (0...59, [])
        case .hour: (range, names) = (0...23, [])
        case .day: (range, names) = (1...31, [])
        case .month:
            range = 1...12
            names = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
        case .weekday: (range, names) = (0...7, ["sun", "mon", "tue", "wed", "thu", "fri", "sat"])
        }
    }

    /// The numbers that match a field, one bit each.
    func parse(_ field: Substring, of line: String) throws(ScheduleError) -> UInt64 {
        var bits: UInt64 = 0
        for item in field.split(separator: ",", omittingEmptySubsequences: false) {
            let parts = item.split(separator: "/", omittingEmptySubsequences: false)
            guard (1...2).contains(parts.count) else { throw wrong(field, "\"\(item)\" has more than one step", line) }
            var step = 1
            if parts.count == 2 {
                guard let number = Int(parts[1]), number > 0 else {
                    throw wrong(field, "\"\(parts[1])\" is not a step", line)
                }
                step = number
            }
            let ends = parts[0].split(separator: "-", omittingEmptySubsequences: false)
            let first: Int
            let last: Int
            if parts[0] == "*" {
                (first, last) = (range.lowerBound, range.upperBound)
            } else {
                guard (1...2).contains(ends.count) else { throw wrong(field, "\"\(item)\" is not a range", line) }
                first = try number(ends[0], field, line)
                // As in cron, a single number with a step continues to the end of the range.
                last = ends.count == 2 ? try number(ends[1], field, line) : parts.count == 2 ? range.upperBound : first
            }
            guard first <= last else { throw wrong(field, "\"\(item)\" ends before it starts", line) }
            for value in stride(from: first, through: last, by: step) { bits |= 1 << UInt64(value) }
        }
        return bits
    }

    private func number(_ text: Substring, _ field: Substring, _ line: String) throws(ScheduleError) -> Int {
        if let index = names.firstIndex(of: text.lowercased()) { return range.lowerBound + index }
        guard !text.isEmpty, text.utf8.allSatisfy({ (48...57).contains($0) }), let number = Int(text) else {
            throw wrong(field, "\"\(text)\" is not a number\(names.isEmpty ? "" : " or name")", line)
        }
        guard range.contains(number) else {
            throw wrong(field, "\(number) is not between \(range.lowerBound) and \(range.upperBound)", line)
        }
        return number
    }

    private func wrong(_ field: Substring, _ detail: String, _ line: String) -> ScheduleError {
        ScheduleError(line: line, detail: "in the \(kind.rawValue) \"\(field)\", \(detail)")
    }
}

extension UInt64 {
    fileprivate func has(_ bit: Int64) -> Bool { self >> UInt64(bit) & 1 == 1 }
}

extension Int64 {
    fileprivate func dividedRoundingDown(by divisor: Int64) -> Int64 {
        let quotient = self / divisor
        return self % divisor < 0 ? quotient - 1 : quotient
    }
}

/// A cron line that is not valid.
public struct ScheduleError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The original line.
    public let line: String
    /// The problem, as a clause without a full stop.
    public let detail: String

    /// A sentence with the line, the problem and the expected form.
    public var description: String {
        "the schedule \"\(line)\" is not valid: \(detail); "
            + "use minute, hour, day of month, month and day of week, such as \"30 2 * * 1-5\"."
    }
}
