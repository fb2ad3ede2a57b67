import Diagnosis
import NodeReading

/// The options that find an etcd by the files of a Kubernetes distribution on this machine.
struct DistributionOptions: Sendable {
    var isKubeadm: Bool = false
    var isK3s: Bool = false
    var isRKE2: Bool = false
    /// The directory that stands for `/`.
    var root: String?
    /// The file to read instead of the usual one.
    var manifest: String?

    static let options: [CommandOption<DistributionOptions>] = [
        CommandOption("kubeadm", \.isKubeadm, "Find etcd and its certificates in the manifests of this kubeadm node"),
        CommandOption("k3s", \.isK3s, "Find etcd and its certificates in the files of this k3s server"),
        CommandOption("rke2", \.isRKE2, "Find etcd and its certificates in the files of this RKE2 server"),
        CommandOption(
            "root", \.root, placeholder: "DIRECTORY",
            "With --kubeadm, --k3s or --rke2: directory at which the node's / is mounted, such as /host"),
        CommandOption(
            "manifest", \.manifest, placeholder: "FILE",
            "With --kubeadm, --k3s or --rke2: static pod or etcd configuration file, if it is not in the usual place"),
    ]

    var isGiven: Bool { isKubeadm || isK3s || isRKE2 }

    /// Sets the option of a distribution.
    mutating func choose(_ name: String) {
        (isKubeadm, isK3s, isRKE2) = (name == "kubeadm", name == "k3s", name == "rke2")
    }

    /// The problem of a combination; nil if it is valid.
    var complaint: String? {
        let all = "\"--kubeadm\", \"--k3s\" and \"--rke2\""
        if [isKubeadm, isK3s, isRKE2].count(where: \.self) > 1 { return "use only one of \(all)" }
        guard !isGiven, root != nil || manifest != nil else { return nil }
        return "\"\(root == nil ? "--manifest" : "--root")\" needs one of \(all)"
    }

    /// The places of the distribution's files; nil if none is named.
    func layout(in session: Session) -> NodeLayout? {
        guard isGiven else { return nil }
        let root: String = (root.map(session.path) ?? "").split(separator: "/").map { "/\($0)" }.joined()
        return NodeLayout(distribution: isKubeadm ? "kubeadm" : isK3s ? "k3s" : "rke2", files: NodeFiles(root: root))
    }

    /// Reads the files of the distribution; nil if none is named.
    ///
    /// - Throws: `NodeFailure` if they name no etcd or cannot be read.
    func read(in session: Session) throws(NodeFailure) -> NodeDescription? {
        guard let layout = layout(in: session) else { return nil }
        return try NodeReader(files: layout.files).read(layout.distribution, manifest: manifest.map(session.path))
    }
}
