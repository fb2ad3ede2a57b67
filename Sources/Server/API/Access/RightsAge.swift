import Model

/// Refuses users whose rights come from records that this controller cannot confirm.
///
/// A controller that is cut off from the shared records does not learn that a token or a binding was deleted.
struct RightsAge: Sendable {
    /// The age of the records up to which their tokens, roles and bindings count.
    static let limit: Duration = .seconds(30)

    /// Returns the age of the records; nil if it is unknown.
    let age: @Sendable () -> Duration?

    /// Returns the refusal of a user while the records are too old; `requester` is nil for one who is not known.
    func refusal(of requester: Requester?) -> APIStatus? {
        let age = age()
        guard age.map({ $0 > Self.limit }) ?? true, requester.map(Self.dependsOnRecords) ?? true else { return nil }
        let state = age.map { "are \(Duration.seconds($0.components.seconds).goText) old" } ?? "have an unknown age"
        return APIStatus(
            .serviceUnavailable,
            "this controller cannot check your rights, because its records \(state); use another controller, or the "
                + "kubeconfig in this one's data directory")
    }

    /// Whether a change of records can take rights from a user.
    private static func dependsOnRecords(_ requester: Requester) -> Bool {
        switch requester.credential {
        case .adminToken: false
        case .certificate: !requester.groups.contains(Role.adminGroup)
        case .token, .author: true
        }
    }
}
