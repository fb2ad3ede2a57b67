package import Etcd
package import Model

/// The users and roles of a cluster at one time; no watch shows their changes, so the change log lacks them.
package struct RightsNote: Structure {
    package var formatVersion: Int = 1
    /// When the reading began.
    package var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// The revision of the keys at that time.
    package var revision: Int64 = 0
    package var state: AuthState = AuthState()
    /// The auth revision of the passwords, if they are older than the rest.
    package var passwordRevision: Int64?
    /// Whether the cluster has refused the controller, so that it requires a login and `state` may be outdated.
    package var isRefused: Bool = false
    /// The users that the spec of a Local cluster has dropped.
    package var droppedUsers: [String] = []
    /// The field `spec.auth` that a copy of a Local cluster inherits.
    package var auth: ClusterAuth?

    package init() {}

    package static let fields: [Field<RightsNote>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true, .range(1...1)),
        Field("time", \.time, "When the reading began.", required: true),
        Field("revision", \.revision, "The revision of the keys."),
        Field("state", \.stateText, "The users, the roles and the switch of authentication."),
        Field("passwordRevision", \.passwordRevision, "The auth revision of passwords that are older than the rest."),
        Field("refused", \.isRefused, "Whether the cluster has refused the controller since."),
        Field("droppedUsers", \.droppedUsers, "The users that the spec has dropped."),
        Field("auth", \.auth, "The users and roles of the spec."),
    ]

    /// Whether the document had a `state` that cannot be read.
    private var isMalformed: Bool = false

    private var stateText: String {
        get { state.text }
        set {
            let read: AuthState? = AuthState(text: newValue)
            isMalformed = read == nil
            state = read ?? AuthState()
        }
    }

    /// Reads a stored document.
    ///
    /// - Throws: `ArchiveError` with the code `laterFormat` or `contradiction`.
    static func read(_ bytes: [UInt8], subject: String) throws(ArchiveError) -> RightsNote {
        let document: Value = (try? Value(json: bytes)) ?? .null
        if let format = document["formatVersion"]?.integer, format > 1 {
            throw .laterFormat(format, of: "it", subject)
        }
        var decoding: Decoding = Decoding.ignoringUnknownFields
        guard let note = decode(document, &decoding), !note.isMalformed else {
            throw ArchiveError(.contradiction, subject, "it is not a valid document of format 1")
        }
        return note
    }

    /// Whether another note says the same, at whatever time.
    func isRepeated(by other: RightsNote) -> Bool {
        var same: RightsNote = other
        same.time = time
        same.revision = revision
        return same == self
    }
}
