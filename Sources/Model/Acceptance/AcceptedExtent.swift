/// How bad a finding was when it was accepted; it counts again if it exceeds this.
///
/// The controller keeps it in the status, so it holds across restarts, and a manifest in Git needs no change.
public struct AcceptedExtent: Structure {
    /// The entry of the spec; an entry that was changed accepts the finding again as it is then.
    public var acceptance: FindingAcceptance = FindingAcceptance()
    /// The highest severity; nil while the finding has not appeared.
    public var severity: Severity?
    public var members: [String] = []
    public var advisories: [String] = []
    /// The number of findings with this code that name no member, such as one for each copy of the backups.
    public var findingsWithoutMembers: Int = 0

    public init() {}

    public static let fields: [Field<AcceptedExtent>] = [
        Field("acceptance", \.acceptance, "The entry of spec.acceptedFindings."),
        Field("severity", \.severity, "The accepted severity; missing while the finding has not appeared."),
        Field("members", \.members, "The members for which the finding is accepted."),
        Field("advisories", \.advisories, "The accepted defects of etcd."),
        Field("findingsWithoutMembers", \.findingsWithoutMembers, "How many accepted findings name no member."),
    ]
}
