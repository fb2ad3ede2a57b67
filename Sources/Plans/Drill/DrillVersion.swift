import Model

/// Chooses the etcd version for a trial restore.
package enum DrillVersion {
    /// The installed version that a person would choose: that of the cluster, else that of the backup's member, else
    /// another patch release of it, else the next newer version.
    ///
    /// Nil if no installed version can read the backup.
    ///
    /// - Parameters:
    ///   - cluster: The version in the cluster's spec; nil for an imported cluster.
    ///   - backup: The version of the member from which the backup was taken.
    ///   - installed: The installed versions.
    /// - Returns: One of the installed versions.
    package static func choose(cluster: String?, backup: String, installed: [String]) -> String? {
        let old = EtcdVersion(backup)
        let known = installed.compactMap { text in EtcdVersion(text).map { (text: text, version: $0) } }
        // An etcd with an older minor version cannot read the data of a newer one.
        let fitting = known.filter { candidate in
            old.map { ($0.major, $0.minor) <= (candidate.version.major, candidate.version.minor) } ?? true
        }
        for wanted in [cluster, backup] {
            guard let wanted = wanted.flatMap({ EtcdVersion($0) }) else { continue }
            if let same = fitting.first(where: { $0.version == wanted }) { return same.text }
        }
        let sameMinor = fitting.filter { $0.version.major == old?.major && $0.version.minor == old?.minor }
        return (sameMinor.max { $0.version < $1.version } ?? fitting.min { $0.version < $1.version })?.text
    }
}
