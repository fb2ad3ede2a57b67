import Model

/// The part of a resource's status that outlives its record, and its copy in an annotation.
///
/// Velero and similar tools restore a resource with its annotations, but without its status. A manifest from a chart has
/// no such annotation, so it describes something new.
enum ResourceMemory {
    static let key: String = "lodestone.dev/memory"
    /// The fields of the status that ``RecordManifest`` and ``ClientRoute`` need when records are gone.
    static let fields: [String] = ["record", "incarnation", "route", "location", "clients"]

    /// The value of the annotation for a status; nil for a resource that has had no record.
    static func annotation(for status: Value, of resource: CustomResource) -> String? {
        guard status["record"] != nil else { return nil }
        var memory: Value = ["of": .string(resource.place)]
        for field in fields { memory[field] = status[field] }
        return memory.json
    }

    /// A status with what the annotation remembers, if it has lost that.
    ///
    /// The annotation of a copy under another name, or in another namespace, is about other records.
    static func recalling(_ annotation: String?, in status: Value, at place: String) -> Value {
        guard status["record"] == nil, let memory = annotation.flatMap({ try? Value(json: $0) }),
            memory["of"]?.string == place
        else { return status }
        var recalled: Value = status
        for field in fields { recalled[field] = memory[field] }
        return recalled
    }
}
