package import Model

/// What is known in one pass over a custom resource and its record, which have the same kind, namespace and name.
package struct MirrorFacts: Sendable {
    package let custom: CustomKind
    package let namespace: String
    package let name: String
    /// The pool that mirrors the namespace; nil if none does any more.
    package var pool: String?
    /// False while a watch that could show the resource does not work; nothing else is read then.
    package var isWatched: Bool = true
    /// How often Secrets of Kubernetes are read.
    package var interval: Duration = .seconds(30)
    /// Nil if Kubernetes shows none, which a broken API server can cause too.
    package var resource: CustomResource?
    /// The document of the record; nil if the store has none.
    package var record: Value?
    /// The value of `status.columns` for the record.
    package var cells: Value = [:]
    /// When the CustomResourceDefinition of a deleted resource was created; nil if it is being deleted too, or unknown.
    package var definitionTime: Timestamp?
    /// Those of ``secretNames`` that the store has.
    package var secrets: [String: Secret] = [:]
    /// Those of ``secretNames`` that Kubernetes has.
    package var kubernetesSecrets: [String: Value] = [:]
    package var pools: [EtcdHostPool] = []
    /// Whether the namespace of a deleted backup's resource is being deleted.
    package var isNamespaceDeleted: Bool = false
    /// The gateways of the namespace, for a cluster and if ``needsNeighbours``.
    package var gateways: [EtcdGateway] = []
    /// The clusters of the namespace, if ``needsNeighbours``.
    package var clusters: [EtcdCluster] = []
    /// The resource of the cluster that the manifest of a gateway names.
    package var wantedCluster: CustomResource?
    /// The names of the gateways whose resources name this cluster.
    package var declaredGateways: [String] = []
    /// What was tried in this pass; nothing is tried twice.
    package var done: Set<MirrorEffect.Subject> = []
    /// Why some of that has failed, or why a Secret could not be read.
    package var failures: [MirrorEffect.Subject: String] = [:]
    /// Whether the spec was refused only for now, as when a record that it names does not exist yet.
    package var isWaiting: Bool = false
    /// Whether etcd takes the general client certificate for root, as that of a restored cluster.
    package var isCertificateOfRoot: Bool = false
    /// What admission has said about a spec that it accepted in this pass.
    package var warnings: [String] = []

    package init(_ custom: CustomKind, named name: String, in namespace: String) {
        (self.custom, self.name, self.namespace) = (custom, name, namespace)
    }

    /// The Secrets that must be read in the store and in Kubernetes.
    package var secretNames: [String] {
        guard let resource, pool != nil || resource.isDeleting else { return [] }
        guard !resource.isDeleting else { return isOwnRecord && isDefinitionDeleted ? resource.publishedSecrets : [] }
        let names: [String] =
            ReferencedSecrets(self).references.map(\.name) + ClientSecrets(self).names + resource.publishedSecrets
        return Set(names).sorted()
    }

    /// Whether the other records of the namespace decide if this one is deleted.
    package var needsNeighbours: Bool {
        (kind == EtcdGateway.kind || kind == EtcdMigration.kind) && (resource?.isDeleting ?? origin?.isDeleted ?? false)
    }

    /// The record, if the resource has a cluster that Lodestone runs.
    var localCluster: EtcdCluster? {
        guard kind == EtcdCluster.kind, isOwnRecord else { return nil }
        return EtcdCluster(reading: record).flatMap { $0.spec.provider == .local ? $0 : nil }
    }

    var kind: Kind { custom.kind }
    var metadata: ObjectMeta { ObjectMeta(name: name, namespace: namespace) }
    var origin: RecordOrigin? { RecordOrigin(of: record) }
    var isRecordDeleting: Bool { record?[path: "metadata", "deletionTimestamp"] != nil }

    /// Whether the record has got a spec from this very resource.
    package var isOwnRecord: Bool { resource != nil && origin?.uid == resource?.uid }

    /// Whether a deleted resource may be going with its definition.
    ///
    /// A definition that was created since proves nothing: a watch can be late, and a resource can outlast a forced removal.
    var isDefinitionDeleted: Bool {
        guard let definitionTime, let deletionTime = resource?.deletionTime else { return true }
        return deletionTime <= definitionTime
    }

    /// Whether the record has the present manifest.
    var isApplied: Bool { isOwnRecord && origin?.digest == resource?.digest }

    /// The command that opens a person's record or Secret to Kubernetes.
    func handOver(_ object: String) -> ShellCommand {
        metadata.command("annotate \(object) \(RecordOrigin.key + "=" + RecordOrigin.open)")
    }

    var isOpenToCommands: Bool { kind == EtcdBackup.kind || kind == EtcdMigration.kind }

    /// The spec of the manifest, and the earlier one with which its record works while that is refused.
    ///
    /// A spec that a user of Lodestone may have changed must not make the controller read Secrets of Kubernetes.
    var specs: [Value] {
        let isFromManifest: Bool = isOwnRecord && origin?.isDetached == false && !isOpenToCommands
        return [resource?.spec, isFromManifest ? record?["spec"] : nil].compactMap(\.self)
    }
}

/// An event of the type Warning that the mirror itself records in Kubernetes.
package struct MirrorWarning: Equatable, Sendable {
    package let reason: String
    package let message: String
}

/// One write to the store or to Kubernetes; each can be repeated.
package enum MirrorEffect: Equatable, Sendable {
    /// What an effect changes.
    package enum Subject: Hashable, Sendable {
        case finalizer, memory, spec, origin, deletion, status
        /// A Secret in the store.
        case copy(String)
        /// A Secret in Kubernetes.
        case secret(String)
    }

    /// Gives the resource these finalizers, unless it has changed, and then records the events.
    case setFinalizers([String], [MirrorWarning])
    /// Changes the annotations of the resource by a merge patch, unless it has changed.
    case remember([String: String])
    /// Replaces the status of the resource, unless it has changed, and then records the events.
    case setStatus(Value, [MirrorWarning])
    /// Writes the record or a Secret through admission; the namespace is created if it is missing.
    case write(MirroredWrite)
    /// Replaces the annotation of the record, unless that has changed.
    case setOrigin(RecordOrigin)
    case createSecret(String, Value)
    /// Changes a Secret in Kubernetes by a merge patch that names its version.
    case patchSecret(String, Value)
    case deleteSecret(String, uid: String)

    package var subject: Subject {
        switch self {
        case .setFinalizers: .finalizer
        case .remember: .memory
        case .setStatus: .status
        case .setOrigin: .origin
        case .write(let write) where write.kind == Secret.kind: .copy(write.name)
        case .write(let write): if case .delete = write.change { .deletion } else { .spec }
        case .createSecret(let name, _), .patchSecret(let name, _), .deleteSecret(let name, _): .secret(name)
        }
    }
}
