package import Archive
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

    /// The member of this node; nil if there is none.
    ///
    /// `member` selects among several. Without any member, it is the service that a package has installed.
    ///
    /// - Throws: `NodeFailure` if the user must choose, or if the member's files cannot be read.
    package func read(member: String? = nil) throws(NodeFailure) -> NodeDescription? {
        try NodeMembers(on: files).target(member).get()
    }

    /// The etcd of a distribution.
    ///
    /// - Throws: `NodeFailure` if its files name no etcd, or cannot be read.
    package func read(_ distribution: String, manifest: String? = nil) throws(NodeFailure) -> NodeDescription {
        switch distribution {
        case "kubeadm": return try KubeadmReader(files: files).read(manifest: manifest)
        case NodeLayout.systemd:
            guard let member = try read(), member.unit != nil else { throw Self.noService }
            return member
        default: return try RancherReader(program: distribution, files: files).read(manifest: manifest)
        }
    }

    /// The member whose files a backup has saved, whichever others these files describe.
    package func read(as set: NodeFileSet) throws(NodeFailure) -> NodeDescription {
        guard set.distribution == NodeLayout.systemd, let unit = set.unit else { return try read(set.distribution) }
        return try read(unit: unit)
    }

    /// The same member, as its files describe it now.
    package func reread(_ member: NodeDescription) throws(NodeFailure) -> NodeDescription {
        if let unit = member.unit { return try read(unit: unit) }
        guard member.starter == .staticPod else { return try read(member.distribution ?? "") }
        let layout: NodeLayout = NodeLayout(distribution: "kubeadm", files: files)
        return try read(layout.distribution, manifest: layout.place(of: member.manifestPlaces.active))
    }

    /// The members of all services that can be read, used or not; those that run or are enabled come first.
    func services() -> [NodeDescription] {
        let units: [EtcdUnit] = (try? EtcdUnit.candidates(in: files)) ?? []
        return (units.filter { $0.isWanted == true } + units.filter { $0.isWanted != true }).compactMap {
            try? $0.launch()?.member()
        }
    }

    /// The flags that the files of a member set, each with its place; nil if these files no longer describe it.
    package func flags(of member: NodeDescription) throws(NodeFailure) -> FlagSet? {
        if case .service(let unit, _, _) = member.starter {
            return try EtcdUnit(files: files, name: unit).launch(isForEdit: true)?.flags()
        }
        if let file = member.configurationFile { return try files.configuration(file) }
        guard member.starter == .staticPod, let manifest = try files.settings(member.file),
            let pod = try files.document(member.file).flatMap(StaticPod.init)
        else { return nil }
        return try? PodContainer.start(at: pod.index, in: manifest).flags
    }

    private static let noService: NodeFailure = NodeFailure("no service of systemd starts etcd")

    private func read(unit: String) throws(NodeFailure) -> NodeDescription {
        guard let member = try EtcdUnit(files: files, name: unit).launch()?.member() else { throw Self.noService }
        return member
    }
}
