package import Model

/// What a repair needs to know of a Node of Kubernetes.
package struct KubernetesNode: Sendable, Equatable {
    package let name: String
    package let labels: [String: String]
    package let annotations: [String: String]
    /// The keys of its taints.
    package let taints: [String]
    package let addresses: [String]

    /// The key of the label and of the taint that kubeadm gives a control-plane node.
    package static let controlPlane: String = "node-role.kubernetes.io/control-plane"

    /// Reads a Node as kubectl shows it.
    package init(_ document: Value) {
        func texts(_ field: String) -> [String: String] {
            (document[path: "metadata", field]?.members ?? [:]).reduce(into: [:]) { $0[$1.key] = $1.value.string ?? "" }
        }
        name = document[path: "metadata", "name"]?.string ?? ""
        labels = texts("labels")
        annotations = texts("annotations")
        taints = (document[path: "spec", "taints"]?.array ?? []).compactMap { $0["key"]?.string }
        addresses = (document[path: "status", "addresses"]?.array ?? []).compactMap { $0["address"]?.string }
    }

    package var isControlPlane: Bool { labels[Self.controlPlane] != nil }
}
