package import Members
public import Model
package import Store

/// The rules that the API applies before it writes or deletes a record: those of the record alone (``RecordRules``),
/// and those that depend on other records.
///
/// Only requests of clients are checked; the controller's own writes follow its plans.
public struct RecordAdmission: Sendable {
    let store: RecordStore
    private let installed: @Sendable () -> InstalledEtcd?
    var etcd: InstalledEtcd? { installed() }

    /// Creates the rules for the records of a store.
    ///
    /// - Parameters:
    ///   - store: The store.
    ///   - etcd: The etcd binaries for members, which change with the leadership; nil to leave out the rules that need them.
    package init(store: RecordStore, etcd: @escaping @Sendable () -> InstalledEtcd? = { nil }) {
        (self.store, installed) = (store, etcd)
    }

    /// The problems that forbid writing a record.
    ///
    /// - Parameters:
    ///   - new: The document as it would be stored, valid for its kind.
    ///   - old: The stored document; nil for a new record.
    ///   - kind: The kind.
    /// - Returns: The problems; none if the record may be written.
    public func problems(_ new: Value, replacing old: Value?, of kind: Kind) async -> [FieldProblem] {
        var problems = RecordRules.problems(new, replacing: old, of: kind)
        do throws(StoreError) {
            if let old {
                if kind == Secret.kind {
                    problems += try await lostKeys(new, replacing: old)
                    problems += try await AuthorityRules(store: store).problems(new, replacing: old)
                }
            } else {
                problems += try await missingReferences(of: new, kind)
            }
            problems += try await ClearStorageRules(store: store).problems(new, replacing: old, of: kind)
            problems += try await PoolRules(store: store).problems(new, replacing: old, of: kind)
            if kind == EtcdCluster.kind, let new = try? EtcdCluster(document: new) {
                let old = old.flatMap { try? EtcdCluster(document: $0) }
                problems += try await ResourceRules(store: store).problems(new, replacing: old)
                problems += try await RetirementRules(store: store).problems(new, replacing: old)
            }
        } catch {
            // A record that cannot be checked is rejected.
            problems.append(FieldProblem("metadata", .forbidden, "cannot be checked: \(error); try again"))
        }
        if problems.isEmpty, kind == EtcdCluster.kind, let old, let new = try? EtcdCluster(document: new),
            let old = try? EtcdCluster(document: old)
        {
            problems += await upgradeProblems(new, replacing: old)
        }
        return problems
    }

    /// Warnings about a record that may be written.
    ///
    /// - Parameters:
    ///   - new: The document as it would be stored, valid for its kind.
    ///   - kind: The kind.
    /// - Returns: The sentences, for `Warning` headers.
    public func warnings(_ new: Value, of kind: Kind) async -> [String] {
        if kind == EtcdGateway.kind, let gateway = try? EtcdGateway(document: new) {
            return await GatewayRules(store: store).warnings(gateway)
        }
        if kind == EtcdTrafficPolicy.kind, let policy = try? EtcdTrafficPolicy(document: new) {
            return await GatewayRules(store: store).warnings(policy)
        }
        var warnings = await SourceWarnings(store: store).warnings(new, of: kind)
        guard kind == EtcdCluster.kind, let cluster = try? EtcdCluster(document: new) else { return warnings }
        for (field, name) in Self.secrets(of: cluster) {
            // If the store does not answer, the write that follows reports it.
            let isMissing: Bool? =
                try? await store.find(Secret.self, named: name, in: cluster.metadata.namespace) == nil
            guard isMissing ?? false else { continue }
            warnings.append("\(field): Secret \"\(name)\" does not exist yet; the controller waits until it is created")
        }
        return warnings + RecordRules.warnings(of: cluster) + ResourceRules.warnings(of: cluster.spec)
    }

    /// The Secrets that a cluster needs from its user, by field.
    ///
    /// The controller creates the Secrets with the passwords of users that it manages.
    static func secrets(of cluster: EtcdCluster) -> [(field: String, name: String)] {
        let spec = cluster.spec
        let isManaged = spec.auth?.enabled ?? false
        var all: [(String, LocalReference?)] = [
            ("spec.tls.secretRef", spec.tls?.secretRef),
            ("spec.auth.secretRef", isManaged ? nil : spec.auth?.secretRef),
            ("spec.backup.encryption.secretRef", spec.backup?.encryption?.secretRef),
            ("spec.restore.encryption.secretRef", spec.restore?.encryption?.secretRef),
        ]
        for (field, storage) in spec.backup?.storages ?? [] {
            all.append(("\(field).s3.credentialsSecretRef", storage.s3?.credentialsSecretRef))
            all.append(("\(field).s3.caSecretRef", storage.s3?.caSecretRef))
        }
        return all.compactMap { field, reference in reference.map { (field, $0.name) } }
    }
}
