import Glibc

extension RealEtcd {
    /// The etcd releases that tests run against.
    ///
    /// When Debian has moved on, `scripts/find-etcd` takes a later patch release. Use `number` for the version.
    public enum Version: String, Sendable, CaseIterable, CustomStringConvertible {
        /// 3.4.23: that of Debian 12 in `/usr/bin`, elsewhere fetched by `scripts/fetch-companions`.
        case v3_4 = "3.4"
        /// 3.5.1, fetched by `scripts/fetch-companions`; `LODESTONE_ETCD_35` names another binary.
        case v3_5 = "3.5"
        /// 3.5.16 of Debian 13 or one with its defects, fetched by `scripts/fetch-companions`.
        case v3_5_16 = "3.5.16"
        /// 3.5.30 or later, fetched by `scripts/fetch-companions`: a Status needs the role root, and a watch of a
        /// future revision answers no progress request.
        case v3_5_30 = "3.5.30"
        /// A release of 3.6, which no package repository has: `etcd`, `etcdctl` and `etcdutl` of any release page, in
        /// `.build-companions/etcd-3.6`, or in the directory that `LODESTONE_ETCD_36` names.
        case v3_6 = "3.6"
        /// A release of 3.7, likewise: in `.build-companions/etcd-3.7`, or in `LODESTONE_ETCD_37`.
        case v3_7 = "3.7"

        /// The release as a person says it.
        public var description: String { "etcd \(self == .v3_5_16 || self == .v3_5_30 ? number : rawValue)" }

        /// The full version that the release prints; the raw value if it is not here.
        public var number: String {
            switch self {
            case .v3_4: Self.number34
            case .v3_5: Self.number35
            case .v3_5_16: Self.number3516
            case .v3_5_30: Self.number3530
            case .v3_6: Self.number36
            case .v3_7: Self.number37
            }
        }

        /// The directory that holds `etcd` and `etcdctl` of this release, or nil when they are not here.
        public var directory: String? {
            switch self {
            case .v3_4: Self.directory34
            case .v3_5: Self.directory35
            case .v3_5_16: Self.directory3516
            case .v3_5_30: Self.directory3530
            case .v3_6: Self.directory36
            case .v3_7: Self.directory37
            }
        }

        func requiredDirectory() throws -> String {
            guard let directory else {
                throw TestSupportError("\(self) is not installed: run scripts/setup and scripts/fetch-companions.")
            }
            return directory
        }

        private static let companions: String = Companions.directory
        private static let directory34: String? =
            printedVersion(in: "/usr/bin")?.hasPrefix("3.4.") == true ? "/usr/bin" : find("3.4.23")
        private static let directory35: String? = {
            var candidates: [String] = []
            if let given = getenv("LODESTONE_ETCD_35") { candidates.append(String(cString: given)) }
            candidates.append("\(companions)/etcd-3.5.1/etcd")
            guard let binary = candidates.first(where: { access($0, X_OK) == 0 }) else { return nil }
            return String(binary.dropLast("/etcd".count))
        }()
        private static let directory3516 = find("3.5.16")
        private static let directory3530 = find("3.5.30")
        private static let directory36 = getenv("LODESTONE_ETCD_36").map { String(cString: $0) } ?? companion("3.6")
        private static let directory37 = getenv("LODESTONE_ETCD_37").map { String(cString: $0) } ?? companion("3.7")
        private static let number34: String = printedVersion(in: directory34) ?? "3.4"
        private static let number35: String = printedVersion(in: directory35) ?? "3.5"
        private static let number3516: String = printedVersion(in: directory3516) ?? "3.5.16"
        private static let number3530: String = printedVersion(in: directory3530) ?? "3.5.30"
        private static let number36: String = printedVersion(in: directory36) ?? "3.6"
        private static let number37: String = printedVersion(in: directory37) ?? "3.7"

        private static func printedVersion(in directory: String?) -> String? {
            guard let directory, let line = firstLine(of: "'\(directory)/etcd' --version") else { return nil }
            return line.split(separator: " ").last.map { String($0) }
        }

        private static func find(_ version: String) -> String? {
            firstLine(of: "'\(Project.root)/scripts/find-etcd' \(version)")
        }

        private static func firstLine(of command: String) -> String? {
            guard let pipe = popen("\(command) 2>/dev/null", "r") else { return nil }
            defer { pclose(pipe) }
            var bytes = [UInt8](repeating: 0, count: 4096)
            let length = fread(&bytes, 1, bytes.count, pipe)
            return String(decoding: bytes.prefix(length), as: UTF8.self).split(separator: "\n").first.map { String($0) }
        }

        private static func companion(_ version: String) -> String? {
            let directory = "\(companions)/etcd-\(version)"
            return access("\(directory)/etcd", X_OK) == 0 ? directory : nil
        }
    }

    /// Whether `version` can be started here; `CompanionTests` reports each one that cannot as skipped.
    public static func isAvailable(_ version: Version) -> Bool { version.directory != nil }

    /// The oldest release of each line that can be started here, for `arguments:`.
    public static var availableVersions: [Version] {
        [.v3_4, .v3_5, .v3_6, .v3_7].filter { $0.directory != nil }
    }

    /// The releases that people run, as far as they can be started here, for `arguments:` of tests that depend on how
    /// patch releases differ.
    public static var availableReleases: [Version] {
        [.v3_4, .v3_5_16, .v3_5_30, .v3_6, .v3_7].filter(isAvailable)
    }

    /// Files for a cluster that speaks TLS to clients and between members.
    public struct TLS: Sendable {
        /// Certificate authority that signed all certificates.
        public var authority: String
        /// Server certificate; needs both serverAuth and clientAuth and the address 127.0.0.1.
        public var certificate: String
        /// Key of the server certificate.
        public var key: String
        /// Certificate that `etcdctl` presents, and its key.
        public var client: (certificate: String, key: String)?
        /// Whether clients must present a certificate.
        public var requiresClientCertificate: Bool

        public init(
            authority: String, certificate: String, key: String, client: (certificate: String, key: String)? = nil,
            requiresClientCertificate: Bool = false
        ) {
            self.authority = authority
            self.certificate = certificate
            self.key = key
            self.client = client
            self.requiresClientCertificate = requiresClientCertificate
        }

        var serverArguments: [String] {
            [
                "--cert-file", certificate, "--key-file", key, "--trusted-ca-file", authority,
                "--client-cert-auth=\(requiresClientCertificate)",
                "--peer-cert-file", certificate, "--peer-key-file", key, "--peer-trusted-ca-file", authority,
                "--peer-client-cert-auth=true",
            ]
        }

        var clientArguments: [String] {
            ["--cacert", authority] + (client.map { ["--cert", $0.certificate, "--key", $0.key] } ?? [])
        }
    }

    /// One member of a test cluster.
    public struct Member: Sendable {
        /// Position in the cluster, from 0.
        public let index: Int
        /// Name given by `--name`.
        public let name: String
        /// URL that clients dial.
        public let clientURL: String
        /// URL that other members dial.
        public let peerURL: String
        public let clientPort: Int
        public let peerPort: Int
        /// Port that serves `/health` and `/metrics` in plaintext: `clientPort`, but for TLS clusters.
        public let healthPort: Int
        /// Directory given by `--data-dir`.
        public let dataDirectory: String
        /// File that holds what the member logged.
        public let logFile: String
        /// Process number while the member runs.
        public internal(set) var pid: Int32?
        var process: ChildProcess?
        var binaryDirectory: String
    }
}
