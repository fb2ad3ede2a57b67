import Model
import TestSupport

/// What a client needs for a cluster.
struct ClientAccess: Equatable, Sendable {
    var endpoints: [String] = []
    /// PEM texts; empty without TLS.
    var authority = ""
    var certificate = ""
    var key = ""
    /// The password of root; empty without users.
    var password = ""

    /// Takes the certificates of a Secret.
    mutating func use(_ secret: Secret) {
        (authority, certificate) = (secret.text("ca.crt") ?? "", secret.text("tls.crt") ?? "")
        key = secret.text("tls.key") ?? ""
    }

    /// Writes the certificates to files, and returns the flags that name them.
    func flags(authority: String, certificate: String, key: String, in directory: TemporaryDirectory) throws -> [String]
    {
        try [(authority, self.authority), (certificate, self.certificate), (key, self.key)].filter { !$1.isEmpty }
            .map { flag, text in
                let path = directory.file(uniqueName())
                try writeTextFile(path, text, mode: 0o600)
                return "--\(flag)=\(path)"
            }
    }

    /// Runs the stock etcdctl with this access.
    func etcdctl(_ arguments: String...) async throws -> ChildProcess.Output { try await etcdctl(all: arguments) }

    func etcdctl(all arguments: [String]) async throws -> ChildProcess.Output {
        let directory = try TemporaryDirectory("etcdctl", holdsMembers: false)
        defer { withExtendedLifetime(directory) {} }
        var flags = try flags(authority: "cacert", certificate: "cert", key: "key", in: directory)
        flags.append("--endpoints=\(endpoints.joined(separator: ","))")
        flags += ["--dial-timeout=10s", "--command-timeout=10s"]
        if !password.isEmpty { flags.append("--user=root:\(password)") }
        let tools = [RealEtcd.Version.v3_5_30, .v3_5_16, .v3_4].compactMap(\.directory).first ?? "/usr/bin"
        return try await ChildProcess.run("\(tools)/etcdctl", flags + arguments)
    }

    /// Runs etcdctl until it succeeds, and returns what it printed.
    @discardableResult
    static func succeed(_ what: String, _ run: () async throws -> ChildProcess.Output) async throws -> String {
        try await eventually(what, poll: .milliseconds(300)) {
            let result = try await run()
            guard result.status == 0 else { throw TestSupportError(result.errors) }
            return result.output
        }
    }
}
