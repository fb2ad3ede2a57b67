package import Members
public import Model
package import Observers
package import Store
import Synchronization

/// Applies `NamespaceReach` when a user writes a record, and again when the controller uses one.
public final class ReachControl: Sendable {
    /// How long the addresses of all clusters are reused for records in use; admission always reads them.
    private static let lifetime: Duration = .seconds(3)

    private let store: RecordStore
    private let remains: RemainsFinder
    private let storeEndpoints: [String]
    private let recent: Mutex<(clusters: ManagedClusters, time: ContinuousClock.Instant)?> = Mutex(nil)

    package init(store: RecordStore, remains: RemainsFinder, storeEndpoints: [String]) {
        (self.store, self.remains, self.storeEndpoints) = (store, remains, storeEndpoints)
    }

    // MARK: Admission

    /// Judges the write of a user.
    ///
    /// - Parameters:
    ///   - new: The record as it would be stored.
    ///   - old: The stored record; nil for a new one.
    ///   - kind: The kind.
    ///   - isStatus: Whether the write changes only the status.
    ///   - mayWrite: Whether the user may make the same write in a namespace; the empty one stands for all.
    /// - Returns: The problems that forbid the write, and a merge patch with which the record must be stored.
    public func admit(
        _ new: Value, replacing old: Value?, of kind: Kind, isStatus: Bool, mayWrite: @Sendable (String) -> Bool
    ) async -> (problems: [FieldProblem], patch: Value) {
        guard kind.isNamespaced else { return ([], [:]) }
        if isStatus, let old {
            guard !mayWrite(""), let field = ReachFields.changedStatus(new, replacing: old, of: kind) else {
                return ([], [:])
            }
            let message = "decides which addresses and files the controller uses; this needs rights in all namespaces"
            return ([FieldProblem(field, .forbidden, message)], [:])
        }
        let marks = [new, old].map { $0?[path: "metadata", "annotations", ReachGrants.key]?.string }
        guard !mayWrite("") || marks != [nil, nil] else { return ([], [:]) }
        do {
            let claims = [new, old].compactMap(\.self).flatMap { ReachFields.claims(in: $0, of: kind) }
            let reach = try await gather(for: claims, in: new[path: "metadata", "namespace"]?.string ?? "")
            let (problems, text) = reach.admit(new, replacing: old, of: kind, mayWrite: mayWrite)
            guard text != marks[0] else { return (problems, [:]) }
            return (problems, ["metadata": ["annotations": [ReachGrants.key: text.map { .string($0) } ?? .null]]])
        } catch {
            return ([FieldProblem("metadata", .forbidden, "cannot be checked: \(error); try again")], [:])
        }
    }

    /// Judges values that the controller copies into a record, as if a user of its namespace wrote them.
    ///
    /// - Returns: The record with the grants for these values, and the problems that forbid them.
    package func admit(copy: EtcdCluster, replacing old: EtcdCluster) async -> (EtcdCluster, [FieldProblem]) {
        guard ReachGrants.limit(old.metadata.annotations[ReachGrants.key]) != nil else { return (copy, []) }
        let (problems, patch) = await admit(
            copy.document, replacing: old.document, of: EtcdCluster.kind, isStatus: false
        ) { _ in false }
        var granted = copy
        if let text = patch[path: "metadata", "annotations", ReachGrants.key]?.string {
            granted.metadata.annotations[ReachGrants.key] = text
        }
        return (granted, problems)
    }

    /// Gives the destination of a migration the limit of the migration, and judges what it has from the source.
    ///
    /// - Returns: The record with its grants, and the problems that forbid it.
    package func admit(destination: EtcdCluster, of migration: EtcdMigration) async -> (EtcdCluster, [FieldProblem]) {
        guard let grants = ReachGrants.limit(migration.metadata.annotations[ReachGrants.key]) else {
            return (destination, [])
        }
        var (limited, wished) = (destination, EtcdCluster())
        limited.metadata.annotations[ReachGrants.key] = grants.text
        (wished.metadata, wished.spec.args) = (limited.metadata, migration.spec.destination?.args ?? [:])
        return await admit(copy: limited, replacing: wished)
    }

