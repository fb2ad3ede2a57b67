import ControllerRuntime
import Model
import Services
import Store

/// The changes of other records that concern a pool.
enum PoolChanges {
    /// All of them; `pools` are the names of the pools that have had a pass.
    static func all(pools: @escaping @Sendable () -> [String]) -> [RelatedRecords] {
        let secrets = RelatedRecords(Secret.kind, when: ChangeFilter { $0["data"] != $1["data"] }) { record in
            record.id.name.hasSuffix("-client") || record.id.namespace == HostAccess.namespace ? pools().map(id) : []
        }
        return [
            hosts, users(EtcdCluster.kind, in: ["members", "learners"]), users(EtcdGateway.kind, in: ["instances"]),
            secrets,
        ]
    }

    private static func id(_ pool: String) -> RecordID { RecordID(EtcdHostPool.kind, namespace: "", name: pool) }

    private static let hosts: RelatedRecords = RelatedRecords(
        EtcdHost.kind,
        when: .exceptStatus
            || ChangeFilter { old, new in
                ["members", "etcdVersions", "conditions"].contains {
                    old[path: "status", $0] != new[path: "status", $0]
                }
            }
    ) { record in record.document[path: "spec", "pod", "pool"]?.string.map { [id($0)] } ?? [] }

    /// The spec of a cluster or gateway, and the hosts in these lists of its status.
    private static func users(_ kind: Kind, in lists: [String]) -> RelatedRecords {
        @Sendable func outline(_ record: Value) -> [Value?] {
            lists.flatMap { record[path: "status", $0]?.array ?? [] }.flatMap { [$0["host"], $0["joiningFor"]] }
                + [record[path: "status", "autopilot", "settings"]]
        }
        return RelatedRecords(kind, when: .generation || .deletion || ChangeFilter { outline($0) != outline($1) }) {
            record in
            ["placement", "learners"].compactMap { record.document[path: "spec", $0, "pool"]?.string }.map(id)
        }
    }
}
