/// The compact revision: the scheduled one and the finished one.
struct Compaction {
    var scheduled: Int64 = -1
    var finished: Int64 = -1

    /// The compact revision that a member reports.
    ///
    /// The removal of the records may still be in progress.
    var latest: Int64 { max(scheduled, finished) }
}

/// The buckets other than `key`, as in etcd `server/storage/schema` (3.5) and the packages that own them (3.4).
extension DatabaseFile {
    /// Walks all buckets except `key`, including unknown ones, and reads the content of the known ones.
    func readSystemBuckets(
        _ buckets: [String: BucketRoot], _ tree: inout BucketTree, into summary: inout DatabaseSummary
    ) throws(DatabaseError) -> Compaction {
        var compaction = Compaction()
        var members: MemberBuckets = MemberBuckets()
        for (name, root) in buckets.sorted(by: { $0.key < $1.key }) where name != "key" {
            var result = summary
            let path = path
            try tree.walk(root) { (page, entry) throws(DatabaseError) in
                let fault = { (detail: String) in
                    DatabaseError(.damaged, path: path, page: page, "in bucket `\(name)`, \(detail)")
                }
                try members.take(entry, of: name, fault)
                switch name {
                case "meta": try Self.readMetaEntry(entry, &compaction, &result, fault)
                case "lease":
                    guard entry.key.count == 8 else { throw fault("the key of a lease does not have 8 bytes") }
                    result.leases += 1
                case "alarm": result.alarms.append(try Self.alarm(entry, fault))
                case "auth":
                    if entry.key.equals("authEnabled") { result.authEnabled = entry.value.first == 1 }
                case "authUsers": result.users += 1
                case "authRoles": result.roles += 1
                case "cluster":
                    if entry.key.equals("clusterVersion") {
                        result.clusterVersion = String(decoding: entry.value, as: UTF8.self)
                    }
                default: break
                }
            }
            summary = result
        }
        summary.membership = members.stored
        return compaction
    }

    private static func readMetaEntry(
        _ entry: Page.Entry, _ compaction: inout Compaction, _ summary: inout DatabaseSummary,
        _ fault: (String) -> DatabaseError
    ) throws(DatabaseError) {
        let value = entry.value
        func number() throws(DatabaseError) -> UInt64 {
            guard value.count == 8 else { throw fault("a number has \(value.count) bytes instead of 8") }
            return value.bigEndian(at: 0, as: UInt64.self)
        }
        func revision() throws(DatabaseError) -> Int64 {
            guard let parsed = RecordRevision.parse(value), !parsed.isTombstone else {
                throw fault("the \(value.count) bytes of a compact revision are not valid")
            }
            return parsed.revision.main
        }
        if entry.key.equals("consistent_index") {
            summary.consistentIndex = try number()
        } else if entry.key.equals("term") {
            summary.term = try number()
        } else if entry.key.equals("scheduledCompactRev") {
            compaction.scheduled = try revision()
        } else if entry.key.equals("finishedCompactRev") {
            compaction.finished = try revision()
        } else if entry.key.equals("storageVersion") {
            summary.storageVersion = String(decoding: value, as: UTF8.self)
        }
    }

    /// The key of an entry is the whole `AlarmMember` message.
    ///
    /// The value is empty.
    private static func alarm(
        _ entry: Page.Entry, _ fault: (String) -> DatabaseError
    ) throws(DatabaseError) -> EtcdAlarm {
        do throws(ProtobufError) {
            return try EtcdAlarm(decoding: entry.key)
        } catch {
            throw fault("an alarm is not a valid protobuf message (\(error))")
        }
    }
}
