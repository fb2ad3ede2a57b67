import Diagnosis
import EtcdSettings
import Model

/// Finds the etcd of a server node of k3s or RKE2, which write the same files.
struct RancherReader: Sendable {
    /// `k3s` or `rke2`.
    let program: String
    let files: NodeFiles

    /// Reads the configuration file that the distribution writes for etcd, or its settings of an external etcd.
    ///
    /// - Parameter manifest: The configuration file of etcd, or RKE2's static pod, to read instead.
    /// - Returns: The etcd.
    /// - Throws: `NodeFailure` if the node has no etcd, or if a file cannot be read.
    func read(manifest: String?) throws(NodeFailure) -> NodeDescription {
        var etcd: NodeDescription
        let settings: RancherSettings?
        if let manifest {
            guard let named = try member(manifest) else {
                throw NodeFailure("\"--manifest\": \(manifest.inert) does not exist")
            }
            // Here the settings only name the token, whose absence is reported later.
            (etcd, settings) = (named, try? RancherSettings(of: program, files))
        } else {
            let own = try RancherSettings(of: program, files)
            (etcd, settings) = (try find(by: own), own)
        }
        (etcd.distribution, etcd.configurationFile) = (program, etcd.file)
        let suffix = RancherServer.etcdDirectory
        let above = etcd.dataDirectory.flatMap { $0.hasSuffix(suffix) ? String($0.dropLast(suffix.count)) : nil }
        etcd.server = (above ?? settings.map { files.path($0.serverDirectory) }).map {
            RancherServer(program: program, directory: $0, settings: settings, files: files)
        }
        return etcd
    }

    private func find(by settings: RancherSettings) throws(NodeFailure) -> NodeDescription {
        let database = files.path("\(settings.serverDirectory)/db")
        if let etcd = try member("\(database)/etcd/config") { return etcd }
        if let endpoint = settings["datastore-endpoint"] {
            return try external(endpoint.text, settings, in: endpoint.file)
        }
        guard !hasFile("\(database)/state.db") else {
            throw NodeFailure(
                "\(program) stores its data in SQLite (\(database.inert)/state.db), not in etcd"
                    + (program == "k3s" ? "; to move the data to etcd, restart k3s with --cluster-init" : ""))
        }
        throw NodeFailure(
            "\(database.inert)/etcd/config does not exist; run the command on a server node of \(program) with etcd, "
                + "or name the file with --manifest FILE")
    }

    /// Whether a file exists; it may be too large to read.
    private func hasFile(_ file: String) -> Bool {
        do {
            return try files.bytes(file) != nil
        } catch {
            return true
        }
    }

    private func member(_ given: String) throws(NodeFailure) -> NodeDescription? {
        guard var flags = try files.configuration(given)?.values else { return nil }
        var file = given
        if flags["kind"] != nil, let pod = try files.document(given).flatMap(StaticPod.init),
            let named = try pod.file(of: "config-file", in: files, manifest: given)
        {
            file = named
            guard let configuration = try files.configuration(file) else {
                throw NodeFailure("\(given.inert) names \(file.inert), which does not exist")
            }
            flags = configuration.values
        }
        var etcd = NodeDescription(flags: flags, in: file, path: files.path)
        guard !etcd.endpoints.isEmpty else {
            throw NodeFailure("\(file.inert) is not a configuration file of etcd: it has no listen-client-urls")
        }
        guard let directory = etcd.authority.map(NodeFiles.directory) else { return etcd }
        // The first is the certificate of kube-apiserver. The second is the member's own, and also valid for clients.
        for stem in ["client", "server-client"] where etcd.client == nil {
            etcd.client = try files.keyPair("\(directory)/\(stem)")
        }
        return etcd
    }

    private func external(_ endpoint: String, _ settings: RancherSettings, in file: String) throws(NodeFailure)
        -> NodeDescription
    {
        // The address of an SQL database contains its password, so no message shows it.
        guard endpoint.hasPrefix("https://") || endpoint.hasPrefix("http://") else {
            throw NodeFailure("\(file.inert): datastore-endpoint names another database than etcd")
        }
        func path(_ name: String) -> String? { settings["datastore-\(name)file"].map { files.path($0.text) } }
        var etcd = NodeDescription(file: file, endpoints: NodeDescription.list(endpoint))
        etcd.authority = path("ca")
        if let certificate = path("cert"), let key = path("key") {
            etcd.client = NodeDescription.KeyPair(certificate: certificate, key: key)
        }
        return etcd
    }
}
