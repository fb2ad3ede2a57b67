public import Etcd
import Model

/// The keys at the destination that store the state of a copy, so that it can continue after an interruption.
public struct CopyState: Sendable, Hashable {
    /// The prefix of these keys.
    ///
    /// They are never copied or compared.
    static let reserved = [UInt8]("lodestone.dev/migrations/".utf8)

    /// The name of the migration.
    public let name: String

    /// Creates the keys of a migration.
    public init(_ name: String) {
        self.name = name
    }

    var checkpoint: [UInt8] { key("checkpoint") }
    /// The key that is written to increase the revision.
    var padding: [UInt8] { key("padding") }
    /// The prefix of the keys that name conflicts after the cut-over.
    var conflicts: [UInt8] { key("conflicts/") }
    /// The key that exists from the moment when moved keys are removed from the source.
    var removal: [UInt8] { key("removal") }
    /// The prefix of the keys that keep the values which late deletions have taken from the destination.
    var deleted: [UInt8] { key("deleted/") }
    /// The key that exists once late deletions have exceeded their limit; no later one is copied.
    var cleanUp: [UInt8] { key("clean-up") }
    /// The prefix of the keys that represent copied leases.
    var leases: [UInt8] { key("leases/") }
    var range: KeyRange { .prefix(key("")) }

    /// The key for the last write of a key of the source that was copied after the cut-over.
    ///
    /// Its value is the revision of that write. It has the revision of the copy, which shows whether a client of the
    /// destination has changed the copy since.
    func late(_ key: [UInt8]) -> [UInt8] { self.key("late/") + key }

    /// The key for a conflict on a key of the source.
    func conflict(_ key: [UInt8]) -> [UInt8] { conflicts + key }

    /// The key for one lease of the source.
    ///
    /// It is attached to the matching lease at the destination, so it exists as long as that lease. Its value is the
    /// time to live at the source in seconds.
    func lease(_ id: Int64) -> [UInt8] { leases + [UInt8](LeaseID(signed: id).text.utf8) }

    /// The ID of the source's lease that a key represents.
    func lease(of key: [UInt8]) -> Int64? {
        guard key.starts(with: leases) else { return nil }
        return LeaseID(text: String(decoding: key.dropFirst(leases.count), as: UTF8.self))?.signed
    }

    private func key(_ rest: String) -> [UInt8] { Self.reserved + [UInt8]("\(name)/\(rest)".utf8) }

    /// Deletes the state from the destination when the migration has ended and will not be resumed or compared.
    ///
    /// Copied leases stay, together with the keys that use them.
    public func remove(from destination: EtcdEndpoints) async throws(ReplicationError) {
        do {
            try await destination.perform(rounds: 4) { (client) throws(EtcdError) in
                _ = try await client.deleteRange(DeleteRangeRequest(range), isIdempotent: true)
            }
        } catch {
            throw ReplicationError(error, "the destination")
        }
    }
}
