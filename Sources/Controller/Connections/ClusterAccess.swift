import Admission
import Members
import Model
import Observers
import Store
import Synchronization

/// Remembers which records use which Secret, to wake them when it is created, changed or deleted.
final class SecretUsers: Sendable {
    private let users = Mutex<[String: Set<RecordID>]>([:])

    /// Notes that a record uses a Secret, whether the Secret exists or not.
    ///
    /// Without a namespace, the Secret is in that of the record.
    func note(_ record: RecordID, uses secret: String, in namespace: String? = nil) {
        users.withLock { _ = $0["\(namespace ?? record.namespace)/\(secret)", default: []].insert(record) }
    }

    /// Removes a deleted record.
    func forget(_ record: RecordID) {
        users.withLock { users in
            for secret in users.keys {
                users[secret]?.remove(record)
                if users[secret]?.isEmpty ?? false { users[secret] = nil }
            }
        }
    }

    /// The records of a kind that use a Secret.
    func records(of kind: Kind, using secret: String, in namespace: String) -> [RecordID] {
        users.withLock { ($0["\(namespace)/\(secret)"] ?? []).filter { $0.kind == kind } }
    }
}

/// Determines how to reach a cluster's members, from its record and Secrets.
struct ClusterAccess: Sendable {
    let store: RecordStore
    let secretUsers: SecretUsers
    let local: LocalProvider
    let reach: ReachControl

    /// The Secrets that a record may use.
    func secrets(of record: some Resource) -> RecordSecrets {
        RecordSecrets(store: store, users: secretUsers, record: RecordID(of: record))
    }

    /// The access to a cluster's members.
    ///
    /// - Throws: `AccessProblem` if a Secret is missing or incomplete, or if other processes listen at the addresses of
    ///   a Local cluster; `StoreError` if a Secret cannot be read.
    func target(for cluster: EtcdCluster) async throws -> ClusterTarget {
        let barred = try await reach.require(cluster)
        try await local.hosts.requireOwnAddresses(of: cluster)
        var secrets: [String: Secret] = [:]
        for name in ClusterTarget.secretNames(of: cluster) {
            // For a missing Secret, the initialiser of the target reports the field.
            secrets[name] = try await self.secrets(of: cluster).find(name)
        }
        var target = try ClusterTarget(of: cluster, secrets: secrets)
        target.barred = barred
        // Only the controller may use the private addresses of a standby.
        if cluster.status.isFollowing {
            for (index, member) in target.knownMembers.enumerated() {
                target.knownMembers[index].endpoint = cluster.status.restore?.fence[member.name] ?? member.endpoint
            }
        }
        return target
    }
}
