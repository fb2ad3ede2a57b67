import Archive
import Model
import Synchronization

/// The last standing of each record in each of its folders; after a start, the first listing finds it again.
final class FolderStandings: Sendable {
    private struct Place: Hashable {
        let incarnation: String
        let location: String
    }

    private struct Entry {
        var standings: [Place: FolderStanding] = [:]
        var time: ContinuousClock.Instant = .now
    }

    /// How long the standings of a record are kept without a new one; such a record is probably deleted.
    private static let age: Duration = .seconds(86_400)

    private let entries: Mutex<[String: Entry]> = Mutex([:])

    /// The standing in a storage with resolved settings; nil if it is not known.
    func standing(of cluster: EtcdCluster, _ incarnation: String, in place: BackupStorageSpec) -> FolderStanding? {
        let key: Place = Place(incarnation: incarnation, location: place.location)
        return entries.withLock { $0[cluster.metadata.uid]?.standings[key] }
    }

    /// The stamps of a record in all storages.
    func stamps(of cluster: EtcdCluster, _ incarnation: String) -> [WriterStamp] {
        let all: [Place: FolderStanding] = entries.withLock { $0[cluster.metadata.uid]?.standings ?? [:] }
        return all.filter { $0.key.incarnation == incarnation }.sorted { $0.key.location < $1.key.location }
            .map(\.value.stamp)
    }

    func note(_ standing: FolderStanding, of cluster: EtcdCluster, _ incarnation: String, in place: BackupStorageSpec) {
        let uid: String = cluster.metadata.uid
        entries.withLock { entries in
            if entries[uid] == nil { entries = entries.filter { .now - $0.value.time < Self.age } }
            entries[uid, default: Entry()].standings[Place(incarnation: incarnation, location: place.location)] =
                standing
            entries[uid]?.time = .now
        }
    }
}
