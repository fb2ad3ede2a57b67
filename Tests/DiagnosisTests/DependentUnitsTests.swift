import Testing

@testable import Diagnosis

struct DependentUnitsTests {
    /// Reads the units as a repair does; one that is not listed is stopped.
    private func read(_ states: [UnitState], interrupted: [InterruptedUnit] = []) -> DependentUnits {
        var units = DependentUnits(of: "etcd", interrupted: interrupted)
        while let name = units.unread.first {
            units.states[name] = states.first { $0.name == name } ?? UnitState(name, .stopped)
        }
        return units
    }

    @Test("A stop reaches running units through other running ones, also in a cycle")
    func stopping() {
        let units = read([
            UnitState(
                "etcd", .running, dependants: ["database", "idle", "broken"], triggers: ["etcd.socket", "off.timer"]),
            UnitState("database", .starting, dependants: ["pool", "etcd"]),
            UnitState("pool", .running, dependants: ["database"], triggers: ["pool.socket"]),
            UnitState("idle", .stopped, dependants: ["behind"]), UnitState("behind", .running),
            UnitState("broken", .failed), UnitState("unrelated", .running), UnitState("etcd.socket", .running),
            UnitState("pool.socket", .running),
        ])
        #expect(units.stopping == ["database", "pool"])
        #expect(units.toNote == ["database", "etcd.socket", "pool", "pool.socket"])
        #expect(units.steps(stopsEtcd: true).count == 2 && units.steps(stopsEtcd: false).isEmpty)
    }

    @Test(
        "A noted unit is started again, unless it has run since",
        arguments: [
            (.stopped, 5, 5, true), (.failed, 5, 5, true), (.stopped, nil, 9, true), (.stopped, 5, 0, true),
            (.stopped, 5, 9, false), (.running, 5, 5, false), (.starting, nil, 0, false),
        ] as [(UnitState.Activity, UInt64?, UInt64, Bool)])
    func owed(activity: UnitState.Activity, noted: UInt64?, now: UInt64, isOwed: Bool) {
        let (unit, note) = (
            UnitState("database", activity, lastStart: now), InterruptedUnit("database", lastStart: noted)
        )
        let expected = isOwed ? ["database"] : []
        #expect(read([UnitState("etcd", .starting), unit], interrupted: [note]).due == expected)
        let stopped = read([unit], interrupted: [note])
        #expect(stopped.due.isEmpty && stopped.toNote == expected)
        #expect(stopped.unsettled == (isOwed || activity == .starting ? [note] : []))
        #expect(stopped.steps(stopsEtcd: false).count == expected.count)
    }

    @Test("A socket starts before its service")
    func sockets() {
        let units = read(
            [
                UnitState("etcd", .starting, triggers: ["x.socket"]),
                UnitState("pool", .stopped, triggers: ["y.socket"]),
            ],
            interrupted: ["pool", "x.socket", "y.socket"].map { InterruptedUnit($0, lastStart: nil) })
        #expect(units.dueBeforeEtcd == ["x.socket"] && units.due == ["x.socket", "y.socket", "pool"])
    }

    @Test(
        "A start has failed if the unit has failed, or was never started",
        arguments: [
            (.running, 9, false), (.starting, 5, false), (.stopped, 9, false), (.stopped, 5, true), (.failed, 9, true),
            (.stopped, 0, true),
        ] as [(UnitState.Activity, UInt64, Bool)])
    func failures(activity: UnitState.Activity, lastStart: UInt64, hasFailed: Bool) {
        let (etcd, note) = (UnitState("etcd", .running), [InterruptedUnit("database", lastStart: 5)])
        let before = read([etcd, UnitState("database", .stopped, lastStart: 5)], interrupted: note)
        let after = read([etcd, UnitState("database", activity, lastStart: lastStart)], interrupted: note)
        #expect(before.failures(in: after) == (hasFailed ? ["database"] : []))
    }

    @Test(
        "A unit whose job waits for etcd counts as starting",
        arguments: [
            ("active", false, .running), ("reloading", false, .running), ("activating", false, .starting),
            ("inactive", true, .starting), ("inactive", false, .stopped),
            ("failed", false, .failed), ("deactivating", true, .stopped), ("deactivating", false, .starting),
        ] as [(String, Bool, UnitState.Activity)])
    func activity(state: String, hasJob: Bool, expected: UnitState.Activity) {
        #expect(UnitState.Activity(activeState: state, hasJob: hasJob) == expected)
    }
}
