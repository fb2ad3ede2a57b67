package import Model

/// Decides which homes in the quarantine of one host are deleted, without trusting the host's clock.
///
/// A home must be old enough by that clock, and by the uptime, which is never set. A new process has only the clock,
/// which is wrong on some machines after their start. So a home must also be old enough in all calls over several hours.
package struct QuarantineExpiry: Sendable {
    /// The times of a home, as uptimes.
    private struct Sighting {
        let arrival: Duration
        /// Since when it was old enough in each call.
        let expiry: Duration?
    }

    private static let patience: Duration = .seconds(6 * 3600)

    private var sightings: [String: Sighting] = [:]
    private var lastCall: Duration?

    package init() {}

    /// The homes to delete now; `homes` has all that are in quarantine, each with the time in its note.
    package mutating func due(
        among homes: [String: Timestamp], olderThan age: Duration, now: Timestamp, uptime: Duration
    ) -> Set<String> {
        // A clock that is behind after each start of the machine would otherwise begin each quarantine again.
        if lastCall == nil, uptime < min(age, Self.patience), homes.values.contains(where: { $0 > now }) { return [] }
        var found: [String: Sighting] = [:]
        var due: Set<String> = []
        for (name, time) in homes {
            let noted: Duration = uptime - max(.zero, now - time)
            // A home that the last call did not have has come since, whatever its note says.
            let arrival: Duration = sightings[name]?.arrival ?? max(noted, lastCall ?? noted)
            let expiry: Duration? = uptime - max(noted, arrival) > age ? sightings[name]?.expiry ?? uptime : nil
            found[name] = Sighting(arrival: arrival, expiry: expiry)
            if let expiry, uptime - expiry >= min(age, Self.patience) { due.insert(name) }
        }
        sightings = found
        lastCall = uptime
        return due
    }
}
