package import Diagnosis
package import Etcd
import EtcdSettings
package import Model
import Transport

/// The etcd of a Kubernetes distribution or of a service, as the files on one of its machines describe it.
///
/// All paths are paths on this machine, except those that `misplaced` lists.
package struct NodeDescription: Sendable, Equatable {
    /// A client certificate with its key.
    package struct KeyPair: Sendable, Equatable {
        package var certificate: String
        package var key: String

        package init(certificate: String, key: String) {
            self.certificate = certificate
            self.key = key
        }
    }

    /// What starts and stops a member.
    package enum Starter: Sendable, Equatable {
        /// The kubelet, while `file` is in its directory.
        case staticPod
        case service(unit: String, program: String, user: String?)
    }

    /// The manifest, the configuration file or the process that describes the etcd.
    package var file: String
    /// The client URLs by which other machines reach it, as far as the file has such URLs.
    package var endpoints: [String]
    /// The name of the member on this node; nil if the file describes only a client.
    package var name: String?
    package var dataDirectory: String?
    package var peerURLs: [String] = []
    /// The URLs that serve `/metrics`; empty if the client port does.
    package var metricsURLs: [String] = []
    /// The file with the certificate authority.
    package var authority: String?
    /// The client certificate; nil if none was found.
    package var client: KeyPair?
    /// Whether the member accepts only clients with a certificate.
    package var needsClient: Bool = false
    /// The server of k3s or RKE2 that uses this etcd.
    package var server: RancherServer?
    /// `kubeadm`, `k3s`, `rke2` or `systemd`; nil if only a process describes the etcd.
    package var distribution: String?
    /// Nil if Lodestone cannot start the member.
    package var starter: Starter?
    /// The flags of the member, without their dashes and with its own paths.
    ///
    /// Booleans are `true` or `false`, numbers are decimal, and empty values are left out.
    package var flags: [String: String] = [:]
    /// The files that set the flags, in the order in which they apply.
    package var settingsFiles: [String] = []
    /// The one among them that `--config-file` names.
    package var configurationFile: String?
    /// The certificates and keys that the flags name, by flag.
    package var namedFiles: [String: String] = [:]
    /// The directory of `--wal-dir`.
    package var logDirectory: String?
    /// The version in the name of the member's image.
    package var version: String?
    /// The words of the settings for the user and the files of its service, such as `Group`.
    package var unitSettings: [String: [String]] = [:]
    /// The named files that systemd reads for the service, whose user thus needs no right to them.
    package var credentialFiles: [String] = []
    /// The settings that cannot be resolved, each as a sentence with a remedy.
    package var unknowns: [String] = []

    /// The paths that do not lead etcd to usable files of the node; such a directory keeps the name that etcd has for it.
    package var misplaced: [MisplacedPath] = []
    /// The numbers of the user and the group of its Pod; nil for root.
    package var podUser: String?

    /// The account of etcd; nil for root, and for one that this machine does not have.
    package var owner: FileOwner? {
        guard case .service(_, _, let user?) = starter else { return podUser.flatMap(FileOwner.init(argument:)) }
        return FileOwner(argument: unitSettings["Group"]?.last.map { "\(user):\($0)" } ?? user)
    }

    /// The unit that starts it.
    package var unit: String? { if case .service(let unit, _, _) = starter { unit } else { nil } }

    /// Where the manifest of its static Pod is while it runs, and while it is stopped; both are paths of the node.
    package var manifestPlaces: (active: String, parked: String) {
        let name: Substring = file.split(separator: "/").last ?? ""
        return ("\(NodeLayout.manifests)/\(name)", "\(NodeLayout.kubernetes)/\(name)")
    }

    /// Stops a change that would rest on a guess.
    package func requireKnown() throws(NodeFailure) {
        guard unknowns.isEmpty else { throw NodeFailure((unknowns + ["nothing was changed"]).joined(separator: "\n")) }
    }

    /// The client URLs of this node's member; `endpoints` may also have those of the others.
    package var clientURLs: [String] { flags["advertise-client-urls"].map(Self.list) ?? endpoints }

    /// The members of `--initial-cluster`.
    package var initialMembers: [EtcdMember] {
        (try? MemberChoice.members(listed: Self.list(flags["initial-cluster"]))) ?? []
    }

    /// The member of this node, without an ID.
    package var member: EtcdMember {
        EtcdMember(
            name: name ?? "default", peerURLs: peerURLs.isEmpty ? [EtcdMember.defaultPeerURL] : peerURLs,
            clientURLs: clientURLs)
    }

    /// Takes the peer URLs from the data: etcd needs their flag only at its first start, so it can be missing or outdated.
    package mutating func completePeerURLs() {
        let disk: MemberDisk = MemberDisk(dataDirectory ?? "", logDirectory: logDirectory)
        let stored: [String] = disk.stored?.members.first { $0.id == disk.identity?.member }?.peerURLs ?? []
        let listening: [String] = Self.list(flags["listen-peer-urls"]).filter { url in
            (try? Endpoint(url: url)).map { !$0.isOnLoopback && !$0.isWildcard } ?? false
        }
        if peerURLs.isEmpty || stored.contains(where: listening.contains) {
            peerURLs = stored.isEmpty ? listening : stored
        }
    }

    /// Whether one of these URLs leads to the member of this node.
    package func isReached(at urls: [String]) -> Bool {
        let own: [String] =
            clientURLs + Self.list(flags["listen-client-urls"]).map { $0.replacing("//0.0.0.0:", with: "//127.0.0.1:") }
        return !Set(Endpoint.urls(own)).isDisjoint(with: Endpoint.urls(urls))
    }

    /// The options that name this etcd.
    package var options: ShellCommand {
        let trust: [String] = authority.map { ["--cacert", $0] } ?? []
        let identity: [String] = client.map { ["--cert", $0.certificate, "--key", $0.key] } ?? []
        return ShellCommand(arguments: endpoints.flatMap { ["--endpoints", $0] } + trust + identity)
    }
}

