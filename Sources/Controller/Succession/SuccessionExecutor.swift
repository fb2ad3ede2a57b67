import Admission
import Members
import Model
import Plans
import Store

/// Does what `SuccessionStep` decides.
struct SuccessionExecutor: Sendable {
    let reader: SuccessionReader
    let installed: InstalledEtcd
    let reach: ReachControl
    let store: RecordStore

    func perform(_ effect: SuccessionEffect, for cluster: EtcdCluster, noting facts: inout SuccessionFacts) async throws
    {
        do {
            switch effect {
            case .findSource:
                try await reader.findSource(of: cluster, noting: &facts)
                guard cluster.spec.restore?.inherit == true else { return }
                facts.untrusted = facts.source?.untrustedFields(for: cluster) ?? []
            case .readHeritage(let source): facts.heritage = try await reader.heritage(of: source, for: cluster)
            case .store(let copy, let old, let source): try await admit(copy, replacing: old, from: source)
            case .reviewUpgrade(let version): facts.upgradeRefusal = await refusal(of: version, for: cluster)
            case .passAuthority(let source, let settings):
                let certificates = try await SourceCertificates.read(
                    of: source, settings, in: cluster.metadata.namespace, store)
                let secrets = OwnedSecrets(store: store, cluster: cluster)
                let before =
                    try await secrets.find(cluster.authoritySecret).map(CertificateBook.init) ?? CertificateBook()
                var book = before
                certificates.pass(to: &book)
                if book != before { try await secrets.put(cluster.authoritySecret, book.texts) }
                facts.needsNewAuthority = certificates.authority == nil && before.authority == nil
            case .passUsers(let source): try await pass(\.copied, of: source, to: cluster)
            case .passRootPasswords(let source): try await pass(\.rootPasswords, of: source, to: cluster)
            }
        } catch  where facts.toleratesFailure && (error is RestoreFailure || error is AccessProblem) {
            facts.failure = RestoreFailure(error)
        }
    }

    private func refusal(of version: String, for cluster: EtcdCluster) async -> String? {
        var upgraded = cluster
        upgraded.spec.version = version
        let outline = UpgradeOutline(upgraded, replacing: cluster, installed: await installed.versions(for: cluster))
        if let refusal = outline?.refusal { return refusal.description }
        do {
            return try await installed.objection(toFlagsOf: upgraded, by: version)?.description
        } catch {
            return "\(error)"
        }
    }

    private func admit(_ completed: EtcdCluster, replacing old: EtcdCluster, from source: String) async throws {
        let (copy, outside) = await reach.admit(copy: completed, replacing: old)
        if let problem = (outside + copy.validate() + RecordRules.problems(ofCluster: copy, replacing: nil)).first {
            throw RestoreFailure(
                "SettingsInvalid",
                "the settings of \(source) cannot be inherited: \(problem); name the field in spec.restore.without",
                .again)
        }
        _ = try await store.update(copy)
    }

    /// Begins the book of a copy with a part of that of its source.
    private func pass(_ part: (UserBook) -> UserBook, of source: EtcdCluster, to cluster: EtcdCluster) async throws {
        guard try await UserBook.read(of: cluster, store) == nil, let book = try await UserBook.read(of: source, store)
        else { return }
        try await part(book).write(for: cluster, store)
    }
}

extension SuccessionStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> SuccessionFacts {
        SuccessionFacts(toleratesFailure: true)
    }

    static func perform(
        _ effect: SuccessionEffect, for cluster: EtcdCluster, noting facts: inout SuccessionFacts,
        with parts: ClusterParts
    ) async throws {
        try await parts.succession.perform(effect, for: cluster, noting: &facts)
    }
}
