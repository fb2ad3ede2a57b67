import KeyText
import Manifests
import Model

/// Prints what an apply has done, or would do.
struct PlanText {
    /// How many records a note about a kept field names.
    private static let mostNamed: Int = 3

    /// The records of the manifests, and those that have left them.
    let records: [PlannedRecord]
    /// The namespace of the context, which messages leave out.
    let namespace: String

    /// The records that are created, changed or deleted.
    var changes: [PlannedRecord] { records.filter { $0.outcome != .unchanged && $0.outcome != .retained } }

    /// The records for `apply -o json`; a deletion is a `Status`, as in Kubernetes.
    var results: [Value] {
        records.compactMap { planned -> Value? in
            guard planned.outcome == .pruned else {
                var record: Value? = planned.result
                record?["metadata"]?["managedFields"] = .none
                return record
            }
            let plural: String = RegisteredKind.named(planned.record.kind)?.kind.plural ?? planned.record.kind
            return [
                "apiVersion": "v1", "kind": "Status", "status": "Success",
                "details": ["name": .string(planned.record.name), "kind": .string(plural)],
            ]
        }
    }

    /// The changes for `diff -o json`.
    var differences: Value {
        .array(
            changes.map { planned -> Value in
                [
                    "record": .string(planned.record.qualified), "isNew": .bool(planned.outcome == .created),
                    "isDeleted": .bool(planned.outcome == .pruned),
                    "lines": .array(Self.lines(of: planned).map { .string($0.text) }),
                    "effects": .array(planned.effects.map { .string($0.sentence) }),
                    "warnings": .array(planned.warnings.map { .string($0) }),
                ]
            })
    }

    /// Prints a line for each record to standard output, and the effects to standard error.
    func showDone(in session: Session) throws {
        for planned in records where planned.outcome != .retained {
            try session.console.print("\(planned.record.reference) \(planned.outcome.rawValue)")
            if !planned.effects.isEmpty { try session.console.note("\(name(planned)): \(planned.effects.summary)") }
        }
        try showRemarks(in: session)
    }

    /// Prints the lines that differ, and then each record with its effects.
    func showPlan(withUnchanged showsUnchanged: Bool, in session: Session) throws {
        let paint: Paint = session.console.paint
        for planned in changes {
            let lines: [LineDifference.Line] = Self.lines(of: planned)
            guard !lines.isEmpty else { continue }
            let name: String = planned.record.qualified
            let head: [String] = [
                paint(.bold, "--- \(planned.outcome == .created ? "/dev/null" : "\(name) (now)")"),
                paint(.bold, "+++ \(planned.outcome == .pruned ? "/dev/null" : "\(name) (after apply)")"),
            ]
            try session.console.print(lines: head + lines.map { $0.painted(paint) })
        }
        var summary: [String] = []
        for planned in showsUnchanged ? records.filter({ $0.outcome != .retained }) : changes {
            summary.append("\(planned.record.reference) \(planned.outcome.rawValue) (dry run)")
            let effects: [String] = planned.effects.map { $0.dangerous ? paint(.red, $0.sentence) : $0.sentence }
            if !effects.isEmpty { summary.append("  \(name(planned)): \(effects.joined(separator: "; "))") }
            summary += planned.outline.map { "  \($0)" }
        }
        try session.console.print(lines: summary)
        try showRemarks(in: session)
    }

    /// Prints the warnings, and one note for each protection that manifests omit and records keep.
    private func showRemarks(in session: Session) throws {
        var keepers: [ResolvedRecord.KeptField: [String]] = [:]
        for planned in records {
            for warning in planned.warnings { try session.warnOnce("\(name(planned)): \(warning)") }
            let record: PlannedName = planned.record
            let place: String = ["", "default"].contains(record.namespace) ? "" : "\(record.namespace)/"
            for field in planned.kept { keepers[field, default: []].append(place + record.name) }
        }
        for (field, names) in keepers.sorted(by: { "\($0.key.path)" < "\($1.key.path)" }) {
            let named: String = names.sorted().prefix(Self.mostNamed).joined(separator: ", ")
            let more: String = names.count > Self.mostNamed ? " and \(names.count - Self.mostNamed) more" : ""
            try session.console.note(field.notice("\(named)\(more) \(names.count == 1 ? "keeps" : "keep")"))
        }
    }

    private func name(_ planned: PlannedRecord) -> String {
        planned.record.namespace == namespace ? planned.record.reference : planned.record.qualified
    }

    private static func lines(of planned: PlannedRecord) -> [LineDifference.Line] {
        LineDifference.unified(from: planned.stored, to: planned.future)
    }
}
