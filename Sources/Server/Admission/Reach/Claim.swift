import Model

/// A value in a record that may name something outside its namespace.
package struct Claim: Sendable, Hashable {
    package enum Subject: Sendable, Hashable {
        /// The backups of a namespace in a storage.
        case backups(namespace: String)
        /// A directory of the controller's machine.
        case directory(String)
        /// A flag of etcd with its value, which may name a file or an address.
        case flag(String)
        /// A URL to which the controller connects.
        case address(String)
        /// A port of the machines, which the namespaces share.
        case port(Int64)
        /// The etcd cluster that answers at the endpoints, by its ID.
        case clusterID(String)
        /// The data of a deleted cluster, by the uid of its record.
        case deletedCluster(String)
        case owner(kind: String, name: String, uid: String)
    }

    /// The field with the value.
    let field: FieldPath
    package let subject: Subject
}

/// What a user must be allowed before a record names something outside its namespace.
struct ReachRight: Sendable, Hashable {
    /// The namespace in which the user must be allowed to write such records; empty for all namespaces.
    let namespace: String
    /// The entry of `ReachGrants` which shows that the user was allowed.
    let grant: String
}
