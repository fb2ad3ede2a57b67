import Diagnosis
import EtcdSettings
import Model

/// Finds the etcd of a node that kubeadm has set up.
///
/// The paths are those of https://kubernetes.io/docs/setup/best-practices/certificates/.
struct KubeadmReader: Sendable {
    let files: NodeFiles

    /// Reads the manifest of etcd or, if the node has none, that of kube-apiserver, which names an external etcd.
    ///
    /// - Parameter manifest: The manifest to read instead.
    /// - Returns: The etcd.
    /// - Throws: `NodeFailure` if no manifest names an etcd, or if a file cannot be read.
    func read(manifest: String?) throws(NodeFailure) -> NodeDescription {
        let layout: NodeLayout = NodeLayout(distribution: "kubeadm", files: files)
        let usual = ["etcd", "kube-apiserver"].map { layout.place(of: "\(NodeLayout.manifests)/\($0).yaml") }
        for file in manifest.map({ [$0] }) ?? usual {
            guard let document = try files.document(file) else { continue }
            guard let pod = StaticPod(document), pod.program != nil else {
                throw NodeFailure("\(file.inert) is not the manifest of a Pod with etcd or kube-apiserver")
            }
            var etcd: NodeDescription =
                pod.program == .etcd ? try member(pod, in: file) : withService(try servers(of: pod, in: file))
            etcd.distribution = layout.distribution
            return etcd
        }
        if let manifest { throw NodeFailure("\"--manifest\": \(manifest.inert) does not exist") }
        throw NodeFailure(
            "\(files.path(NodeLayout.manifests).inert) has neither etcd.yaml nor kube-apiserver.yaml; run the command on a "
                + "control-plane node, or name the manifest with --manifest FILE; if this node was erased, run "
                + "`lodestone recover NAME --here --from LOCATION --key-file FILE`")
    }

    /// The manifests of members under other names than `etcd.yaml`, running or stopped.
    ///
    /// A file with the name of an earlier Pod is a copy.
    func otherManifests() throws(NodeFailure) -> [String] {
        let usual: String = NodeLayout(distribution: "kubeadm", files: files).place(of: NodeLayout.etcdManifest)
        var paths: [String] = [usual]
        for directory in [NodeLayout.manifests, NodeLayout.kubernetes].map(files.path) {
            let names: [String] = try files.names(in: directory).filter { name in
                !name.hasPrefix(".") && [".yaml", ".yml", ".json", ".manifest"].contains(where: name.hasSuffix)
            }
            paths += names.map { "\(directory)/\($0)" }
        }
        var seen: Set<String> = []
        return paths.distinct.filter { path in
            guard let document = try? files.document(path), let pod = StaticPod(document), pod.program == .etcd,
                let manifest = try? files.settings(path),
                (try? PodContainer.start(at: pod.index, in: manifest))?.startsMember ?? true
            else { return false }
            return seen.insert(document[path: "metadata", "name"]?.string ?? "").inserted && path != usual
        }
    }

    /// Adds the member that runs as a service beside kube-apiserver, as with Kubespray.
    private func withService(_ servers: NodeDescription) -> NodeDescription {
        // The files of kube-apiserver are enough for a client.
        guard
            var member = NodeReader(files: files).services().first(where: { $0.isReached(at: servers.endpoints) })
        else { return servers }
        (member.endpoints, member.authority) = (servers.endpoints, servers.authority ?? member.authority)
        member.client = servers.client ?? member.client
        return member
    }

    private func member(_ pod: StaticPod, in file: String) throws(NodeFailure) -> NodeDescription {
        var flags: [String: String] = pod.flags
        let configuration: String? = try pod.file(of: "config-file", in: files, manifest: file)
        if let configuration {
            guard let found = try files.configuration(configuration) else {
                throw NodeFailure("\(file.inert) names \(configuration.inert), which does not exist")
            }
            flags = found.values.merging(flags.filter { $0.key == "config-file" }) { $1 }
        }
        flags["data-dir"] = flags["data-dir"] ?? "\(flags["name"] ?? "default").etcd"
        let view: FileView = pod.view(of: files)
        var etcd = NodeDescription(flags: flags, in: file) { files.path(view.place(of: $0).onNode ?? $0) }
        etcd.findMisplacedPaths(in: view)
        etcd.podUser = pod.user
        etcd.configurationFile = configuration
        etcd.settingsFiles += [configuration].compactMap(\.self)
        (etcd.starter, etcd.version) = (.staticPod, pod.version)
        etcd.unknowns = flags.filter { $0.value.contains("$(") }.keys.sorted().map {
            "\(file.inert): the value of --\($0.inert) is known only when etcd starts; write the value itself there"
        }
        guard !etcd.endpoints.isEmpty else {
            throw NodeFailure("\(file.inert): etcd has no flag --advertise-client-urls; use --endpoints URL instead")
        }
        guard let authority = etcd.authority else { return etcd }
        // This certificate comes first, because nothing else depends on it.
        let directory = NodeFiles.directory(of: authority)
        etcd.client = try files.keyPair("\(directory)/healthcheck-client")
        guard etcd.client == nil else { return etcd }
        let server = try files.document("\(NodeFiles.directory(of: file))/kube-apiserver.yaml").flatMap(StaticPod.init)
        let usual = try files.keyPair("\(NodeFiles.directory(of: directory))/apiserver-etcd-client")
        etcd.client = server.flatMap(client) ?? usual
        return etcd
    }

    private func servers(of pod: StaticPod, in file: String) throws(NodeFailure) -> NodeDescription {
        var etcd = NodeDescription(file: file, endpoints: NodeDescription.list(pod.flags["etcd-servers"]))
        guard !etcd.endpoints.isEmpty else {
            throw NodeFailure(
                "\(file.inert): kube-apiserver has no flag --etcd-servers; use --endpoints URL instead")
        }
        guard !etcd.endpoints.allSatisfy({ $0.hasPrefix("http://") }) else { return etcd }
        etcd.authority = try pod.file(of: "etcd-cafile", in: files, manifest: file)
        etcd.client = client(of: pod)
        return etcd
    }

    private func client(of server: StaticPod) -> NodeDescription.KeyPair? {
        func file(_ flag: String) -> String? { try? server.file(of: flag, in: files, manifest: "") }
        guard let certificate = file("etcd-certfile"), let key = file("etcd-keyfile") else { return nil }
        return NodeDescription.KeyPair(certificate: certificate, key: key)
    }
}
