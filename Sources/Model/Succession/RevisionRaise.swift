/// Decides by how much the revision of a state is raised before it serves clients; all earlier revisions are compacted.
///
/// A state that is behind what clients have seen uses their revisions again for other changes. Watchers then miss
/// writes without an error. After a raise they get the error "compacted" and read everything again.
public struct RevisionRaise: Sendable, Equatable {
    /// The distance from the highest known revision: 1,000 writes a second need more than 11 days for it.
    public static let usual: Int64 = 1_000_000_000

    /// Whether clients may have seen later revisions; false only if the opposite is proven.
    public var mayBeBehind: Bool
    /// Whether the state serves at the endpoints that the clients already use.
    public var keepsEndpoints: Bool
    /// Whether the keys are those of Kubernetes, whose clients keep their revisions when the API server moves.
    public var isKubernetes: Bool
    /// By how many revisions the state is known to be behind; 0 if that is not known.
    public var knownGap: Int64
    /// The number that a user asked for; 0 keeps the revision, and nil leaves the decision to this rule.
    public var wish: Int64?

    /// Describes a state.
    public init(mayBeBehind: Bool, keepsEndpoints: Bool, isKubernetes: Bool, knownGap: Int64 = 0, wish: Int64? = nil) {
        self.mayBeBehind = mayBeBehind
        self.keepsEndpoints = keepsEndpoints
        self.isKubernetes = isKubernetes
        self.knownGap = knownGap
        self.wish = wish
    }

    /// The warning for a raise that was needed, but not made.
    package static func omission(because why: String) -> String {
        "the revision is not raised (\(why)); restart all clients that watch, such as kube-apiserver and its controllers"
    }

    /// By how much the revision is raised; nil if it stays.
    public var amount: Int64? {
        if let wish { return wish > 0 ? wish : nil }
        guard mayBeBehind, keepsEndpoints || isKubernetes else { return nil }
        // Whole steps keep the former revision readable in the last digits.
        return Self.usual * (1 + (max(0, knownGap) + Self.usual / 2) / Self.usual)
    }
}
