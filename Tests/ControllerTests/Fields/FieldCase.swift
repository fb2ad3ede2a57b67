import Admission
import Model
import TestSupport

/// Shows for one field that a change is refused, or that the controller then decides otherwise.
struct FieldCase: Sendable {
    let kind: Kind
    let path: String
    let show: @Sendable (ControllerParts) async throws -> Void
}

/// A running record, from which cases change one field each.
///
/// A case names a field with its new value, or with nil all fields below a path, which then get samples.
struct FieldScene<Object: Resource>: Sendable {
    typealias Values = KeyValuePairs<String, Value>

    private let spec: Value
    private let prepare: @Sendable (inout Object) -> Void

    init(_ spec: Value, _ prepare: @escaping @Sendable (inout Object) -> Void = { _ in }) {
        (self.spec, self.prepare) = (spec, prepare)
    }

    /// The same record with more settings.
    func with(_ patch: Value) -> FieldScene { FieldScene(spec.merging(patch: patch), prepare) }

    /// Admission takes the change, and `outcome`, which passes the whole record to the controller's code, differs then.
    func decided<Outcome: Equatable & Sendable>(
        _ values: Values, except: [String] = [],
        by outcome: @escaping @Sendable (Object, ControllerParts) async throws -> Outcome
    ) -> [FieldCase] {
        cases(values, except: except) { old, changed, parts in
            var refusals: [String] = []
            for new in changed {
                let problems = RecordRules.problems(new.document, replacing: old.document, of: Object.kind)
                refusals += problems.map(\.description)
                if problems.isEmpty, try await outcome(old, parts) != outcome(new, parts) {
                    if try await outcome(old, parts) == outcome(old, parts) { return }
                    throw TestSupportError("the outcome differs without any change")
                }
            }
            throw TestSupportError("none of \(changed.count) values has an effect; refused: \(refusals)")
        }
    }

    /// The rules have a new problem with each other value.
    func refused(
        _ values: Values, except: [String] = [], by rules: @escaping @Sendable (Object, Object?) -> [FieldProblem]
    ) -> [FieldCase] {
        cases(values, except: except) { old, changed, _ in
            if changed.isEmpty { throw TestSupportError("no sample fits; name a value") }
            for new in changed {
                let problems = rules(new, old).filter { !rules(old, old).contains($0) }
                if problems.isEmpty { throw TestSupportError("\(new.document["spec"]?.json ?? "") is not refused") }
            }
        }
    }

    private func cases(
        _ values: Values, except: [String],
        _ show: @escaping @Sendable (_ old: Object, _ changed: [Object], ControllerParts) async throws -> Void
    ) -> [FieldCase] {
        values.flatMap { prefix, value in
            SpecField.all(of: Object.kind).filter { $0.isBelow(prefix) && !except.contains(where: $0.isBelow) }.map {
                field in
                FieldCase(kind: Object.kind, path: field.path) { parts in
                    var start: Value = Object.kind == Secret.kind ? spec : ["spec": spec]
                    start["metadata"] = ["name": "orders", "namespace": Object.kind.isNamespaced ? "default" : ""]
                    let document = field.set(nil, in: start)
                    var decoding = Decoding()
                    guard let old = record(document, &decoding) else { throw TestSupportError("\(decoding.problems)") }
                    let changed = (value == .null ? field.samples : [value]).compactMap { value in
                        var decoding = Decoding()
                        return record(field.set(value, in: document), &decoding)
                    }
                    try await show(old, changed.filter { $0 != old }, parts)
                }
            }
        }
    }

    private func record(_ document: Value, _ decoding: inout Decoding) -> Object? {
        guard var record = Object.decode(document, &decoding) else { return nil }
        record.applyDefaults()
        prepare(&record)
        return record
    }
}
