import Diagnosis
import Model
import NodeReading
import Transport

/// Decides at which URLs the members behind a Service are reached.
///
/// Members with stable names are named one by one, because a Service hides a member that is not ready. The forms of
/// the names are those of https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/.
struct ServiceAddresses: Sendable, Equatable {
    /// A URL in a flag of etcd, whose host may still contain a variable of a script.
    ///
    /// No URL parser reads such a host, as in `${POD%%-*}` or `${POD:-etcd}`.
    private struct FlagURL {
        let scheme: String
        let host: String
        let port: Int

        static func list(_ text: String?) -> [FlagURL] {
            NodeDescription.list(text).compactMap { url in
                guard let start = url.firstRange(of: "://"), let colon = url.lastIndex(of: ":"),
                    colon >= start.upperBound, let port = Int(url[colon...].dropFirst().prefix(while: \.isNumber))
                else { return nil }
                return FlagURL(
                    scheme: String(url[..<start.lowerBound]), host: String(url[start.upperBound..<colon]), port: port)
            }.filter { $0.scheme == "http" || $0.scheme == "https" }
        }

        var text: String { "\(scheme)://\(host):\(port)" }
        var isOnLoopback: Bool { Endpoint.isOnLoopback(url: text) }
    }

    /// The URLs for the record.
    private(set) var endpoints: [String] = []
    /// The full URLs for advertised ones that resolve only in the namespace of the Service.
    private(set) var endpointMap: [String: String] = [:]
    /// The URLs of `/metrics`, if the client port does not serve it.
    private(set) var metricsURLs: [String] = []
    /// The names of the Service, the longest first.
    let serviceNames: [String]
    let scheme: String

    /// Finds the URLs.
    ///
    /// - Parameters:
    ///   - service: The Service.
    ///   - pods: Its Pods with etcd, as far as they are known.
    ///   - slices: Its EndpointSlices, which count only without Pods.
    ///   - port: The name or the number of the port that the user has chosen.
    ///   - hasCertificates: Whether the user has named certificates, which counts only if no Pod shows the scheme.
    /// - Throws: `CommandFailure` if the port for clients is missing or not certain.
    init(
        _ service: KubernetesService, pods: [EtcdPod], slices: [Value] = [], port: String? = nil,
        hasCertificates: Bool = false
    ) throws(CommandFailure) {
        let (pod, flags) = (pods.first, pods.first?.flags ?? [:])
        let listening = FlagURL.list(flags["listen-client-urls"]).filter { !$0.isOnLoopback }
        let names = pods.compactMap(\.address).filter(Self.isStable)
        let hasNames = !names.isEmpty && names.count == pods.count
        let chosen = try Self.port(
            of: service, named: port, isOptional: !listening.isEmpty && (hasNames || service.isHeadless)
        ) { port in listening.contains { $0.port == pod?.port(port.target) } }
        let inner = chosen.map { pod?.port($0.target) ?? Int($0.target) ?? $0.number } ?? listening.first?.port ?? 2379
        let isEncrypted =
            flags["cert-file"] != nil || flags["auto-tls"] == "true" || hasCertificates || chosen?.isEncrypted == true
        let scheme = listening.first { $0.port == inner }?.scheme ?? (isEncrypted ? "https" : "http")
        let suffix = Self.suffix(in: flags, namespace: service.namespace)
        self.scheme = scheme
        serviceNames =
            [".\(suffix)", ".\(service.namespace).svc", ".\(service.namespace)", ""]
            .map { service.name + $0 }.distinct
        if hasNames {
            endpoints = names.map { "\(scheme)://\($0).\(suffix):\(inner)" }
        } else if pods.isEmpty {
            endpoints = slices.flatMap { Self.members(in: $0, of: service, port: chosen, suffix: suffix) }
                .map { "\(scheme)://\($0)" }
        }
        endpoints = endpoints.distinct.sorted()
        if flags["listen-client-http-urls"] != nil {
            metricsURLs = MetricsAddresses.urls(
                like: NodeDescription.list(flags["listen-metrics-urls"]), for: endpoints, isOnNode: false)
        }
        if endpoints.isEmpty {
            let outer = service.isHeadless ? inner : chosen?.number ?? inner
            endpoints = ["\(scheme)://\(service.externalName ?? serviceNames[0]):\(outer)"]
        }
        for pod in pods {
            guard let address = pod.address else { continue }
            for url in FlagURL.list(pod.flags["advertise-client-urls"])
            where "\(address).\(service.namespace).".hasPrefix("\(url.host).") {
                endpointMap[url.text] = "\(url.scheme)://\(address).\(suffix):\(url.port)"
            }
        }
    }

