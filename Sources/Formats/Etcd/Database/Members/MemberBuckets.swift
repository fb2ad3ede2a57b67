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

extension SystemContent {
    /// Makes these voters the only members that the database remembers.
    package mutating func replaceMembers(with voters: [EtcdMember]) {
        buckets["members"] = Dictionary(voters.map { (Array($0.id.text.utf8), $0.voterJSON) }) { $1 }
        buckets["members_removed"] = [:]
        // etcd recognizes a database of 3.4 by the absence of both keys.
        guard ["term", "confState"].contains(where: { buckets["meta"]?[Array($0.utf8)] != nil }) else { return }
        let configuration: Value = [
            "voters": .array(voters.map { .numeral("\($0.id.rawValue)") }), "auto_leave": false,
        ]
        buckets["meta"]?[Array("confState".utf8)] = configuration.jsonBytes
    }
}
