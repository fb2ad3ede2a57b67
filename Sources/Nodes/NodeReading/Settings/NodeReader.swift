package import Diagnosis
package import EtcdSettings
import Manifests
import Model
import System

/// Describes the etcd of a node from its files, also while that etcd is stopped.
///
/// The files can be those of this machine, of a mounted one, or of a backup.
package struct NodeReader: Sendable {
    package let files: NodeFiles

    package init(files: NodeFiles) {
        self.files = files
    }

    /// The distribution of Kubernetes that has a member on this node; nil if there is none.
    package func distribution() -> String? {
        let kubeadm: NodeLayout = NodeLayout(distribution: "kubeadm", files: files)
        if files.exists(kubeadm.place(of: NodeLayout.etcdManifest)) { return kubeadm.distribution }
        for name in ["k3s", "rke2"] {
            let server: String = files.path(
                (try? RancherSettings(of: name, files))?.serverDirectory ?? "/var/lib/rancher/\(name)/server")
            if File.exists(server) || files.exists("\(server)/token") { return name }
        }
        return (try? read(kubeadm.distribution))?.dataDirectory == nil ? nil : kubeadm.distribution
    }

    /// The member of this node; nil if no file describes one.
    ///
    /// That of Kubernetes comes first, because the package with etcdctl often adds a service that is not used.
    package func read() throws(NodeFailure) -> NodeDescription? {
        if let name = distribution() { return try read(name) }
        return try service()
    }

    /// The etcd of a distribution.
    ///
    /// - Throws: `NodeFailure` if its files name no etcd, or cannot be read.
    package func read(_ distribution: String, manifest: String? = nil) throws(NodeFailure) -> NodeDescription {
        switch distribution {
        case "kubeadm": return try KubeadmReader(files: files).read(manifest: manifest)
        case NodeLayout.systemd:
            guard let member = try service() else { throw NodeFailure("no service of systemd starts etcd") }
            return member
        default: return try RancherReader(program: distribution, files: files).read(manifest: manifest)
        }
    }

    /// The members that services of systemd start.
    func services() throws(NodeFailure) -> [NodeDescription] {
        var found: [NodeDescription] = []
        for unit in try EtcdUnit.all(in: files) {
            guard let member = try unit.launch()?.member(),
                !found.contains(where: { $0.dataDirectory == member.dataDirectory }),
                !unit.isAlias
            else { continue }
            found.append(member)
        }
        return found
    }

    /// The flags that the files of a member set, each with its place; nil if these files no longer describe it.
    package func flags(of member: NodeDescription) throws(NodeFailure) -> FlagSet? {
        if case .service(let unit, _, _) = member.starter {
            return try EtcdUnit(files: files, name: unit).launch()?.flags()
        }
        if let file = member.configurationFile { return try files.configuration(file) }
        guard member.starter == .staticPod, let manifest = try files.settings(member.file),
            let pod = try files.document(member.file).flatMap(StaticPod.init)
        else { return nil }
        return try? PodContainer.start(at: pod.index, in: manifest).flags
    }

    private func service() throws(NodeFailure) -> NodeDescription? {
        let all: [NodeDescription] = try services()
        guard all.count > 1 else { return all.first }
        throw NodeFailure(
            "several services start etcd on this machine: \(all.map(\.file).joined(separator: ", ").inert)")
    }
}
