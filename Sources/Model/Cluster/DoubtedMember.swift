/// A member from which no work reads data, because it differs from the others.
///
/// What was taken from it since its last agreement is withdrawn from the storages.
///
/// If a doubted member never agreed with a majority, the first backup of an import is withdrawn too. The changes of a
/// group that turns out to be right count again, unless the storage is locked. A backup that differs from the one
/// before is in doubt, and starts a comparison. A completed migration that still watches its source gets the event
/// `SourceDiffered`.
public struct DoubtedMember: Structure {
    public var name: String = ""
    public var id: String = ""
    public var isOutvoted: Bool = true
    public var agreedRevision: Int64?
    public var agreedTime: Timestamp?
    public var foundRevision: Int64 = 0
    public var endTime: Timestamp?
    public var followed: [String] = []
    public var isCleared: Bool = false

    public init() {}

    public static let fields: [Field<DoubtedMember>] = [
        Field("name", \.name, "The name of the member."),
        Field("id", \.id, "The member ID that etcd assigned, in hexadecimal."),
        Field("outvoted", \.isOutvoted, "Whether a majority differs from it; if not, work follows another group."),
        Field(
            "agreedRevision", \.agreedRevision, "The revision at which it last agreed with a majority, if it ever did."),
        Field("agreedTime", \.agreedTime, "The time of that comparison."),
        Field("foundRevision", \.foundRevision, "The highest revision of any member when the difference was found."),
        Field("endTime", \.endTime, "When it was found to have left, or to agree again; it stays listed for an hour."),
        Field("followed", \.followed, "Without a majority, the IDs of the members that work follows instead."),
        Field("cleared", \.isCleared, "Whether it has turned out to be right, so that its changes count again."),
    ]

    /// Whether a snapshot of a member may have its wrong data.
    package func taints(snapshotOf member: String, revision: Int64, finished: Timestamp) -> Bool {
        member == id && !isCleared && finished <= endTime ?? finished
            && (revision > agreedRevision ?? 0 || finished >= agreedTime ?? finished)
    }

    /// Whether a change that a member has sent may be wrong; releases up to 1.1 have not noted the sender.
    package func taints(change revision: Int64, from member: MemberID?, at time: Timestamp? = nil) -> Bool {
        if isCleared || time.map({ $0 > endTime ?? $0 }) ?? false { return false }
        guard let member else { return revision > agreedRevision ?? .max }
        return revision > agreedRevision ?? 0 && member.text == id
    }

    /// Why its data is not used, as the end of a sentence.
    package var reason: String {
        "\(name), whose data differs from that of \(isOutvoted ? "the majority" : "other members")"
    }
}

extension EtcdClusterStatus {
    /// The members that a majority has named, until they leave or agree again.
    package var outvotedMembers: [DoubtedMember] { doubtedMembers.filter { $0.isOutvoted && $0.endTime == nil } }

    /// Whether work must not read the data of a member.
    package func avoids(_ member: MemberID?) -> Bool {
        doubtedMembers.contains { $0.id == member?.text && $0.endTime == nil }
    }
}
