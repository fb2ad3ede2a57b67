import Model
import TestSupport
import Testing

@testable import Archive

struct StatePlanSimulationTests {
    @Test("The plan of a restore gives the true state of a harmed storage or none, and names what it leaves out")
    func harmed() async { await Simulation<StatePlanScenario>.check(lives: 600, long: 60_000) }

    @Test("The simulation complains if the plan lacks any one of its reasons", arguments: Omission.Reason.allCases)
    func withoutReason(reason: Omission.Reason) {
        let complains = (0..<3000).contains { number in
            let life = Life(seed: TestSeed.of("life \(number) without \(reason)"))
            StatePlanScenario.live(life, without: reason)
            return life.violation?.detail.hasSuffix("is not named as \(reason)") ?? false
        }
        #expect(complains)
    }
}

/// Asks one harmed storage for its latest state, for its last revision, and for some earlier points.
struct StatePlanScenario: Scenario {
    static let expected = [
        "an intact storage", "a refusal", "an older state with a warning", "a time is restored", "a segment is lost",
        "a copy of the log stops half-way", "a merged segment is truncated", "another cluster stores a backup",
    ]

    let life: Life
    let storage: HarmedStorage
    /// The reason that is taken out of each plan.
    let dropped: Omission.Reason?

    static func live(_ life: Life) { live(life, without: nil) }

    static func live(_ life: Life, without reason: Omission.Reason?) {
        let scenario = StatePlanScenario(life: life, storage: HarmedStorage(life), dropped: reason)
        do {
            try scenario.run()
        } catch {
            life.require(false, .modelled, "\(error)")
        }
    }

    private func run() throws {
        let catalog = try storage.catalog()
        life.note("backups \(storage.backups.map { "\($0.revision) \($0.harm.map { "\($0)" } ?? "")" })")
        life.note(
            "segments \(storage.segments.map { "\($0.name.after)-\($0.name.through) \($0.harm.map { "\($0)" } ?? "")" })"
        )
        if storage.isIntact { life.count("an intact storage") }
        let end = storage.end
        let latest = plan(PastPoint(), in: catalog)
        if let latest {
            let wanted = storage.isReplaced ? latest.backup.content.revision : end
            judge(latest, wanted, isLast: true)
            let named = latest.omissions.filter { $0.subject == .incarnation("b") }.map(\.reason)
            if let reason = storage.successor { require(named == [reason], "b is not named as \(reason)") }
            if storage.backups.contains(where: { $0.revision > wanted }) { life.count("an older state with a warning") }
        }
        guard !storage.isReplaced else { return }
        let mayBeLater = storage.backups.contains { $0.harm == .unreadableManifest && $0.revision >= end }
        require(
            (latest != nil) == (storage.restores(end) && !mayBeLater), "the latest state is \(latest?.revision ?? 0)")

        let last = (0...end).last(where: storage.restores) ?? 0
        // A plan that does not need a truncated segment does not read it.
        let seemsToContinue = storage.segments.contains { $0.harm == .damagedSegment && $0.name.through > last }
        for revision in [last, Int64(life.draw(3...Int(end) + 2))] {
            let choice = plan(PastPoint(revision: revision), in: catalog)
            require(
                (choice != nil) == storage.restores(revision), "revision \(revision) gives \(choice?.revision ?? 0)")
            if let choice { judge(choice, revision, isLast: revision == last && !seemsToContinue) }
        }
        let revision = Int64(life.draw(3...Int(end) + 2))
        guard let choice = plan(PastPoint(time: HarmedStorage.time(of: revision) + .seconds(5)), in: catalog) else {
            return
        }
        life.count("a time is restored")
        judge(choice, revision, isLast: false)
    }

    /// Makes the plan as `StateReader` does, with the true times and bytes; nil if it refuses.
    private func plan(_ point: PastPoint, in listed: StateCatalog) -> StateChoice? {
        var catalog = listed
        while let step = try? catalog.plan(StateWish(point)) {
            switch step {
            case .date:
                life.require(false, .modelled, "the records have the time of the last segment")
                return nil
            case .place(let time, let stretch, _):
                let revision = (time - Life.start).components.seconds / 10
                catalog.placement = revision < stretch.end ? .revision(revision) : .beyond(stretch.end, covered: nil)
            case .found(var choice):
                let read = choice.route.segments.first { name in
                    catalog.segments(of: HarmedStorage.cluster).object(of: name).map { StoredSegment.isMerged($0.key) }
                        ?? false
                }
                guard let read else {
                    choice.omissions.removeAll { $0.reason == dropped }
                    return choice
                }
                var error = ArchiveError(.contradiction, "a segment", "it is truncated")
                error.segment = read
                catalog.placement = nil
                guard (try? catalog.rejectSegment(of: HarmedStorage.cluster, because: error)) != nil else { return nil }
            }
        }
        life.count("a refusal")
        return nil
    }

    /// Compares a plan with the truth; the last state of a storage must name all that follows its backup.
    private func judge(_ choice: StateChoice, _ wanted: Int64, isLast: Bool) {
        let base = choice.backup.content.revision
        life.note("revision \(choice.revision) from \(base): \(choice.warnings)")
        let isSound = storage.backups.contains { $0.manifest.id == choice.backup.id && $0.isUsable }
        let isRouteSound = choice.route.segments.allSatisfy { name in
            storage.segments.contains { $0.name == name && $0.harm == nil }
        }
        require(
            choice.revision == wanted && isSound && isRouteSound && storage.leads(from: base, to: wanted),
            "revision \(choice.revision) from \(choice.backup.name) is not the true revision \(wanted)")
        require(!storage.isIntact || choice.warnings.isEmpty, "an intact storage has \(choice.warnings)")
        for omission in choice.omissions { require(isTrue(omission), "\(omission) is a false alarm") }
        guard isLast else { return }
        for backup in storage.backups where backup.revision > base {
            let isNamed = choice.omissions.contains {
                $0.subject == .backup(backup.manifest.name) && $0.reason == backup.harm
            }
            require(isNamed, "\(backup.manifest.name) is not named as \(backup.harm.map { "\($0)" } ?? "sound")")
        }
        for segment in storage.segments {
            let isPassed =
                segment.harm == .damagedSegment && segment.name.after < wanted && segment.name.through > base
                && base < wanted
            guard isPassed || segment.name.through > wanted && segment.harm != .damagedSegment else { continue }
            let reason = segment.harm ?? (storage.isReplaced ? .replacedHistory : .afterGap)
            let isNamed = choice.omissions.contains {
                guard case .changes(let range) = $0.subject else { return false }
                return range.contains(segment.name.through) && $0.reason == reason
            }
            require(isNamed, "\(segment.name) is not named as \(reason)")
        }
    }

    private func isTrue(_ omission: Omission) -> Bool {
        switch omission.subject {
        case .incarnation: omission.reason == storage.successor
        case .backup(let name): storage.backups.contains { $0.manifest.name == name && $0.harm == omission.reason }
        case .changes(let range): storage.segments.contains { $0.name.through == range.through }
        }
    }

    private func require(_ holds: Bool, _ detail: @autoclosure () -> String) {
        life.require(holds, .omissionsNamed, detail())
    }
}
