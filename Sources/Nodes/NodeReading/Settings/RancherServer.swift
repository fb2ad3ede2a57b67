import Archive
import Crypto
import Model

/// What a server of k3s or RKE2 needs besides the data of etcd, and how it is stopped and started.
///
/// The server keeps its certificate authorities and keys in etcd, encrypted with its token. The name of that key
/// contains a hash of the token (`pkg/cluster/storage.go` of k3s, which RKE2 uses too).
package struct RancherServer: Sendable, Equatable {
    /// `k3s` or `rke2`.
    package let program: String
    /// The directory `server` on this machine.
    package let directory: String
    /// Nil if they cannot be read.
    package let settings: RancherSettings?
    /// The files that a removal of the member or an unfinished reset has left.
    package let marks: [String]
    /// Whether the node has the password with which it got its name.
    package let hasNodePassword: Bool
    /// The file from which the server takes its token.
    private let tokenFile: String
    /// The key that belongs to this token; nil if the file is missing, or cannot be read.
    private let tokenKey: String?
    /// The directories of keys and credentials that have no file.
    private let emptyDirectories: [String]

    /// The prefix of the key with the encrypted data.
    package static let keyPrefix: String = NodeFileNeeds.tokenPrefix
    /// The file in etcd's directory that marks a removed member.
    package static let tombstone: String = "tombstone"
    /// The place of etcd's directory below that of the server.
    package static let etcdDirectory: String = "/db/etcd"

    /// Finds the token; that of the settings has priority over the file which the server writes.
    init(program: String, directory: String, settings: RancherSettings?, files: NodeFiles) {
        (self.program, self.directory) = (program, directory)
        self.settings = settings
        marks = ["\(directory)\(Self.etcdDirectory)/\(Self.tombstone)", "\(directory)/db/reset-flag"].filter(
            files.exists)
        hasNodePassword = files.exists(files.path(NodeLayout.nodePassword))
        let token: String?
        if settings?["token-file"] == nil, let given = settings?["token"] {
            (tokenFile, token) = (given.file, given.text)
        } else {
            let file = settings?["token-file"].map { files.path($0.text) } ?? "\(directory)/token"
            // A token that cannot be read is reported as such, and stops no command.
            (tokenFile, token) = (file, (try? files.bytes(file)).map { String(decoding: $0, as: UTF8.self).trimmed })
        }
        tokenKey = token.flatMap { $0.isEmpty ? nil : Self.key(of: $0) }
        emptyDirectories = ["cred", "tls", "tls/etcd"].filter {
            (try? files.names(in: "\(directory)/\($0)"))?.isEmpty ?? false
        }
    }

    /// The server whose etcd has this data directory, also on a mounted node; nil if there is none.
    package static func owning(_ dataDirectory: String, files own: NodeFiles = NodeFiles()) -> RancherServer? {
        let path = dataDirectory.split(separator: "/").map { "/\($0)" }.joined()
        guard path.hasSuffix("/server\(etcdDirectory)") else { return nil }
        let directory = String(path.dropLast(etcdDirectory.count))
        for program in ["k3s", "rke2"] {
            var files = own
            let usual = "/var/lib/rancher/\(program)/server"
            let isUsual = directory.hasSuffix(usual)
            if isUsual { files.root = String(directory.dropLast(usual.count)) }
            // Without readable settings, only the usual directory is recognized.
            let settings = try? RancherSettings(of: program, files)
            guard isUsual || settings?.serverDirectory == directory else { continue }
            return RancherServer(program: program, directory: directory, settings: settings, files: files)
        }
        return nil
    }

    /// A token is a password, or `K10HASH::USER:PASSWORD`; only the password is hashed.
    private static func key(of token: String) -> String {
        var password = token[...]
        if token.hasPrefix("K10") {
            let credentials = token.firstRange(of: "::").map { token[$0.upperBound...] } ?? password
            password = credentials.drop { $0 != ":" }.dropFirst()
        }
        return keyPrefix + Hex.encode(SHA256.hash(String(password)).prefix(6))
    }

    private var name: String { program == "k3s" ? "k3s" : "RKE2" }
    package var service: String { settings?.service?.name ?? RancherService.usualName(of: program) }

    /// The keys whose data the server can decrypt; it encrypts that of old releases, which used no token, again.
    var readableKeys: [String] { tokenKey.map { [$0, Self.key(of: "")] } ?? [] }

    /// Why the server cannot use data that has these keys below the prefix; nil if it can.
    package func tokenProblem(with keys: [String]) -> String? {
        guard !keys.isEmpty else { return nil }
        guard tokenKey != nil else {
            return "the server token is missing: \(tokenFile.inert) does not exist, is empty or cannot be read"
        }
        guard !readableKeys.contains(where: keys.contains) else { return nil }
        return "the data is encrypted with another server token than that in \(tokenFile.inert)"
    }

    /// What to do about a problem of the token while etcd runs.
    package var tokenRemedy: String {
        "\(name) needs the right token to start, and to use a backup; take it from a server that has it"
    }

    /// Why a plain start can replace the certificate authorities; nil if the server has its files.
    ///
    /// Releases before 2026-01-26 compare their files with etcd only if all three directories have one (k3s issue 13371).
    package var erasedWarning: String? {
        guard !emptyDirectories.isEmpty else { return nil }
        return
            "\(directory.inert) has no files in \(emptyDirectories.joined(separator: ", ")); a release of \(name) from "
            + "before February 2026 then creates new certificate authorities, and agents cannot connect. Use a later "
            + "release, or write the backup with \"lodestone snapshot export\" and run \"\(program) server --cluster-reset "
            + "--cluster-reset-restore-path FILE\" with the flags and variables of its service"
    }

    /// What users must keep besides a backup.
    package var reminder: String {
        "backups do not contain the server token, and \(name) cannot use them without it; keep a copy of "
            + "\(directory.inert)/token on another machine, and keep the former token when you rotate it"
    }

    /// What a tombstone means for a command that connects to this node.
    package var removal: String {
        "\(name) has removed this node from the etcd cluster (\(directory.inert)\(Self.etcdDirectory)/\(Self.tombstone)"
            + " exists); run the command on another server"
    }

    /// How to stop etcd; RKE2's etcd is a Pod, which outlives the service.
    package var stopping: String {
        guard program != "k3s" else { return "run \(ShellCommand(arguments: ["systemctl", "stop", service]))" }
        // The script is beside the program, and finds the Pods by their directory, which it does not read from the settings.
        let folder: String = NodeFiles.directory(of: settings?.service?.program ?? "")
        let data: [String] = settings?["data-dir"].map { ["env", "RKE2_DATA_DIR=\($0.text)"] } ?? []
        let script: ShellCommand = "\(data) \(folder.isEmpty ? "" : folder + "/")rke2-killall.sh"
        return "run \(script), because etcd outlives the service"
    }

    /// The steps after a restore of the data directory.
    package func startSteps(tokenProblem: String?, isAlone: Bool) -> [String] {
        let token = tokenProblem.map { _ in
            "Give \(name) the server token from the time of the backup: set \"token\" in /etc/rancher/\(program)/"
                + "config.yaml, and remove other tokens from its settings, flags and variables."
        }
        // The start waits for a quorum.
        let start = isAlone ? ": systemctl start" : " on all servers: systemctl start --no-block"
        return [token].compactMap(\.self) + [
            "Start \(name) without --cluster-reset\(start) \(service)",
            "If \(name) stops because files are \"newer than datastore\", move these files out of \(directory.inert) "
                + "and start it again; it writes them from the backup.",
        ]
    }
}
