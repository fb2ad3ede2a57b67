/// The object lock that each new object gets.
public struct S3Lock: Structure {
    public enum Mode: String, Choice {
        /// Users with the permission `s3:BypassGovernanceRetention` can remove the lock.
        case governance = "Governance"
        /// No user can remove the lock.
        case compliance = "Compliance"
    }

    public var mode: Mode = .governance
    public var duration: Duration = .zero

    public init() {}

    public static let fields: [Field<S3Lock>] = [
        Field(
            "mode", \.mode,
            "Governance, which users with the permission s3:BypassGovernanceRetention can remove, or Compliance, "
                + "which no user can remove. A new lock has Governance.", .protects(lowering: Mode.governance.encoded)),
        Field(
            "duration", \.duration, "How long each object is locked after it is written, such as \"168h\".",
            required: true, .between(.seconds(10), .seconds(3660 * 86_400)), .protects()),
    ]
}
