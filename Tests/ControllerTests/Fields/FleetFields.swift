import Hosts
import Model
import Pods

@testable import Admission
@testable import Controller
@testable import Plans

/// The cases of hosts, pools and the budget of disruption.
enum FleetFields {
    private static let now = RecordFields.now

    static let cases: [FieldCase] = (hosts + pools + budget).flatMap(\.self)

    private static var hosts: [[FieldCase]] {
        let host = FieldScene<EtcdHost>(["url": "https://10.0.0.1:2378"])
        return [
            host.decided(["url": "https://10.0.0.2:2378"]) { record, parts in
                // The connection of the former URL exists.
                var former = record
                former.spec.url = "https://10.0.0.1:2378"
                let hosts = RemoteHosts(engine: parts.services.engine, version: "9.9.9")
                return try [former, record].map { try hosts.remote($0).address }
            },
            host.decided(["zone": nil, "unschedulable": nil, "drained": nil]) { record, _ in
                HostView(record, isOwn: false, isSilent: false, at: now)
            },
            host.refused(["pod": nil], by: PoolRules.problems(ofHost:replacing:)),
        ]
    }

    private static var pools: [[FieldCase]] {
        let pool = FieldScene<EtcdHostPool>(
            [
                "namespace": "etcd", "image": "registry.example/lodestone:1", "namespaces": ["default"],
                "etcdImages": ["3.5.30": "registry.example/etcd:1"], "kubeconfigSecretRef": ["name": "missing"],
            ])
        let objects: FieldScene<EtcdHostPool>.Values = [
            "image": "registry.example/lodestone:2", "etcdImages": ["3.5.30": "registry.example/etcd:2"],
            "storageClass": nil, "podTemplate.metadata": nil, "podTemplate.spec": ["priorityClassName": "high"],
            "imagePullPolicy": nil, "requests": nil, "platformAssignsUser": true,
        ]
        return [
            pool.refused(["namespace": nil, "clusterDomain": nil], by: PoolRules.problems(_:replacing:)),
            pool.decided(objects) { record, _ in
                let documents = PoolDocuments(for: PoolUser(GatewayRecords.cluster("orders"), of: "orders"), in: record)
                let identity = PoolObject(["metadata": ["name": "host", "uid": "1"]], of: .secret)
                return [
                    documents.pod(of: "a", identity: identity, copying: ["3.5.30"]),
                    documents.claim(of: "a", size: .gibibytes(1)),
                ]
            },
            pool.decided(["namespaces": ["other"]]) { record, _ in record.grants("other") },
            pool.with(["namespaces": ["*"]]).decided(["customResourceNamespaces": ["other"]]) { record, _ in
                record.mirrors("other")
            },
            pool.decided(["kubeconfigSecretRef": nil]) { record, parts in
                let facts = try await parts.services.poolReconciler(ControllerLoops.Options()).reader.facts(of: record)
                guard case .inaccessible(let problem) = facts else { return "" }
                return problem.description
            },
        ]
    }

    private static var budget: [[FieldCase]] {
        /// Whether a second cluster may work beside one that has begun an hour ago, and whether that one is reported.
        @Sendable func turn(_ budget: EtcdDisruptionBudget, _: ControllerParts) -> [Bool] {
            var (ledger, request) = (DisruptionLedger(), ClusterDisruption())
            (request.hosts, request.zones) = (["a"], ["east"])
            _ = ledger.ask(request, for: "default/first", within: budget.spec, at: now - .seconds(3600))
            let answer = ledger.ask(request, for: "default/second", within: budget.spec, at: now)
            return [answer.state == .active, ledger.findings(within: budget.spec, at: now).isEmpty]
        }
        let budget = FieldScene<EtcdDisruptionBudget>(["perHost": 5, "perZone": 5, "total": 5, "stuckAfter": "7m"]) {
            $0.metadata.name = "default"
        }
        return [
            budget.decided(["perHost": 1, "perZone": 1, "total": 1], by: turn),
            budget.with(["total": 1]).decided(["stuckAfter": "7h"], by: turn),
        ]
    }
}
