/// What systemd reports about one unit.
package struct UnitState: Sendable, Equatable {
    package enum Activity: Sendable {
        case running
        /// It starts, waits for its restart, or has a job that waits for another unit.
        case starting
        case stopped
        case failed

        package init(activeState: String?, hasJob: Bool) {
            self =
                switch activeState ?? "inactive" {
                case "inactive": hasJob ? .starting : .stopped
                case "failed": hasJob ? .starting : .failed
                case "activating": .starting
                // Without a job, its program has ended by itself, and may be restarted.
                case "deactivating": hasJob ? .stopped : .starting
                default: .running
                }
        }

        package var isWanted: Bool { self == .running || self == .starting }
    }

    /// Its main name, which differs from the name of an alias.
    package let name: String
    package var activity: Activity
    /// A value that changes with each start; 0 if systemd remembers no start, as after a reboot.
    package var lastStart: UInt64
    /// The units to which systemd passes its stop on.
    package var dependants: [String]
    /// The sockets, paths and timers that start it.
    package var triggers: [String]

    package init(
        _ name: String, _ activity: Activity, lastStart: UInt64 = 0, dependants: [String] = [], triggers: [String] = []
    ) {
        self.name = name
        self.activity = activity
        self.lastStart = lastStart
        self.dependants = dependants
        self.triggers = triggers
    }
}

/// A unit that ran before a repair stopped etcd.
package struct InterruptedUnit: Sendable, Equatable {
    package let name: String
    /// Its `lastStart` after the stop; nil until the stop has ended.
    package let lastStart: UInt64?

    package init(_ name: String, lastStart: UInt64?) {
        self.name = name
        self.lastStart = lastStart
    }
}

/// Decides which units stop with etcd, and which a repair starts again.
///
/// systemd passes a stop on to the dependants of a unit that runs, and on to theirs. It does not pass a start on.
package struct DependentUnits: Sendable, Equatable {
    /// The units that were read, by the names under which they were asked.
    package var states: [String: UnitState] = [:]
    private let unit: String
    private let interrupted: [InterruptedUnit]

    /// Describes the dependants of `unit`; `interrupted` are those that this or an earlier repair has noted.
    package init(of unit: String, interrupted: [InterruptedUnit] = []) {
        self.unit = unit
        self.interrupted = interrupted
    }

    /// The units that must be added to `states` before the other answers are complete.
    package var unread: [String] {
        Set([unit] + dependants + triggers + interrupted.map(\.name)).filter { states[$0] == nil }.sorted()
    }

    package var etcd: UnitState.Activity { states[unit]?.activity ?? .stopped }

    /// The units that run, and that a stop of etcd ends.
    package var stopping: [String] { dependants.filter(isWanted) }

    /// The units that a repair has stopped, and that have not run since.
    package var owed: [String] {
        interrupted.filter { noted in
            guard let state = states[noted.name], !state.activity.isWanted else { return false }
            return noted.lastStart == nil || state.lastStart == 0 || state.lastStart == noted.lastStart
        }
        .map(\.name)
    }

    /// The units to start now; while etcd is stopped, their start would start it too.
    ///
    /// Triggers come first, because systemd opens no socket whose service runs.
    package var due: [String] {
        etcd.isWanted ? owed.filter(triggers.contains) + owed.filter { !triggers.contains($0) } : []
    }

    /// The triggers of etcd to start before it.
    package var dueBeforeEtcd: [String] { owed.filter { states[unit]?.triggers.contains($0) == true } }

    /// The units to note before a stop of etcd.
    ///
    /// A socket or a path does not stop with etcd, but fails when systemd refuses its starts too often.
    package var toNote: [String] { Set(stopping + triggers.filter(isWanted) + owed).sorted() }

    /// The notes that a failed repair leaves to the next one; the start of a unit fails if that of etcd does.
    package var unsettled: [InterruptedUnit] {
        interrupted.filter { owed.contains($0.name) || states[$0.name]?.activity == .starting }
    }

    /// The sentences of a plan.
    package func steps(stopsEtcd: Bool) -> [String] {
        let stopping: [String] = stopsEtcd ? stopping : []
        return stopping.map { "Stop \($0), which depends on etcd, and start it again at the end." }
            + owed.map { "Start \($0) at the end; an earlier repair has stopped it." }
    }

    /// The units among `due` that have not started, or have failed, in a later reading.
    package func failures(in later: DependentUnits) -> [String] {
        due.filter { name in
            guard let state = later.states[name] else { return true }
            // A service of the type oneshot has started and ended.
            let hasRun: Bool = state.lastStart != 0 && state.lastStart != states[name]?.lastStart
            return state.activity == .failed || state.activity == .stopped && !hasRun
        }
    }

    private func isWanted(_ name: String) -> Bool { states[name]?.activity.isWanted == true }

    private var dependants: [String] {
        var found: Set<String> = []
        var next: [String] = states[unit]?.dependants ?? []
        while let name = next.popLast() {
            guard name != states[unit]?.name, found.insert(name).inserted else { continue }
            if isWanted(name) { next += states[name]?.dependants ?? [] }
        }
        return found.sorted()
    }

    private var triggers: [String] {
        ([unit] + dependants + interrupted.map(\.name)).flatMap { states[$0]?.triggers ?? [] }
    }
}
