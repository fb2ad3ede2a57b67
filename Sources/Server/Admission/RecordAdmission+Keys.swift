import Archive
import Model
import Store

/// Protects the keys of stored backups from changes of their Secret.
extension RecordAdmission {
    /// The keys that a change removes or replaces although backups need them.
    ///
    /// The annotation that permits the deletion of the Secret also permits such a change. Both documents show masks
    /// instead of values to a user without the right to reveal them, so the stored Secret is compared.
    func lostKeys(_ new: Value, replacing given: Value) async throws(StoreError) -> [FieldProblem] {
        guard var new = try? Secret(document: new), let shown = try? Secret(document: given), new.data != shown.data,
            new.metadata.annotations[Secret.deletionProtection] != "false"
        else { return [] }
        let old =
            try await ProposedSet.stored(
                Secret.self, named: shown.metadata.name, in: shown.metadata.namespace, of: store) ?? shown
        for (name, value) in shown.data where new.data[name] == value { new.data[name] = old.data[name] }
        guard (try? BackupKeyring(old)) != nil else { return [] }
        let permission =
            "to change it anyway, keep a copy of the key and set the annotation \(Secret.deletionProtection) to "
            + "\"false\""
        var problems: [FieldProblem] = []
        for name in old.data.keys.sorted()
        where name != BackupKeyring.currentEntry && old.bytes(name) != new.bytes(name) {
            guard let needers = try await needers(of: name, in: old) else { continue }
            let change = new.data[name] == nil ? "removed" : "replaced"
            problems.append(
                FieldProblem(
                    FieldPath("data").appending(name), .forbidden,
                    "cannot be \(change), because \(needers) cannot be read without this key; to add another key, use "
                        + "\(old.metadata.command("backup key new --add-to FILE")); \(permission)"))
        }
        guard problems.isEmpty else { return problems }
        do throws(ArchiveError) {
            _ = try BackupKeyring(new)
        } catch {
            guard let needers = try await needers(of: nil, in: old) else { return [] }
            // A single wrong entry makes all keys unusable.
            return [FieldProblem("data", .invalid, "\(error.detail), so \(needers) could not be read")]
        }
        return []
    }

    /// The records of a namespace by the names of the Secrets that hold keys of their backups.
    struct KeyUsers: Sendable {
        var clusters: [String: [EtcdCluster]] = [:]
        var backups: [String: [EtcdBackup]] = [:]
    }

    func keyUsers(in namespace: String) async throws(StoreError) -> KeyUsers {
        try await ProposedSet.once("keys \(namespace)") { () async throws(StoreError) -> KeyUsers in
            var users: KeyUsers = KeyUsers()
            for cluster in try await store.list(EtcdCluster.self, in: namespace) {
                var names: Set<String> = Set(cluster.backupCopies.flatMap(\.keySecrets))
                if let name = cluster.spec.backup?.encryption?.secretRef.name { names.insert(name) }
                for name in names { users.clusters[name, default: []].append(cluster) }
            }
            for backup in try await store.list(EtcdBackup.self, in: namespace) {
                guard let encryption = backup.status.encryption ?? backup.spec.encryption else { continue }
                users.backups[encryption.secretRef.name, default: []].append(backup)
            }
            return users
        }
    }

    /// The backups that need a key of a Secret, or any of its keys if `key` is nil; nil if there are none.
    func needers(of key: String?, in secret: Secret) async throws(StoreError) -> String? {
        let (name, namespace) = (secret.metadata.name, secret.metadata.namespace)
        let current = secret.text(BackupKeyring.currentEntry)?.split(whereSeparator: \.isWhitespace).first
        var needers: [String] = []
        let all: KeyUsers = try await keyUsers(in: namespace)
        for cluster in all.clusters[name] ?? [] {
            // A copy can keep backups after their records are deleted.
            if let copy = cluster.backupCopies.first(where: { $0.keySecrets.contains(name) }) {
                needers.append("EtcdCluster \"\(cluster.metadata.name)\" in the copy \(copy.name)")
                continue
            }
            guard let policy = cluster.spec.backup, policy.encryption?.secretRef.name == name else { continue }
            // The records do not show which keys the change log needs.
            guard key == nil || policy.log != nil || key == current.map({ String($0) }) else { continue }
            needers.append("EtcdCluster \"\(cluster.metadata.name)\"")
        }
        for backup in all.backups[name] ?? [] where backup.status.phase != .failed {
            guard key == nil || backup.status.keyID.isEmpty || backup.status.keyID == key else { continue }
            needers.append("EtcdBackup \"\(backup.metadata.name)\"")
        }
        guard let first = needers.first else { return nil }
        return "the backups of \(first)\(needers.count == 1 ? "" : " and \(needers.count - 1) more")"
    }
}