    /// Finds out what the claims name.
    private func gather(for claims: [Claim], in namespace: String) async throws(StoreError) -> NamespaceReach {
        var reach = NamespaceReach(namespace: namespace)
        var (needsClusters, needsPrecedents) = (false, false)
        for subject in Set(claims.map(\.subject)) {
            switch subject {
            case .backups, .port: break
            case .address, .clusterID: needsClusters = true
            case .directory, .flag: needsPrecedents = true
            case .deletedCluster(let uid):
                let deleted = await ProposedSet.once("remains") { await remains.deletedClusters() }.first {
                    $0.uid == uid
                }
                reach.homes[subject] = deleted?.namespace
                guard let deleted, deleted.namespace == namespace else { continue }
                for own in Self.reusable(in: deleted.record) { reach.homes[own] = namespace }
            case .owner(let name, let owner, let uid):
                guard let kind = RegisteredKind.named(name)?.kind else { continue }
                let found = try? await store.get(
                    RecordID(kind, namespace: kind.isNamespaced ? namespace : "", name: owner))
                if found?.document[path: "metadata", "uid"]?.string == uid { reach.homes[subject] = namespace }
            }
        }
        if needsClusters { reach.clusters = try await ProposedSet.once("addresses", proposedClusters) }
        guard needsPrecedents else { return reach }
        let known: Set<Claim.Subject> = try await ProposedSet.once("precedents \(namespace)") {
            () async throws(StoreError) in
            // A record that is not stored yet would be its own precedent.
            try await ProposedSet.setAside { () async throws(StoreError) in try await precedents(in: namespace) }
        }
        for claim in claims where known.contains(claim.subject) { reach.homes[claim.subject] = namespace }
        return reach
    }

    /// The directories and flags that records of a namespace have already, so that their copies may have them too.
    private func precedents(in namespace: String) async throws(StoreError) -> Set<Claim.Subject> {
        let clusters = try await store.list(EtcdCluster.self, in: namespace)
        let backups = try await store.list(EtcdBackup.self, in: namespace).compactMap { $0.status.storage?.path }
        return Set(backups.map(Claim.Subject.directory) + clusters.flatMap { Self.reusable(in: $0.document) })
    }

    private static func reusable(in cluster: Value) -> [Claim.Subject] {
        ReachFields.claims(in: cluster, of: EtcdCluster.kind).map(\.subject).filter { subject in
            switch subject {
            case .directory, .flag: true
            default: false
            }
        }
    }

    /// The holders of addresses: all stored ones, which a set frees only later, and the clusters that it imports.
    private func proposedClusters() async throws(StoreError) -> ManagedClusters {
        guard let set = ProposedSet.current else { return try await readClusters() }
        let imports: [EtcdCluster] = try await store.readable(EtcdCluster.self).objects.filter {
            $0.spec.provider != .local && set.record(RecordID(of: $0)) != nil
        }
        return try await readClusters(adding: imports)
    }

    private func readClusters(adding proposed: [EtcdCluster] = []) async throws(StoreError) -> ManagedClusters {
        let time = ContinuousClock.now
        let clusters = try await ProposedSet.setAside { () async throws(StoreError) -> ManagedClusters in
            ManagedClusters(
                try await store.readable(EtcdCluster.self).objects + proposed,
                gateways: try await store.readable(EtcdGateway.self).objects, storeEndpoints: storeEndpoints)
        }
        if proposed.isEmpty { recent.withLock { $0 = (clusters, time) } }
        return clusters
    }

    // MARK: Use

    /// Checks a stored record before the controller follows its fields.
    ///
    /// - Returns: The addresses to which the record must not lead, because members can advertise any URL.
    /// - Throws: `AccessProblem` if the record reaches further than it was granted; `StoreError`.
    @discardableResult
    package func require<Object: Resource>(_ record: Object) async throws -> BarredAddresses {
        let metadata = record.metadata
        guard let grants = ReachGrants.limit(metadata.annotations[ReachGrants.key]) else { return BarredAddresses() }
        let known = recent.withLock { $0 }.flatMap { ContinuousClock.now - $0.time < Self.lifetime ? $0.clusters : nil }
        let clusters = if let known { known } else { try await readClusters() }
        let reach = NamespaceReach(namespace: metadata.namespace, clusters: clusters)
        let created = metadata.creationTimestamp
        if let problem = reach.breach(in: record.document, of: Object.kind, grants, since: created) {
            throw AccessProblem(
                reason: "OutsideNamespace",
                description: "\(problem). An administrator can allow it with the annotation \(ReachGrants.key): "
                    + ReachGrants.everything)
        }
        @Sendable func isBarred(_ subject: Claim.Subject) -> Bool {
            !reach.rights(for: subject, since: created).allSatisfy(grants.allows)
        }
        return BarredAddresses(
            urls: { isBarred(.address($0)) }, clusters: { isBarred(.clusterID($0.text)) })
    }
}
