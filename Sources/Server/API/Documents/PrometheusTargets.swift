import Model
import Transport

/// The members of all clusters, in the form that Prometheus reads for its HTTP service discovery (`http_sd_configs`).
///
/// A job of Prometheus has one set of certificates. With `?via=controller` the targets are therefore paths of the
/// controller, which has the certificates of each cluster. The labels are the same in both forms.
struct PrometheusTargets {
    /// The address at which Prometheus has reached the controller; nil if it scrapes the members themselves.
    private let controller: (scheme: String, address: String)?

    /// Reads the form from a request.
    ///
    /// - Throws: `.badRequest`.
    init(_ request: HTTPServerRequest, isEncrypted: Bool) throws(APIStatus) {
        switch (request.query("via"), request.header("host") ?? "") {
        case (nil, _): controller = nil
        case ("controller", ""): throw APIStatus(.badRequest, "via=controller needs the header Host")
        case ("controller", let host): controller = (isEncrypted ? "https" : "http", host)
        case (let other?, _):
            throw APIStatus(.badRequest, "via: \"\(other.inert)\" is not supported; use controller, or remove it")
        }
    }

    /// The targets: one group for each member, so that each has labels of its own.
    func value(of clusters: [EtcdCluster]) -> Value {
        .array(clusters.flatMap(groups))
    }

    private func groups(of cluster: EtcdCluster) -> [Value] {
        let members = (cluster.status.members + cluster.status.learners).filter { !$0.endpoint.isEmpty }.map {
            (name: $0.name, url: cluster.status.address(of: $0))
        }
        let endpoints = cluster.spec.endpoints.map { (name: $0, url: $0) }
        let (kind, metadata) = (EtcdCluster.kind, cluster.metadata)
        return (members.isEmpty ? endpoints : members).compactMap { member in
            guard let separator = member.url.firstRange(of: "://") else { return nil }
            let address = Value.string(String(member.url[separator.upperBound...]))
            var labels: Value = [
                "__scheme__": .string(String(member.url[..<separator.lowerBound])),
                "namespace": .string(metadata.namespace), "cluster": .string(metadata.name),
                "member": .string(member.name), "provider": .string(cluster.spec.provider.rawValue),
            ]
            guard let controller else { return ["targets": [address], "labels": labels] }
            labels["__scheme__"] = .string(controller.scheme)
            labels["__metrics_path__"] = .string(
                "/apis/\(kind.group)/\(kind.version)/namespaces/\(metadata.namespace)/\(kind.plural)/\(metadata.name)/metrics"
            )
            (labels["__param_member"], labels["instance"]) = (.string(member.name), address)
            return ["targets": [.string(controller.address)], "labels": labels]
        }
    }
}
