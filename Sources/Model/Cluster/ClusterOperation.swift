/// Work on a cluster that a user requested once, such as a restart of its members.
///
/// The request is an annotation (`EtcdCluster.operationKey`). The controller moves it into the status and carries it
/// out there.
public struct ClusterOperation: Structure {
    public enum Kind: String, Choice {
        /// Restart members, one after the other.
        case restart = "Restart"
        /// Transfer the leadership to a member.
        case moveLeader = "MoveLeader"
        /// Defragment members, one after the other.
        case defragment = "Defragment"
        /// Remove old revisions.
        case compact = "Compact"
        /// Disarm all alarms NOSPACE, and CORRUPT if the members hold the same data again.
        case disarm = "Disarm"
        /// Remove a member that the controller has not added.
        case removeMember = "RemoveMember"
        /// Compare the data that is left of a cluster without quorum.
        case survey = "Survey"
        /// Create the cluster again from a member's data, from a backup, or at a stored revision.
        case recover = "Recover"
    }

    public enum State: String, Choice {
        case running = "Running"
        case succeeded = "Succeeded"
        /// It could not be carried out.
        case failed = "Failed"
    }

    /// The ID that the user's program gave the request.
    public var id = ""
    public var type = Kind.restart
    public var members: [String] = []
    public var done: [String] = []
    public var revision: Int64?
    public var keep: Duration?
    /// Whether all old revisions are removed, instead of `revision` and `keep`.
    public var all: Bool?
    /// By how much a recovery increases the revision; 0 keeps it.
    public var revisionBump: Int64?
    public var backup: String?
    public var automatic: Bool?
    public var state = State.running
    public var message = ""
    public var startTime: Timestamp?
    public var completionTime: Timestamp?

    public init() {}

    public static let fields: [Field<ClusterOperation>] = [
        Field("id", \.id, "The ID of the request."),
        Field("type", \.type, "The type of the operation."),
        Field("members", \.members, "The names of the members that remain to be done."),
        Field("done", \.done, "The names of the members that are done."),
        Field(
            "revision", \.revision,
            "The revision up to which old ones are removed; for a recovery, the one to which the cluster is set back."),
        Field("keep", \.keep, "How long old revisions are kept, instead of a revision."),
        Field("all", \.all, "Whether only the newest revision is kept, instead of a revision or a time."),
        Field(
            "revisionBump", \.revisionBump, "By how much a recovery increases the revision; 0 keeps it.",
            .range(0...1_000_000_000_000)),
        Field(
            "backup", \.backup,
            "The EtcdBackup with the present state, without which a cluster that has a quorum is not set back."),
        Field("automatic", \.automatic, "True if the controller has made the request, after a loss of memory."),
        Field("state", \.state, "Running, Succeeded or Failed."),
        Field("message", \.message, "The progress or the result."),
        Field("startTime", \.startTime, "When the operation began."),
        Field("completionTime", \.completionTime, "When the operation ended."),
    ]
}

/// A request for an operation that cannot be read.
public struct InvalidRequest: Error, Equatable, CustomStringConvertible {
    public let description: String
}

extension ClusterOperation {
    private static let requestFields = ["id", "type", "members", "revision", "keep", "all", "revisionBump", "backup"]

    /// Reads the annotation of a request.
    public init(request text: String) throws(InvalidRequest) {
        let example = "{\"id\": \"1\", \"type\": \"Restart\"}"
        let document: Value
        do throws(JSONError) {
            document = try Value(json: text)
        } catch {
            throw InvalidRequest(description: "is not JSON: \(error); write it like \(example)")
        }
        guard let members = document.members else {
            throw InvalidRequest(description: "must be an object, not \(document.typeName); write it like \(example)")
        }
        if let unknown = members.keys.first(where: { !Self.requestFields.contains($0) }) {
            throw InvalidRequest(
                description: "unknown field \"\(unknown)\"; use \(Self.requestFields.joined(separator: ", "))")
        }
        // The default of a stored operation must not restart members.
        guard document["type"] != nil else {
            let types = Kind.allCases.map(\.rawValue).joined(separator: ", ")
            throw InvalidRequest(description: "type must be given: one of \(types)")
        }
        var decoding = Decoding()
        guard let operation = Self.decode(document, &decoding) else {
            throw InvalidRequest(description: decoding.problems.map(\.description).joined(separator: "; "))
        }
        self = operation
    }

    /// The text of the annotation that requests the operation.
    public var request: String {
        var document = Value.Members()
        for (name, value) in encoded.members ?? [:] where Self.requestFields.contains(name) {
            document.append(name, value)
        }
        return Value.object(document).json
    }
}

extension EtcdCluster {
    /// The annotation that requests an operation: a JSON object with the fields `id`, `type`, `members`, `revision`,
    /// `keep`, `all`, `revisionBump` and `backup` of a `ClusterOperation`.
    ///
    /// The controller removes it when the operation begins.
    public static let operationKey = "lodestone.dev/operation"
}
