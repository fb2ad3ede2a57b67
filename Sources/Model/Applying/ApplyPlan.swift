/// The answer to an ``ApplyRequest``: all problems of the set, or what happens to each record.
package struct ApplyPlan: Structure {
    package var problems: [ApplyProblem] = []
    package var records: [PlannedRecord] = []

    package init() {}

    package static let fields: [Field<ApplyPlan>] = [
        Field("problems", \.problems, "The mistakes of the set. If there is one, nothing was changed."),
        Field(
            "records", \.records,
            "The records of the manifests, sorted by kind, then those that have left the set; none after a mistake."),
    ]
}

/// The kind, namespace and name of a record in an ``ApplyPlan``.
package struct PlannedName: Structure, Hashable {
    package var kind: String = ""
    package var namespace: String = ""
    package var name: String = ""

    package init() {}

    package init(_ kind: Kind, namespace: String, name: String) {
        self.kind = kind.name
        self.namespace = namespace
        self.name = name
    }

    package static let fields: [Field<PlannedName>] = [
        Field("kind", \.kind, "The kind, such as EtcdCluster."),
        Field("namespace", \.namespace, "The namespace; empty for kinds without one."),
        Field("name", \.name, "The name. A dry run has only the prefix of a generated name."),
    ]
}

/// A mistake in a set of manifests.
package struct ApplyProblem: Structure {
    package var manifest: Int?
    package var record: PlannedName = PlannedName()
    package var path: FieldPath = FieldPath()
    package var message: String = ""
    package var reason: String = ""
    package var isConflict: Bool = false
    package var firstManifest: Int?

    package init() {}

    package static let fields: [Field<ApplyProblem>] = [
        Field("manifest", \.manifest, "The index of the manifest; absent for a record that would be pruned."),
        Field("record", \.record, "The record."),
        Field("path", \.path, "The field; empty for the whole record."),
        Field("message", \.message, "The problem and its remedy, without the field."),
        Field("reason", \.reason, "The cause, such as FieldValueRequired, or the reason of a Status: Forbidden."),
        Field("conflict", \.isConflict, "Whether the field has another owner; force would take it."),
        Field("firstManifest", \.firstManifest, "For a second manifest of a record: the index of the first."),
    ]
}

/// What an apply does to one record.
package struct PlannedRecord: Structure {
    package enum Outcome: String, Choice {
        case created
        case configured
        case unchanged
        /// The record has left the set, and is deleted.
        case pruned
        /// The record may have left the set, but stays; its warning says why.
        case retained
    }

    package var manifest: Int?
    package var record: PlannedName = PlannedName()
    package var outcome: Outcome = .unchanged
    package var stored: Value?
    package var future: Value?
    package var result: Value?
    package var effects: [RecordEffect] = []
    package var warnings: [String] = []
    package var outline: [String] = []
    package var kept: [ResolvedRecord.KeptField] = []

    package init() {}

    package static let fields: [Field<PlannedRecord>] = [
        Field("manifest", \.manifest, "The index of the manifest; absent if the record has none."),
        Field("record", \.record, "The record."),
        Field("outcome", \.outcome, "What happens to the record."),
        Field(
            "stored", \.stored,
            "In a dry run: a configured or pruned record as it is, without what the server sets. Values of Secrets "
                + "are ***, or *** (before) if they change."),
        Field(
            "future", \.future,
            "In a dry run: a created or configured record as it will be, without what the server sets. Values of "
                + "Secrets are ***, or *** (after) if they change."),
        Field("result", \.result, "If the request asks for records: the whole record, without values of Secrets."),
        Field("effects", \.effects, "What the change does."),
        Field("warnings", \.warnings, "The warnings, without the name of the record."),
        Field("outline", \.outline, "In a dry run: the steps of a change, and the state in which they begin."),
        Field("kept", \.kept, "The protecting fields that the manifest omits and the record keeps."),
    ]
}
