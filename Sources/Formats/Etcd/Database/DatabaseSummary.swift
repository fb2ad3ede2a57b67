/// The figures of an etcd database, read from the file.
public struct DatabaseSummary: Sendable, Equatable {
    /// The size of the whole file in bytes, including the trailer.
    public var byteCount = 0
    /// The size of all used pages in bytes.
    ///
    /// The rest is free.
    public var bytesInUse = 0
    /// The latest revision.
    public var revision: Int64 = 1
    /// The revision up to which history is compacted; nil if history was never compacted.
    public var compactRevision: Int64?
    /// The number of keys that exist at the latest revision.
    public var liveKeys = 0
    /// The number of records: all stored versions of all keys, including tombstones.
    public var records = 0
    /// The size of the largest record in bytes: a key and its value, with some metadata.
    public var largestRecord = 0
    public var tombstones = 0
    /// The number of records after the compact revision that do not continue the previous version.
    ///
    /// It is 0 unless the member that wrote the file lost or repeated an update.
    public var versionGaps = 0
    /// The HashKV at the latest revision.
    public var hash = KeyspaceHash(hash: 0, revision: 1, compactRevision: -1)
    public var leases = 0
    public var alarms: [EtcdAlarm] = []
    /// Whether requests need a user.
    public var authEnabled = false
    public var users = 0
    public var roles = 0
    /// What the database alone shows about the members.
    public var membership: StoredMembers = StoredMembers()
    /// The members of raft, by ID; some releases of etcd do not store their names and client URLs.
    public var members: [EtcdMember] { membership.members }
    /// The version that all members agreed on, without the patch level (`3.4.0`); nil before the first agreement.
    public var clusterVersion: String?
    /// The version of the storage format, from etcd 3.6 on.
    public var storageVersion: String?
    /// The raft index of the last entry applied to the file.
    public var consistentIndex: UInt64 = 0
    /// The raft term of that entry, from etcd 3.5 on.
    public var term: UInt64?
    /// Whether the file has keys of Kubernetes, also among its older versions.
    public var isKubernetes: Bool = false
    /// The newest records of the keys that exist, by their position in the bucket `key`.
    var liveRecords: Bitmap = Bitmap()
    /// The number of records that name a lease.
    var leasedRecords: Int = 0

    /// The figures that the file will have after `SystemContent.compact(at:)` has raised its revision.
    ///
    /// HashKV then covers only the live records, which are read again if there are others or if some have leases.
    ///
    /// - Returns: nil if the file needs a copy: more than a sixteenth of it is history, it has no keys, or a key names a
    ///   lease that is missing. The next compaction removes less history than that.
    /// - Throws: `DatabaseError`.
    func raised(by bump: Int64, in file: DatabaseFile) throws(DatabaseError) -> DatabaseSummary? {
        guard liveKeys > 0, records - liveRecords.count <= records / 16 else { return nil }
        var checksum: UInt32 = hash.hash
        if liveRecords.count < records || leasedRecords > 0 {
            let leases: [Int64: Int64] = try file.leases()
            var hasher: KeyspaceHasher = KeyspaceHasher()
            var (ordinal, lacksLease): (Int, Bool) = (0, false)
            var history: Int = 0
            try file.forEachRawRecord { (name, value, record) throws(DatabaseError) in
                defer { ordinal += 1 }
                guard liveRecords.contains(ordinal) else { return history += name.count + value.count }
                hasher.add(name, value)
                if record.content.lease != 0, leases[record.content.lease] == nil { lacksLease = true }
            }
            guard !lacksLease, history <= bytesInUse / 16 else { return nil }
            checksum = hasher.value
        }
        var raised: DatabaseSummary = self
        (raised.revision, raised.compactRevision, raised.versionGaps) = (revision + bump, revision + bump, 0)
        raised.hash = KeyspaceHash(hash: checksum, revision: raised.revision, compactRevision: raised.revision)
        return raised
    }
}
