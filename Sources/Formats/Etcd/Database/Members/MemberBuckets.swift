import Model

/// Collects what the buckets `members` and `meta` say about the members.
struct MemberBuckets {
    private var entries: [EtcdMember] = []
    private var configuration: RaftConfiguration?
    private var index: UInt64 = 0

    var stored: StoredMembers { StoredMembers(bucket: entries, configuration: configuration, index: index) }

    /// Reads an entry of a bucket; the key of a member is its ID in hexadecimal.
    mutating func take(_ entry: Page.Entry, of bucket: String, _ fault: (String) -> DatabaseError) throws(DatabaseError)
    {
        if bucket == "members" {
            guard let id = MemberID(text: String(decoding: entry.key, as: UTF8.self)) else {
                throw fault("the key of a member is not its ID")
            }
            do throws(JSONError) {
                entries.append(EtcdMember(id: id, document: try Value(json: Array(entry.value))))
            } catch {
                throw fault("the description of a member is not valid JSON: \(error)")
            }
        } else if bucket == "meta", entry.key.equals("confState") {
            configuration = RaftConfiguration(json: Array(entry.value))
        } else if bucket == "meta", entry.key.equals("consistent_index"), entry.value.count == 8 {
            index = entry.value.bigEndian(at: 0, as: UInt64.self)
        }
    }
}
