import Model

/// A time on the command line: in a form that Lodestone prints, or as the duration since then.
struct PastTime: OptionValue {
    let time: Timestamp
    /// How long ago the time was when it was read, in whole seconds if it was not given as a duration.
    let age: Duration

    static let expectation: String =
        "a time such as 2026-11-21T14:00:00Z or \"2026-11-21 14:00:00\" (UTC), or a duration such as 10m"
    static let placeholder: String = "TIME"

    private static let day: Duration = .seconds(86_400)

    init?(argument: String) { self.init(argument, at: .now) }

    /// Reads an argument at a given time.
    init?(_ text: String, at now: Timestamp) {
        if let time = Timestamp(printed: text, at: now) {
            // A period that is asked for by its length must include its start.
            (self.time, age) = (time, .seconds(now.secondsSinceEpoch - time.secondsSinceEpoch + 1))
        } else if let age = Self.age(in: text), age >= .zero, age <= Self.day * (50 * 365) {
            (time, self.age) = (now - age, age)
        } else {
            return nil
        }
    }

    var argument: String { time.description }

    /// Reads a duration, or an age as tables show it: `2d5h ago`.
    private static func age(in text: String) -> Duration? {
        let text = text.hasSuffix(" ago") ? String(text.dropLast(4)) : text
        guard let unit = text.firstIndex(of: "d") else { return Duration(goText: text) }
        let rest = String(text[unit...].dropFirst())
        guard let days = UInt16(text[..<unit]), let more = rest.isEmpty ? .zero : Duration(goText: rest), more >= .zero
        else { return nil }
        return day * Int(days) + more
    }
}

extension Timestamp {
    /// Reads a time as commands, the dashboard and etcd's logs print it.
    ///
    /// `2026-11-21 14:00:00` is in UTC, as in the dashboard. Any other time needs its zone, because it could be meant as
    /// local time. `14:00:00 UTC` is the last such time until `now`.
    init?(printed argument: String, at now: Timestamp) {
        var text = argument.hasSuffix(" UTC") ? String(argument.dropLast(4)) + "Z" : argument
        let hasDate = text.dropFirst(2).first != ":"
        if !hasDate { text = String(now.description.prefix(11)) + text }
        guard text.count > 11 else { return nil }
        let (date, separator) = (String(text.prefix(10)), text.dropFirst(10).first)
        var clock = String(text.dropFirst(11).prefix { $0.isNumber || $0 == ":" || $0 == "." })
        var zone = String(text.dropFirst(11 + clock.count))
        if clock.count == 5 { clock += ":00" }
        if zone.isEmpty, separator == " " { zone = "Z" }
        // etcd writes the offset without a colon.
        if zone.count == 5 { zone.insert(":", at: zone.index(zone.startIndex, offsetBy: 3)) }
        guard separator == " " || separator == "T" || separator == "t", let time = Timestamp("\(date)T\(clock)\(zone)")
        else { return nil }
        self = hasDate || time <= now ? time : time - .seconds(86_400)
    }
}
