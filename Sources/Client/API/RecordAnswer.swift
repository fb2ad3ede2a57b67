import Model

/// A record in an answer of the controller, which may be newer than this command.
struct RecordAnswer<Record: Resource> {
    let record: Record
    /// The fields and words that this command does not know; the record has defaults in their place.
    let leftOut: [FieldProblem]

    /// - Throws: `APIError.unintelligible` if the document is no such record.
    init(_ document: Value) throws {
        var decoding: Decoding = .notingUnknown
        do throws(InvalidRecord) {
            record = try Record(unvalidated: document, &decoding)
        } catch {
            throw APIError.unreadable("\(error)")
        }
        leftOut = decoding.leftOut
    }

    /// One warning for each unknown word, because a default stands in its place.
    var warnings: [String] {
        leftOut.filter { $0.reason == .unsupported }.map {
            "\(name): \($0); upgrade lodestone to the version of the controller".inert
        }
    }

    /// The record and its clusters as `namespace/name`, if it has an unknown word.
    var partlyUnknown: [String] {
        guard !warnings.isEmpty else { return [] }
        let spec: Value? = record.document["spec"]
        let clusters: [String] = ["clusterRef", "sourceRef", "destinationRef"].compactMap { spec?[$0]?["name"]?.string }
        return ([record.metadata.name] + clusters).map { "\(record.metadata.namespace)/\($0)" }
    }

    private var name: String { "\(Record.kind.singular)/\(record.metadata.name)" }

    /// Refuses the record if settings are left out, so that no decision or new record rests on their defaults.
    func requireKnownSettings(ignoringFields: Bool) throws {
        let setting: FieldProblem? = leftOut.first {
            $0.path.steps.first != .member("status") && !(ignoringFields && $0.reason == .unknown)
        }
        if let setting { throw APIError.unreadable("\(name): \(setting)") }
    }
}

extension Resource {
    /// Reads a record on which a command acts, without unknown fields and without unknown words in the status.
    ///
    /// - Throws: `APIError.unintelligible` also for an unknown word outside the status.
    init(answer document: Value) throws {
        let answer: RecordAnswer<Self> = try RecordAnswer(document)
        try answer.requireKnownSettings(ignoringFields: true)
        self = answer.record
    }

    /// Reads a record from which a command makes another one, which would lack the settings that are unknown here.
    ///
    /// - Throws: `APIError.unintelligible` also for an unknown field or word outside the status.
    init(copying document: Value) throws {
        let answer: RecordAnswer<Self> = try RecordAnswer(document)
        try answer.requireKnownSettings(ignoringFields: false)
        self = answer.record
    }
}

extension FieldValue {
    /// Reads an answer that is no record, without unknown fields.
    ///
    /// - Throws: `APIError.unintelligible` if the answer has another form, or an unknown word.
    static func read(answer document: Value) throws -> Self {
        var decoding: Decoding = .ignoringUnknownFields
        guard let answer = decode(document, &decoding) else {
            throw APIError.unreadable(decoding.problems.first?.description ?? "")
        }
        return answer
    }
}
