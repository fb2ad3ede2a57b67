import Model

/// The etcd of a Kubernetes distribution or of a service, as the files on one of its machines describe it.
///
/// All paths are paths on this machine, not in a container.
struct DistributionEtcd: Sendable, Equatable {
    /// A client certificate with its key.
    struct KeyPair: Sendable, Equatable {
        var certificate: String
        var key: String
    }

    /// The manifest, the configuration file or the process that describes the etcd.
    var file: String
    /// The client URLs by which other machines reach it, as far as the file has such URLs.
    var endpoints: [String]
    /// The name of the member on this node; nil if the file describes only a client.
    var name: String?
    var dataDirectory: String?
    var peerURLs: [String] = []
    /// The URLs that serve `/metrics`; empty if the client port does.
    var metricsURLs: [String] = []
    /// The file with the certificate authority.
    var authority: String?
    /// The client certificate; nil if none was found.
    var client: KeyPair?
    /// Whether the member accepts only clients with a certificate.
    var needsClient: Bool = false
    /// The server of k3s or RKE2 that uses this etcd.
    var server: RancherServer?

    /// The options that name this etcd.
    var options: ShellCommand {
        let trust: [String] = authority.map { ["--cacert", $0] } ?? []
        let identity: [String] = client.map { ["--cert", $0.certificate, "--key", $0.key] } ?? []
        return ShellCommand(arguments: endpoints.flatMap { ["--endpoints", $0] } + trust + identity)
    }
}

extension DistributionEtcd {
    /// Describes a member by its flags, without a client certificate.
    ///
    /// - Parameters:
    ///   - flags: The flags of etcd, without their dashes.
    ///   - file: The file that has them.
    ///   - path: Turns a path of the member into one on this machine.
    init(flags: [String: String], in file: String, path: (String) -> String) {
        func urls(_ flag: String) -> [String] { Self.list(flags[flag]) }
        // k3s leaves the advertised URLs out on nodes that have joined. Its last address to listen on is the node's.
        let listening = urls("listen-client-urls").suffix(1).map { $0.replacing("://0.0.0.0:", with: "://127.0.0.1:") }
        let advertised = urls("advertise-client-urls")
        self.init(file: file, endpoints: advertised.isEmpty ? listening : advertised)
        name = flags["name"]
        dataDirectory = flags["data-dir"].map(path)
        peerURLs = urls("initial-advertise-peer-urls")
        // With this flag, the client port serves only gRPC.
        if flags["listen-client-http-urls"] != nil { metricsURLs = urls("listen-metrics-urls") }
        if endpoints.contains(where: { $0.hasPrefix("https://") }) {
            authority = flags["trusted-ca-file"].map(path)
            // etcd asks for client certificates as soon as it has an authority, whatever --client-cert-auth says.
            needsClient = authority != nil
        }
    }

    /// The settings of etcd's configuration file that are texts, by the names of their flags.
    static func flags(inConfiguration document: Value) -> [String: String] {
        var flags: [String: String] = [:]
        let parts: [(prefix: String, content: Value?)] = [
            ("", document), ("", document["client-transport-security"]), ("peer-", document["peer-transport-security"]),
        ]
        for part in parts {
            for (name, value) in part.content?.members ?? [:] { flags[part.prefix + name] = value.string }
        }
        return flags
    }

    /// The parts of a value with commas.
    static func list(_ text: String?) -> [String] {
        (text ?? "").split(separator: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
    }
}
