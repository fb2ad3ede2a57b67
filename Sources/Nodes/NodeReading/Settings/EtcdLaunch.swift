import Crypto
import Diagnosis
import EtcdSettings
import Model

/// How an etcd was started, or how systemd would start it.
struct EtcdLaunch: Sendable {
    /// The process or the file that shows this, for messages.
    var source: String
    var start: EtcdStart
    /// The working directory.
    var directory: String
    var files: NodeFiles
    /// Whether a key may be taken; the settings of a process must not lead to one that is closed to that process.
    var mayTake: @Sendable (String) -> Bool = { _ in true }

    /// The service; nil for a process.
    var starter: NodeDescription.Starter?
    /// The unit, its drop-ins and its files of variables.
    var settingsFiles: [String] = []
    var unitSettings: [String: [String]] = [:]
    var credentials: UnitCredentials?
    var unknowns: [String] = []

    private var variables: [String: String] { start.variables }

    /// The member, with the certificates that a client on its machine can use.
    ///
    /// - Throws: `NodeFailure` if its configuration file cannot be read, or if it has no URL for clients.
    func member() throws(NodeFailure) -> NodeDescription {
        var flags: [String: String] = try flags().values
        flags["config-file"] = start.flags.configurationFile
        let name: String = flags["name"] ?? "default"
        let data: String = flags["data-dir"] ?? "\(name).etcd"
        (flags["name"], flags["data-dir"]) = (name, data)
        flags["listen-client-urls"] = flags["listen-client-urls"] ?? "http://localhost:2379"
        var etcd: NodeDescription = NodeDescription(flags: flags, in: source, path: path)
        (etcd.starter, etcd.configurationFile) = (starter, flags["config-file"].map(path))
        etcd.settingsFiles = settingsFiles + [etcd.configurationFile].compactMap(\.self)
        if starter != nil { etcd.distribution = NodeLayout.systemd }
        etcd.unitSettings = unitSettings
        etcd.unknowns = unknowns
        describeCredentials(of: &etcd)
        etcd.findMisplacedPaths(in: view)
        let secure: [String] = etcd.endpoints.filter { $0.hasPrefix("https://") }
        etcd.endpoints = secure.isEmpty ? etcd.endpoints.filter { $0.hasPrefix("http://") } : secure
        guard !etcd.endpoints.isEmpty else {
            throw NodeFailure("\(source.inert): etcd advertises no http or https URL; name one with --endpoints URL")
        }
        guard !secure.isEmpty else { return etcd }
        etcd.client = etcd.authority.flatMap { client(trustedBy: $0, flags) }
        // Without a file of its own, the member serves the certificate that --auto-tls has made.
        etcd.authority = authority(of: path(flags["cert-file"] ?? "\(data)/fixtures/client/cert.pem"), flags)
        return etcd
    }

    /// The flags; as in etcd, a configuration file replaces command line and variables.
    func flags() throws(NodeFailure) -> FlagSet {
        guard let file = start.flags.configurationFile.map(path) else { return start.flags }
        guard let flags = try files.configuration(file) else {
            throw NodeFailure("\(source.inert) names \(file.inert), which does not exist; use --endpoints URL instead")
        }
        return flags
    }

    private func describeCredentials(of etcd: inout NodeDescription) {
        guard let credentials, case .service(let unit, _, _) = starter else { return }
        for name in etcd.flags.values.filter(credentials.contains).distinct.sorted() {
            etcd.credentialFiles.append(path(name))
            guard credentials.source(of: name, in: files) == nil, !files.exists(path(name)) else { continue }
            etcd.unknowns.append(
                "\(unit.inert): the credential \(name.inert) exists only while the service runs; run `systemctl start --no-block \(shell: unit)`, "
                    + "or give it as a file with LoadCredential=")
        }
    }

    private func path(_ path: String) -> String {
        files.path(credentials?.source(of: path, in: files) ?? view.place(of: path).onNode ?? path)
    }

    private var view: FileView {
        var view: FileView = FileView(unit: unitSettings, links: FileView.links(in: files))
        view.directory = directory
        return view
    }

    /// The file that verifies the member's certificate; nil for the CAs of the system.
    ///
    /// No flag names it: --trusted-ca-file verifies clients, and is only mostly the same.
    private func authority(of served: String, _ flags: [String: String]) -> String? {
        let named: [String] = [flags["trusted-ca-file"], variables["ETCDCTL_CACERT"], flags["peer-trusted-ca-file"]]
            .compactMap { $0.map(path) }
        guard let own = chain(served) else { return named.first }
        let beside: [String] = ["ca.crt", "ca.pem"].map { "\(NodeFiles.directory(of: served))/\($0)" }
        let itself: [String] = own.first.subject == own.first.issuer ? [served] : []
        return (named + beside).first { chain($0).map(own.isTrusted) ?? false } ?? itself.first
    }

    /// A certificate that the member accepts: one that was made for clients, or else one of the member itself.
    private func client(trustedBy authority: String, _ flags: [String: String]) -> NodeDescription.KeyPair? {
        func pair(_ certificate: String?, _ key: String?) -> NodeDescription.KeyPair? {
            guard let certificate, let key else { return nil }
            return NodeDescription.KeyPair(certificate: path(certificate), key: path(key))
        }
        let place: String = NodeFiles.directory(of: authority)
        // The second is the certificate of kube-apiserver in k0s.
        let usual: [NodeDescription.KeyPair] = [
            "\(place)/client", "\(NodeFiles.directory(of: place))/apiserver-etcd-client",
        ].compactMap { try? files.keyPair($0) }
        let ofEtcdctl: NodeDescription.KeyPair? = pair(variables["ETCDCTL_CERT"], variables["ETCDCTL_KEY"])
        let own: [NodeDescription.KeyPair] = ["", "peer-"]
            .compactMap { pair(flags["\($0)cert-file"], flags["\($0)key-file"]) }
            .filter { (try? chain($0.certificate)?.first.servesMembers()) ?? true }
        let all: [NodeDescription.KeyPair] = ([ofEtcdctl].compactMap(\.self) + usual + own).filter { mayTake($0.key) }
        guard let trusted = chain(authority) else { return all.first }
        return all.first { chain($0.certificate)?.isTrusted(by: trusted) ?? false }
            ?? all.first { chain($0.certificate) == nil }
    }

    /// The certificates of a file; nil if it cannot be read, which the command reports if it needs the file.
    private func chain(_ file: String) -> CertificateChain? {
        CertificateChain((try? files.bytes(file)).map { String(decoding: $0, as: UTF8.self) })
    }
}
