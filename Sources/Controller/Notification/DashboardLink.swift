import Model
import Plans

/// Builds links to the pages of the dashboard.
struct DashboardLink: Sendable, Equatable {
    /// The URL of the page of the fleet; it ends with `/ui/`.
    let base: String

    /// Creates links below the URL of a controller, with or without `/ui`.
    init(_ url: String) {
        var root = url[...]
        while root.hasSuffix("/") { root = root.dropLast() }
        // `https://ui` is a host.
        base = root + (root.hasSuffix("/ui") && !root.hasSuffix("//ui") ? "/" : "/ui/")
    }

    /// Chooses the links of a notifier; nil for none.
    ///
    /// The forms of e-mails, webhooks and Alertmanagers were released without links, so they get links only on request.
    init?(for spec: EtcdNotifierSpec, controller: String) {
        let url =
            spec.dashboardURL.isEmpty && (spec.chat != nil || spec.pagerDuty != nil) ? controller : spec.dashboardURL
        // A controller that listens at all addresses, and has no --server-name, does not know its URL.
        guard !url.isEmpty, !ListeningAddress.isUnspecified(inURL: url) else { return nil }
        self.init(url)
    }

    /// The page of the cluster if all problems belong to one, otherwise that of the fleet.
    ///
    /// Names of records need no escapes in a URL.
    func page(of problems: [Problem.ID]) -> String {
        guard let first = problems.first, !first.cluster.isEmpty, problems.allSatisfy({ $0.place == first.place })
        else { return base }
        return "\(base)#/clusters/\(first.namespace)/\(first.cluster)"
    }
}
