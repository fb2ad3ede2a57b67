package import Model

/// The names and labels of what a pool creates in Kubernetes for one cluster or gateway.
///
/// Names can collide, because all namespaces of Lodestone share one of Kubernetes. The labels cannot, and each object
/// names its record, so a collision is reported and changes nothing.
package struct PodNames: Sendable {
    /// The ports of a member or gateway in its Pod.
    package static let clientPort: Int = 2379
    package static let peerPort: Int = 2380
    /// The ports of the agent: for controllers, and for the readiness probe.
    package static let agentPort: Int = 7421
    package static let probePort: Int = 7422

    /// The label with the name of the pool; the controller watches only objects that have it.
    package static let poolLabel: String = "lodestone.dev/pool"
    /// The label with the uid of the pool; objects with another one belong to other records, and are left alone.
    static let uidLabel: String = "lodestone.dev/pool-uid"
    /// The label of a claim whose member has left; its value is the time, in seconds since 1970.
    static let quarantineLabel: String = "lodestone.dev/quarantined"
    static let namespaceLabel: String = "lodestone.dev/namespace"
    static let purposeLabel: String = "lodestone.dev/purpose"
    static let ownerLabel: String = "lodestone.dev/owner"
    /// The annotation with the name of the cluster or gateway, which may be too long for a label.
    static let nameKey: String = "lodestone.dev/name"
    /// The annotation with a digest of what the object was made from.
    static let revisionKey: String = "lodestone.dev/revision"

    let owner: HostPod
    /// The name of the Service and of the budget, and the beginning of all others.
    package let base: String

    package init(_ owner: HostPod) {
        self.owner = owner
        let ending = owner.purpose == .gateway ? "-gateway" : ""
        let plain = "\(owner.namespace)-\(owner.name)"
        let isLabel = plain.first?.isLetter == true && !plain.contains(".") && plain.utf8.count <= 44
        guard !isLabel || owner.namespace.contains("-") else {
            base = plain + ending
            return
        }
        let words = (plain.first?.isLetter == true ? plain : "etcd-\(plain)").map { $0 == "." ? "-" : $0 }
        base = "\(String(words.prefix(37)))-\(Self.digest("\(owner.namespace)/\(owner.name)").prefix(6))\(ending)"
    }

    /// The labels that select the Pods of the record.
    var selector: Value {
        [
            Self.namespaceLabel: .string(owner.namespace), Self.purposeLabel: .string(owner.purpose.rawValue),
            Self.ownerLabel: .string(base),
        ]
    }

    var clientSecret: String { "\(base)-client" }

    /// The name of a host, its Pod and its claim.
    func host(_ number: Int) -> String { "\(base)-\(number)" }

    /// The Secret with the certificate of a host.
    static func identity(of host: String) -> String { "\(host)-host" }

    /// The headless Service that gives each Pod of a pool its DNS name.
    static func domain(of pool: EtcdHostPool) -> String { "lodestone-\(pool.metadata.name)" }

    /// The DNS name of a Service or, for `POD.SERVICE`, of a Pod.
    static func address(of name: String, in pool: EtcdHostPool) -> String {
        "\(name).\(pool.spec.namespace).svc.\(pool.spec.clusterDomain)"
    }

    /// The names of the Service in front of the Pod with a DNS name; empty for any other address.
    package static func serviceHosts(ofPodAt address: String) -> [String] {
        let parts = address.split(separator: ".")
        guard parts.count > 4, parts[1].hasPrefix("lodestone-"), parts[3] == "svc",
            let end = parts[0].lastIndex(of: "-")
        else { return [] }
        let all = [parts[0][..<end]] + parts[2...]
        return [1, 2, 3, all.count].map { all.prefix($0).joined(separator: ".") }
    }

    /// Sixteen hexadecimal digits that change with a text (FNV-1a).
    static func digest(_ text: String) -> String {
        let hash = StableHash(text.utf8).value
        // The low digits depend most on the last bytes.
        return String((String(hash, radix: 16).reversed() + Array(repeating: "0", count: 16)).prefix(16))
    }
}
