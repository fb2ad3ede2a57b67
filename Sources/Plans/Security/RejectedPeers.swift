package import Model

/// Finds in the logs of members the peers that etcd rejects for the source address of their connections.
///
/// etcd compares that address with the peer's certificate: with its IP addresses, and through DNS with its names
/// (`checkCertSAN` in etcd's transport). The rejected member only sees that its connections end.
package struct RejectedPeers {
    /// How much of the end of each log is needed, in bytes; a peer tries again several times a second.
    package static let window: Int = 16 << 10
    /// A member that has not served for so long is not just starting.
    private static let patience: Duration = .seconds(10)
    /// An older rejection may have ended.
    private static let memory: Duration = .seconds(30)

    private let suspects: [MemberStatus]
    private let now: Timestamp

    package init(of cluster: EtcdCluster, now: Timestamp) {
        let members: [MemberStatus] = cluster.hostedMembers
        suspects = members.filter { member in
            members.count > 1 && member.peerURL.hasPrefix("https://")
                && member.unhealthyTime.map { now - $0 >= Self.patience } ?? false
        }
        self.now = now
    }

    /// Whether the logs are worth reading.
    package var isPossible: Bool { !suspects.isEmpty }

    /// The message for each member that the end of another member's log shows as rejected, by name.
    package func messages(in log: [UInt8], of judge: String) -> [String: String] {
        var messages: [String: String] = [:]
        for line in log.split(separator: UInt8(ascii: "\n")) {
            guard let entry = try? Value(json: Array(line)),
                entry["msg"]?.string?.hasPrefix("rejected connection") == true,
                let time = entry["ts"]?.string.flatMap({ Timestamp($0) }), now - time < Self.memory,
                let source = entry["remote-addr"]?.string.flatMap({ MemberStatus.host(of: "https://\($0)") }),
                let error = entry["error"]?.string, Self.isAboutSource(error, source)
            else { continue }
            let named: [Value] = ["ip-addresses", "dns-names"].flatMap { entry[$0]?.array ?? [] }
            for member in suspects where member.name != judge {
                guard let host = MemberStatus.host(of: member.peerURL), Self.covers(named, host) else { continue }
                let remedy: String =
                    PodNames.serviceHosts(ofPodAt: host).isEmpty
                    ? "remove the NAT between the machines, or issue the certificate for this address too"
                    : "exempt the Pods from a service mesh or NAT, or wait until DNS has the Pod's new address"
                messages[member.name] =
                    "\(judge) rejects it as a peer, because it connects from the source address \(source), which its "
                    + "certificate for \(host) does not cover; \(remedy)"
            }
        }
        return messages
    }

    private static func isAboutSource(_ error: String, _ source: String) -> Bool {
        let address: String = source.filter { $0 != "[" && $0 != "]" }
        return error.contains("does not match any of DNSNames")
            || error.hasPrefix("x509: certificate is valid for") && error.hasSuffix(", not \(address)")
    }

    private static func covers(_ names: [Value], _ host: String) -> Bool {
        let wildcard: String = "*" + host.drop { $0 != "." }
        return [host.filter { $0 != "[" && $0 != "]" }, wildcard].contains { names.contains(.string($0)) }
    }
}