extension NodeDescription {
    /// Describes a member by its flags, without a client certificate.
    ///
    /// - Parameters:
    ///   - flags: The flags of etcd, without their dashes.
    ///   - file: The file that has them.
    ///   - path: Turns a path of the member into one on this machine.
    package init(flags: [String: String], in file: String, path: (String) -> String) {
        func urls(_ flag: String) -> [String] { Self.list(flags[flag]) }
        // k3s leaves the advertised URLs out on nodes that have joined. Its last address to listen on is the node's.
        let listening = urls("listen-client-urls").suffix(1).map { $0.replacing("://0.0.0.0:", with: "://127.0.0.1:") }
        let advertised: [String] = EtcdMember(
            peerURLs: urls("initial-advertise-peer-urls"), clientURLs: urls("advertise-client-urls")
        ).clientAddresses(isHere: true)
        self.init(file: file, endpoints: advertised.isEmpty ? listening : advertised)
        name = flags["name"]
        dataDirectory = flags["data-dir"].map(path)
        (self.flags, settingsFiles) = (flags, [file])
        namedFiles = flags.filter { $0.key.hasSuffix("-file") && !$0.value.isEmpty }.mapValues(path)
        for (name, file) in EtcdStart.variables(in: Self.list(flags["auth-token"])) where name.hasSuffix("-key") {
            namedFiles[name] = path(file)
        }
        logDirectory = flags["wal-dir"].map(path).flatMap { [dataDirectory] in
            $0 == "\(dataDirectory ?? "")/member/wal" ? nil : $0
        }

        peerURLs = urls("initial-advertise-peer-urls")
        // With this flag, the client port serves only gRPC.
        if flags["listen-client-http-urls"] != nil { metricsURLs = urls("listen-metrics-urls") }
        if endpoints.contains(where: { $0.hasPrefix("https://") }) {
            authority = flags["trusted-ca-file"].map(path)
            // etcd asks for client certificates as soon as it has an authority, whatever --client-cert-auth says.
            needsClient = authority != nil
        }
    }

    /// The parts of a value with commas.
    package static func list(_ text: String?) -> [String] {
        (text ?? "").split(separator: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
    }
}

extension NodeDescription {
    /// The files for a client, by their keys in a Secret.
    package var clientFiles: [String: String] {
        ["ca.crt": authority, "tls.crt": client?.certificate, "tls.key": client?.key].compactMapValues(\.self)
    }
}
