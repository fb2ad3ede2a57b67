import Glibc
import TestSupport

/// A real etcd cluster that answers for many records of a `ProtectedFleet`, each at an address of its own.
struct BusyEtcd: Sendable {
    let processes: [ChildProcess]
    /// The client URLs in the member list.
    let advertised: [String]
    /// For each record, the client URLs of all members.
    let endpoints: [[String]]

    /// Starts the members on so many addresses of 127.21.`number`.0/24, and does not wait for them.
    ///
    /// With `tls`, the directory of `ca.crt`, `tls.crt` and `tls.key`, they require client certificates.
    static func start(
        number: Int, members: Int, addresses: Int, tls: String?, of etcd: RealEtcd.Version, in directory: String
    ) async throws -> BusyEtcd {
        let ports: [Int] = try FreePort.next(2 * members)
        func urls(at host: String) -> [String] {
            ports.prefix(members).map { "\(tls == nil ? "http" : "https")://\(host):\($0)" }
        }
        let advertised: [String] = urls(at: "127.0.0.1")
        let endpoints: [[String]] = (1...addresses).map { urls(at: "127.21.\(number).\($0)") }
        let peers: [String] = ports.suffix(members).map { "http://127.0.0.1:\($0)" }
        var common: [String] = [
            "--initial-cluster", peers.enumerated().map { "m\($0)=\($1)" }.joined(separator: ","),
            "--initial-cluster-token", "busy-\(number)", "--logger", "zap", "--log-outputs", "stderr",
        ]
        if let tls {
            common += [
                "--client-cert-auth", "--trusted-ca-file", "\(tls)/ca.crt", "--cert-file", "\(tls)/tls.crt",
                "--key-file", "\(tls)/tls.key",
            ]
        }
        var processes: [ChildProcess] = []
        for member in 0..<members {
            let data: String = "\(directory)/server-\(number)-\(member)"
            let environment: [String: String] = [
                "ETCD_LISTEN_CLIENT_URLS": ([advertised] + endpoints).map { $0[member] }.joined(separator: ","),
                // The members stand for other machines, so they should take little from the controller's cores and disk.
                "GOMAXPROCS": "1", "GOGC": "400", "ETCD_UNSAFE_NO_FSYNC": "true", "ETCD_ENABLE_GRPC_GATEWAY": "false",
                "ETCD_HEARTBEAT_INTERVAL": "500", "ETCD_ELECTION_TIMEOUT": "5000",
            ]
            let own: [String] = [
                "--name", "m\(member)", "--data-dir", data, "--listen-peer-urls", peers[member],
                "--initial-advertise-peer-urls", peers[member], "--advertise-client-urls", advertised[member],
            ]
            processes.append(
                try await ChildProcess.start(
                    "\(etcd.directory ?? "/usr/bin")/etcd", own + common, environment: environment,
                    output: "\(data).log"))
        }
        return BusyEtcd(processes: processes, advertised: advertised, endpoints: endpoints)
    }

    func kill() { for process in processes { process.signal(SIGKILL) } }
}
