import Archive
import Etcd
import Members
import Model
import Transport

/// Asks whether a member of a backed-up cluster still runs, without any credentials; members outlive their controller.
///
/// An address alone identifies no member: the certificate or the cluster ID must be those of the backup.
struct FormerMemberProbe: Sendable {
    private static let timeout: Duration = .seconds(3)
    /// A manifest is not authenticated here, so it may name any number of addresses.
    private static let mostURLs: Int = 16

    let engine: HTTPEngine
    /// Whether a URL is known to belong to another cluster.
    let isOther: @Sendable (String) -> Bool

    /// A client URL at which a member answers; nil if none does.
    func answering(of backup: BackupManifest) async -> String? {
        let urls: Set<String> = Set([backup.member.endpoint] + (backup.members ?? []).flatMap(\.clientURLs))
        return await withTaskGroup(of: String?.self) { group in
            for url in urls.sorted().filter({ !isOther($0) }).prefix(Self.mostURLs) {
                group.addTask { await isMember(at: url, of: backup) ? url : nil }
            }
            var answering: [String] = []
            for await case let url? in group { answering.append(url) }
            return answering.min()
        }
    }

    private func isMember(at url: String, of backup: BackupManifest) async -> Bool {
        guard let endpoint = try? Endpoint(url: url) else { return false }
        if url.hasPrefix("https://") {
            guard let chain = try? await CertificateProbe.read(endpoint, timeout: Self.timeout, on: engine) else {
                return false
            }
            // The backup of a cluster with supplied certificates names no authority, so any server there may be it.
            let authorities: [String] = backup.settings.map { SourceSettings(document: $0).authorities } ?? []
            return authorities.isEmpty
                || authorities.contains { signer in chain.contains { KnownCertificates.isSigned($0, by: signer) } }
        }
        do {
            let list: EtcdMemberList = try await EtcdClient(engine: engine, endpoint: endpoint).memberList(
                linearizable: false, timeout: Self.timeout)
            return list.header.clusterID.text == backup.cluster.id
        } catch {
            // An etcd runs there, and does not show its cluster.
            return [.unauthenticated, .permissionDenied, .learner].contains(error.code)
        }
    }
}
