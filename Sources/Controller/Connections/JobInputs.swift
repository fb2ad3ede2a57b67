import Model
import Observers

/// All that a long job has started with; a job whose inputs are no longer these is replaced (``JobRenewals``).
struct JobInputs: Equatable, Sendable {
    /// Everything on which a connection to a cluster depends.
    struct Way: Equatable, Sendable {
        private var target: ClusterTarget
        /// The members of an Imported cluster change without a change of its spec.
        private let members: Set<String>
        private let doubted: [String]

        /// The way to a cluster, without the settings that only inspections use.
        init(to cluster: EtcdCluster, _ full: ClusterTarget) {
            target = ClusterTarget(
                endpoints: full.endpoints, endpointMap: full.endpointMap, tls: full.tls, credentials: full.credentials)
            target.expectedClusterID = full.expectedClusterID
            target.holdLimit = full.holdLimit
            members = Set(cluster.status.members.map(\.endpoint))
            doubted = cluster.status.doubtedMembers.filter { !$0.isCleared }.map { "\($0.id) \($0.endTime == nil)" }
        }
    }

    /// Whole parts of a record, so that a new field in them is an input too.
    let settings: Value
    /// The data of the Secrets that the settings name, without those that do not exist.
    var secrets: [String: [String: String]] = [:]
    /// The way to each cluster of the job; nil if there is none, which the job reports itself.
    var ways: [Way?] = []

    /// The names in all fields `secretRef` and `…SecretRef` of some settings.
    static func secretNames(in settings: Value) -> [String] {
        guard let members = settings.members else { return (settings.array ?? []).flatMap(secretNames) }
        return zip(members.keys, members.values).flatMap { field, value -> [String] in
            guard field.lowercased().hasSuffix("secretref"), let name = value["name"]?.string else {
                return secretNames(in: value)
            }
            return [name]
        }
    }
}

/// Where the inputs of a job are read.
struct JobSource<Object: Resource>: Sendable {
    /// The record as the pass that starts the job has it.
    @Box var record: Object
    /// The clusters to which the job keeps connections, by name.
    var clusters: [String] = []
    /// Whether the job keeps what it has read from the Secrets in its settings.
    var keepsSecrets: Bool = false
    let settings: @Sendable (Object) -> Value
}

extension JobSource where Object == EtcdCluster {
    /// For a job that copies or removes what a cluster has stored, and reads the Secrets for each action.
    static func upkeep(of cluster: EtcdCluster) -> JobSource {
        JobSource(record: cluster) {
            [$0.spec.backup?.encoded ?? .null, .bool($0.spec.paused), $0.status.doubtedMembers.map(\.id).encoded]
        }
    }
}
