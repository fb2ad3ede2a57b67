/// The records of a database that are the newest version of an existing key, found in one walk over all records.
///
/// The memory use is 30 to 45 bytes for each live key and one bit for each record.
struct LiveRecords {
    private var bits = Bitmap()

    var count: Int { bits.count }

    init(of file: DatabaseFile, _ hasher: KeyHasher) throws(DatabaseError) {
        var table = KeyTable()
        var bits = Bitmap()
        var ordinal = 0
        try file.forEachRecord { (record) throws(DatabaseError) in
            defer { ordinal += 1 }
            // A record without a key is the marker of a restore with a higher revision.
            guard !record.content.key.isEmpty else { return }
            let key = hasher.fingerprint(of: record.content.key)
            let previous: KeyTable.Last?
            if record.isTombstone {
                previous = table.remove(key)
            } else {
                previous = table.put(key, ordinal: ordinal, version: record.content.version)
                bits.insert(ordinal)
            }
            if let previous { bits.remove(previous.ordinal) }
        }
        self.bits = bits
    }

    func contains(_ ordinal: Int) -> Bool { bits.contains(ordinal) }
}
