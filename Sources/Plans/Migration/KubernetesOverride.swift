import Model

/// Builds the flag that makes a Kubernetes API server use another etcd for some resources.
enum KubernetesOverride {
    /// The API groups of resources that are often migrated: API servers store them at `/registry/RESOURCE/`, whatever
    /// their group.
    private static let groups: [String: String] = [
        "events": "", "pods": "", "configmaps": "", "secrets": "", "leases": "coordination.k8s.io",
        "deployments": "apps", "replicasets": "apps", "statefulsets": "apps", "daemonsets": "apps", "jobs": "batch",
        "cronjobs": "batch", "endpointslices": "discovery.k8s.io",
    ]

    /// The flag `--etcd-servers-overrides` in the form `group/resource#servers`, with servers separated by semicolons
    /// (help of kube-apiserver).
    ///
    /// Empty if a selection is no known resource, or is renamed.
    static func flag(for selection: [MigrationSelection], at endpoints: [String]) -> String {
        let resources = selection.map { selection -> String? in
            let parts = selection.prefix.split(separator: "/", omittingEmptySubsequences: true).map(String.init)
            guard selection.rewriteTo ?? selection.prefix == selection.prefix, selection.prefix.hasSuffix("/"),
                parts.count == 2, let group = groups[parts[1]]
            else { return nil }
            return "\(group)/\(parts[1])"
        }
        guard !endpoints.isEmpty, !resources.contains(nil) else { return "" }
        let overrides = resources.compactMap { $0 }.map { "\($0)#\(endpoints.joined(separator: ";"))" }
        return "--etcd-servers-overrides=" + overrides.joined(separator: ",")
    }
}
