/// A request for a page that a member of a cluster serves over HTTP, or that the controller has kept of it.
///
/// It names a member and a type of page, never an address or a path.
public struct MemberPageQuery: Sendable, Equatable {
    /// The pages that can be requested.
    public enum Page: Sendable, Equatable {
        /// The metrics of a member, in the text format of Prometheus.
        case metrics(member: String)
        case profile(MemberProfile, member: String)
        /// The names of the profiles that the controller has kept, one in each line.
        case keptProfiles
        case keptProfile(name: String)
    }

    public var namespace: String
    public var cluster: String
    public var page: Page

    public init(_ page: Page, of cluster: String, in namespace: String) {
        (self.page, self.cluster, self.namespace) = (page, cluster, namespace)
    }
}

/// A profile of a member's process, in the format of `go tool pprof`.
///
/// Profiles have the names of functions with counts. They contain no keys or values.
public enum MemberProfile: String, Sendable, CaseIterable {
    /// The functions that allocated the memory in use.
    case heap
    /// The stacks of all goroutines.
    case goroutine
    /// The functions that use the processor during 5 seconds.
    case cpu
}

public enum MemberPageAnswer: Sendable, Equatable {
    case page([UInt8])
    /// The cluster, the member or the page does not exist; the text has the reason.
    case unknown(String)
    /// The member did not send the page; the text has the reason.
    case unavailable(String)
    /// Too many requests are waiting; the text has the reason.
    case busy(String)
}
