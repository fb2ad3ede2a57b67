import Inspectors
package import Model

/// A custom resource in Kubernetes, as far as decisions need it.
package struct CustomResource: Equatable, Sendable {
    /// The annotations that only a new record can use.
    static let creationKeys: [String] = [EtcdCluster.adoptionKey, EtcdCluster.undeletionKey]
    /// The annotations that a record gets, once for each value; others stay in Kubernetes.
    private static let requestKeys: [String] =
        creationKeys + [
            EtcdCluster.operationKey, EtcdCluster.retryKey, EtcdCluster.drillKey, EtcdCluster.acceptedClusterID,
            EtcdCluster.acceptedLoss, EtcdCluster.dropOldClients, EtcdInspection.requestKey,
            EtcdBackup.verifyAnnotation, EtcdMigration.abandonedSource, EtcdGateway.acceptedAuthority,
            ClusterRetirement.release,
        ]

    package let uid: String
    package let version: String
    let generation: Int64
    let deletionTime: Timestamp?
    package var isDeleting: Bool { deletionTime != nil }
    package let finalizers: [String]
    /// The labels, without those by which the controller marks records.
    let labels: [String: String]
    let requests: [String: String]
    package let spec: Value
    /// The status, with what ``ResourceMemory`` has kept of a lost one.
    let status: Value
    /// The namespace and the name.
    let place: String
    /// The annotation of ``ResourceMemory``.
    let memory: String?
    /// Whether a user lets the record go although clients may depend on it.
    let isUnprotected: Bool
    /// The cluster from which a user sends the clients of this one back.
    let returnsClientsFrom: String?

    /// Reads a document of Kubernetes.
    package init(_ document: Value) {
        let metadata: Value = document["metadata"] ?? [:]
        uid = metadata["uid"]?.string ?? ""
        version = metadata["resourceVersion"]?.string ?? ""
        generation = metadata["generation"]?.integer ?? 1
        deletionTime = Timestamp(reading: metadata["deletionTimestamp"])
        finalizers = [String](reading: metadata["finalizers"]) ?? []
        labels = ([String: String](reading: metadata["labels"]) ?? [:]).filter { key, _ in
            !key.hasPrefix("\(Kind.lodestoneGroup)/") || key == EtcdRollout.importanceLabel
        }
        requests = ([String: String](reading: metadata["annotations"]) ?? [:]).filter {
            Self.requestKeys.contains($0.key)
        }
        spec = document["spec"] ?? [:]
        place = ["namespace", "name"].map { metadata[$0]?.string ?? "" }.joined(separator: "/")
        memory = metadata[path: "annotations", ResourceMemory.key]?.string
        status = ResourceMemory.recalling(memory, in: document["status"] ?? [:], at: place)
        isUnprotected = metadata[path: "annotations", RecordProtection.key] == "true"
        returnsClientsFrom = metadata[path: "annotations", ClientRoute.returnKey]?.string
    }

    package var hasFinalizer: Bool { finalizers.contains(CustomKind.finalizer) }

    /// The finalizers that stay when Lodestone lets the resource go.
    package var foreignFinalizers: [String] { finalizers.filter { $0 != CustomKind.finalizer } }

    /// A digest of everything that its record gets; it begins with that of the spec.
    var digest: String { "\(specDigest)-\(PodNames.digest(Value.array([labels.encoded, requests.encoded]).json))" }
    var specDigest: String { PodNames.digest(spec.json) }

    /// The pool that has last written the status.
    package var poolUID: String? { status["poolUID"]?.string }

    var conditions: [Condition] { [Condition](reading: status["conditions"]) ?? [] }

    /// Whether the status shows that the resource has had a record.
    var hadRecord: Bool { status[path: "record", "uid"] != nil }

    /// The requests that the status notes as passed on.
    var passedRequests: [String: String] { [String: String](reading: status[path: "record", "requests"]) ?? [:] }

    /// The names of the client Secrets that the status notes.
    var publishedSecrets: [String] { [String](reading: status["clientSecrets"]) ?? [] }
}

extension FieldValue {
    /// Decodes a part of a document of Kubernetes; nil if it is missing or invalid.
    init?(reading value: Value?) {
        var decoding: Decoding = .ignoringUnknownFields
        guard let decoded = value.flatMap({ Self.decode($0, &decoding) }) else { return nil }
        self = decoded
    }
}
