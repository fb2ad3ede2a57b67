/// The Pods of an Imported cluster that a StatefulSet or an operator runs.
package struct ImportedPods: Sendable {
    /// The annotation with their namespace in Kubernetes.
    package static let key: String = "lodestone.dev/pods-in"

    private let namespace: String
    private let members: [MemberStatus]

    /// Finds the Pods by the annotation, or by the names of Services; nil for any other cluster.
    package init?(of cluster: EtcdCluster) {
        guard cluster.spec.provider == .imported else { return nil }
        let named: [String] = (cluster.spec.endpoints + cluster.spec.endpointMap.map(\.advertised)).compactMap { url in
            let labels: [Substring] = Self.labels(of: url)
            return labels.dropFirst(2).firstIndex(of: "svc").map { String(labels[$0 - 1]) }
        }
        guard let found = cluster.metadata.annotations[Self.key] ?? named.first else { return nil }
        (namespace, members) = (found, cluster.status.members)
    }

    package func kubectl(_ words: ShellCommand) -> ShellCommand { "kubectl -n \(namespace) \(words)" }

    /// The Pod of a member: the first part of POD.SERVICE.NAMESPACE.svc, or else the member's name.
    package func pod(of member: String) -> String {
        let labels: [Substring] = Self.labels(of: members.first { $0.name == member }?.endpoint ?? member)
        return labels.firstIndex(of: "svc") == 3 ? String(labels[0]) : member
    }

    /// The StatefulSet that the names of the Pods show; nil if they show none.
    package var statefulSet: String? {
        let names: Set<String?> = Set(
            members.map { member -> String? in
                let parts: [Substring] = pod(of: member.name).split(separator: "-", omittingEmptySubsequences: false)
                return parts.count > 1 && Int(parts[parts.count - 1]) != nil
                    ? parts.dropLast().joined(separator: "-") : nil
            })
        return names.count == 1 ? names.first ?? nil : nil
    }

    private static func labels(of url: String) -> [Substring] {
        (MemberStatus.host(of: url) ?? "").split(separator: ".")
    }
}