    /// Whether a Pod returns with its name: it ends with an ordinal, as in a StatefulSet.
    ///
    /// The operator of CoreOS replaces a Pod by one with a random suffix, or with the next number of four digits.
    private static func isStable(_ address: String) -> Bool {
        let ordinal = address.prefix { $0 != "." }.split(separator: "-").last ?? ""
        return Int(ordinal).map { $0 < 1000 && "\($0)" == ordinal } ?? false
    }

    /// `NAMESPACE.svc.DOMAIN` as the members write it, because their certificates have that form.
    private static func suffix(in flags: [String: String], namespace: String) -> String {
        let hosts = ["advertise-client-urls", "initial-advertise-peer-urls"].flatMap { FlagURL.list(flags[$0]) }
        for host in hosts.map(\.host) {
            guard let range = host.firstRange(of: ".\(namespace).svc") else { continue }
            let suffix = host[range.lowerBound...].dropFirst()
            if !suffix.contains("$") { return String(suffix) }
        }
        return "\(namespace).svc.cluster.local"
    }

    private static func port(
        of service: KubernetesService, named name: String?, isOptional: Bool,
        leadsToEtcd: (KubernetesService.Port) -> Bool
    ) throws(CommandFailure) -> KubernetesService.Port? {
        let all = service.ports.map(\.description).joined(separator: ", ")
        if let name {
            if let port = service.ports.first(where: { $0.name == name || $0.number == Int(name) }) { return port }
            throw CommandFailure(
                "\"--kubernetes-port\": \(service.described) has no port \(name); it has \(all.isEmpty ? "none" : all)")
        }
        if let port = service.ports.first(where: leadsToEtcd) { return port }
        if isOptional || service.ports.isEmpty { return nil }
        let likely = service.ports.filter(\.isForClients)
        let possible = likely.isEmpty ? service.ports.filter { $0.number != 2380 && $0.name != "peer" } : likely
        guard possible.count == 1 else {
            throw CommandFailure(
                "\(service.described) has \(possible.isEmpty ? "no port" : "several ports") that may serve clients of "
                    + "etcd: \(all); name one with --kubernetes-port, or use another Service")
        }
        return possible[0]
    }

    /// The `HOST:PORT` of each member in an EndpointSlice, if that is stable.
    private static func members(
        in slice: Value, of service: KubernetesService, port: KubernetesService.Port?, suffix: String
    ) -> [String] {
        let ports = slice["ports"]?.array ?? []
        let own = ports.first { $0["name"]?.string ?? "" == port?.name }?["port"]?.integer
        guard let number = port == nil ? 2379 : own else { return [] }
        return (slice["endpoints"]?.array ?? []).compactMap { endpoint in
            guard endpoint["targetRef"] != nil else {
                // A person has written the address, of a machine outside Kubernetes.
                let address = endpoint["addresses"]?.array?.first?.string
                return address.map { "\($0.contains(":") ? "[\($0)]" : $0):\(number)" }
            }
            guard service.isHeadless, let host = endpoint["hostname"]?.string, isStable(host) else { return nil }
            return "\(host).\(service.name).\(suffix):\(number)"
        }
    }
}
