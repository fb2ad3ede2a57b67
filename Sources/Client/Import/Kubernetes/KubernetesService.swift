import Model

/// A Service of Kubernetes, which may lead to an etcd.
struct KubernetesService: Sendable {
    struct Port: Sendable, CustomStringConvertible {
        let name: String
        let number: Int
        /// The number or the name of the port in the Pods.
        let target: String
        /// Whether its name or its `appProtocol` stands for TLS.
        let isEncrypted: Bool

        var isForClients: Bool { number == 2379 || target == "2379" || name.contains("client") }
        var description: String { name.isEmpty ? "\(number)" : "\(number) (\(name.inert))" }
    }

    let name: String
    let namespace: String
    let ports: [Port]
    /// The labels of its Pods; empty if a person or a program writes its EndpointSlices.
    let selector: [String: String]
    /// Whether its name resolves to the addresses of the Pods, so that no port is translated.
    let isHeadless: Bool
    /// The host of a Service of the type ExternalName.
    let externalName: String?

    init(_ document: Value) {
        name = document[path: "metadata", "name"]?.string ?? ""
        namespace = document[path: "metadata", "namespace"]?.string ?? ""
        isHeadless = document[path: "spec", "clusterIP"] == "None"
        externalName = document[path: "spec", "externalName"]?.string
        selector = document[path: "spec", "selector"]?.texts ?? [:]
        ports = (document[path: "spec", "ports"]?.array ?? []).map { port in
            let (name, number) = (port["name"]?.string ?? "", Int(port["port"]?.integer ?? 0))
            let words = "\(name)-\(port["appProtocol"]?.string ?? "")".lowercased().split(separator: "-")
            return Port(
                name: name, number: number,
                target: port["targetPort"]?.string ?? "\(port["targetPort"]?.integer ?? Int64(number))",
                isEncrypted: words.contains { ["https", "tls", "ssl"].contains($0) })
        }
    }

    var described: String { "Service \"\(namespace)/\(name)\"" }

    /// Whether its ports and names suggest an etcd; the Service of etcd-io/etcd-operator has no ports.
    var isCandidate: Bool {
        if ports.contains(where: { $0.number == 2379 || $0.target == "2379" }) { return true }
        let mentionsEtcd = ([name] + selector.values).contains { $0.contains("etcd") }
        return mentionsEtcd && (ports.isEmpty || ports.contains(where: \.isForClients))
    }

    /// The lines that name the candidates among Services.
    static func candidates(among services: [KubernetesService]) -> [String] {
        services.filter(\.isCandidate).map { service in
            let ports = service.ports.map(\.description).joined(separator: ", ")
            let facts = [service.isHeadless ? "headless" : "", ports.isEmpty ? "" : "ports \(ports)"]
            return "  --kubernetes \(shell: service.namespace)/\(shell: service.name)   "
                + facts.filter { !$0.isEmpty }.joined(separator: ", ")
        }.sorted()
    }
}

extension Value {
    /// The fields of an object that are texts.
    var texts: [String: String] {
        var texts: [String: String] = [:]
        for (key, value) in members ?? [:] { texts[key] = value.string }
        return texts
    }
}
