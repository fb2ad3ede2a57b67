import Inspectors
import Model

/// What a user asks of the controller by setting an annotation, in the user's terms.
struct AnnotationRequest {
    /// The sentence without its subject, in the past tense.
    let sentence: String
    let isDangerous: Bool

    /// Annotations in which programs keep their own notes, and requests that only read.
    private static let notes: Set<String> = [
        ObjectMeta.lastAppliedKey, ChangeAuthor.key, ClusterNode.key, RecordOrigin.key, SecretOrigin.key,
        EtcdCluster.downgradeKey, EtcdCluster.impliedIncarnationKey, EtcdInspection.requestKey, "lodestone.dev/reach",
    ]

    private static let requests: [String: @Sendable (_ value: String) -> AnnotationRequest?] = [
        EtcdCluster.operationKey: { (try? ClusterOperation(request: $0)).flatMap { AnnotationRequest($0) } },
        EtcdCluster.acceptedLoss: { .dangerous("accepted that the cluster has gone back from revision \($0)") },
        EtcdCluster.acceptedClusterID: { .dangerous("accepted another cluster, with the ID \($0)") },
        EtcdCluster.givenUpIncarnation: { .dangerous("gave up the writes of the incarnation \($0)") },
        EtcdCluster.dropOldClients: { _ in .dangerous("asked to drop the clients with former certificates") },
        EtcdCluster.retryKey: { _ in .plain("asked to retry the stopped change") },
        EtcdCluster.drillKey: { _ in .plain("asked for a trial restore") },
        EtcdCluster.adoptionKey: { _ in .plain("asked to adopt members that had no record") },
        EtcdCluster.undeletionKey: { _ in .plain("asked to undelete the cluster") },
        ClusterRetirement.release: { _ in .dangerous("asked to end the retirement of the cluster") },
        SealingRequest.key: { _ in .plain("asked to encrypt the stored backups again") },
        EtcdBackup.verifyAnnotation: { _ in .plain("asked to verify the backup") },
        EtcdMigration.abandonedSource: { _ in .dangerous("gave up the cluster that the migration waits for") },
        EtcdNotifier.testKey: { _ in .plain("asked for a test message") },
    ]

    /// The requests that a write makes.
    static func all(from old: Value?, to new: Value?) -> [AnnotationRequest] {
        let after: Value? = new?[path: "metadata", "annotations"]
        return FieldDifference.changedNames(old?[path: "metadata", "annotations"], after).compactMap { key in
            after?[key]?.string.flatMap { requests[key]?($0) }
        }
    }

    /// Whether the change of an annotation is shown as a field; a withdrawn request is.
    static func isField(_ key: String, isSet: Bool) -> Bool {
        !notes.contains(key) && !key.hasPrefix(CertificateExport.keyPrefix) && !(isSet && requests[key] != nil)
    }

    private static func plain(_ sentence: String) -> AnnotationRequest {
        AnnotationRequest(sentence: sentence, isDangerous: false)
    }

    private static func dangerous(_ sentence: String) -> AnnotationRequest {
        AnnotationRequest(sentence: sentence, isDangerous: true)
    }
}

extension AnnotationRequest {
    /// Returns nil for a survey, which only reads.
    private init?(_ operation: ClusterOperation) {
        guard operation.type != .survey else { return nil }
        self.init(
            sentence: "asked to \(operation.task)", isDangerous: [.recover, .removeMember].contains(operation.type))
    }
}
