import Archive

/// Where a distribution of Kubernetes keeps the files of a control-plane node.
package struct NodeLayout: Sendable {
    /// `kubeadm`, `k3s`, `rke2`, or `systemd` for an etcd without Kubernetes.
    package let distribution: String
    package let files: NodeFiles

    package init(distribution: String, files: NodeFiles) {
        self.distribution = distribution
        self.files = files
    }

    package static let kubernetes: String = "/etc/kubernetes"
    /// The kubelet runs each file in this directory whose name does not begin with a dot.
    package static let manifests: String = "\(kubernetes)/manifests"
    package static let etcdManifest: String = "\(manifests)/etcd.yaml"
    /// The manifest of an etcd that is stopped.
    package static let parkedManifest: String = "\(kubernetes)/etcd.yaml"
    package static let systemd: String = "systemd"
    /// The files with which a node keeps its import current.
    package static let ownDirectory: String = "/var/lib/lodestone-node"
    /// Where packages and Ansible's roles put the files of etcd as a service.
    private static let servicePlaces: [String] =
        ["/var/lib/etcd", "/etc/etcd", "/etc/etcd.env", "/etc/default/etcd", "/etc/ssl/etcd"]
        + EtcdUnit.directories.flatMap { ["\($0)/etcd.service", "\($0)/etcd.service.d"] }
    package static let kubeletSettings: [String] =
        ["config.yaml", "instance-config.yaml", "kubeadm-flags.env"].map {
            "/var/lib/kubelet/\($0)"
        } + ["\(kubernetes)/kubelet-config.yaml", "\(kubernetes)/kubelet.env", "/etc/systemd/system/kubelet.service"]
    /// With this password, k3s and RKE2 accept a node under its former name.
    static let nodePassword: String = "/etc/rancher/node/password"
    /// With `with-node-id`, this is the end of the Node's name.
    static let nodeID: String = "/etc/rancher/node/id"

    var isRancher: Bool { !isKubeadm && distribution != Self.systemd }
    package var isKubeadm: Bool { distribution == "kubeadm" }

    /// The paths of a node that are neither in the usual places nor below one of the `allowed` paths.
    package func unusual(among paths: [String], allowed: [String] = []) -> [String] {
        let usual: [String] =
            !isRancher
            ? [Self.kubernetes] + Self.servicePlaces + Self.kubeletSettings
            : [
                "/etc/rancher/\(distribution)", "/var/lib/rancher/\(distribution)/server", Self.nodePassword,
                Self.nodeID,
            ]
        return paths.filter { path in
            !NodeFileSet.isPlain(path)
                || !(usual + allowed + [Self.ownDirectory]).contains {
                    path.split(separator: "/").starts(with: $0.split(separator: "/"))
                }
        }
    }

    /// The path on the node of a path on this machine.
    package func nodePath(_ path: String) -> String { String(path.trimmingPrefix(files.root)) }

    /// Where a file of the node is on this machine; the manifest of a stopped Pod is one directory higher.
    package func place(of path: String) -> String {
        let own: String = files.path(path)
        guard Self.isManifest(path), !files.exists(own) else { return own }
        let parked: String = files.path(Self.kubernetes + path.dropFirst(Self.manifests.count))
        return files.exists(parked) ? parked : own
    }

    package static func isManifest(_ path: String) -> Bool { NodeFiles.directory(of: path) == manifests }
}
