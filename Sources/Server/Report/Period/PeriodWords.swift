import Inspectors
import Model

/// Writes the times, durations and names of one report.
struct PeriodWords {
    /// The period that was asked for.
    let period: TimeSpan

    /// A time with its date, as `--since` reads it.
    static func dated(_ time: Timestamp) -> String {
        let text: String = time.description
        return "\(text.prefix(10)) \(text.dropFirst(11).prefix(8))"
    }

    /// A duration in at most two units: `1m 30s`, `24h`, `3d 4h`.
    static func text(_ duration: Duration) -> String {
        let total: Int64 = max(0, duration.components.seconds)
        let days: Int64 = total < 2 * 86400 ? 0 : total / 86400
        let parts: [(count: Int64, unit: String)] = [
            (days, "d"), (total / 3600 - days * 24, "h"), (total / 60 % 60, "m"), (total % 60, "s"),
        ]
        guard total > 0 else { return "under 1s" }
        return parts.drop { $0.count == 0 }.prefix(2).filter { $0.count > 0 }.map { "\($0.count)\($0.unit)" }
            .joined(separator: " ")
    }

    static func name(of subject: JournalSubject) -> String {
        if subject == .controller { return "controller" }
        if subject.name.isEmpty { return "namespace \(subject.namespace)".inert }
        return ClusterReport.displayName(subject.name, in: subject.namespace).inert
    }

    /// The first three names, and the number of the others.
    static func some(_ names: [String]) -> String {
        names.count > 4 ? (Array(names.prefix(3)) + ["\(names.count - 3) more"]).listed : names.listed
    }

    /// A time, with its date unless it and the whole period are on one day.
    func when(_ time: Timestamp) -> String {
        let day: Int64 = period.end.secondsSinceEpoch / 86400
        let isToday: Bool = min(time, period.start).secondsSinceEpoch / 86400 == day
        return isToday ? String(Self.dated(time).suffix(8)) : Self.dated(time)
    }
}
