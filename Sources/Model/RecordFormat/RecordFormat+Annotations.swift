/// Format 3 has some status in annotations.
extension RecordFormat {
    static func moveClusterAnnotations(_ cluster: inout Value) {
        move("inherited-auth", of: &cluster) { ["inheritedAuthSecret": .string($0)] }
        move("accepted-clusters", of: &cluster) { text in
            var decoding: Decoding = .ignoringUnknownFields
            let entries: [Value] = (try? Value(json: text))?.array ?? []
            return ["acceptances": entries.compactMap { ClusterAcceptance.decode($0, &decoding) }.encoded]
        }
    }

    static func moveBackupAnnotations(_ backup: inout Value) {
        move("finished", of: &backup) { ["exactCompletionTime": Timestamp($0)?.encoded ?? .null] }
    }

    static func moveGatewayAnnotations(_ gateway: inout Value) {
        move("served", of: &gateway) { text in
            var times: [String: Timestamp] = [:]
            for (uid, time) in (try? Value(json: text))?.members ?? [:] { times[uid] = Timestamp(time.string ?? "") }
            return ["served": times.encoded]
        }
    }

    static func moveMigrationAnnotations(_ migration: inout Value) {
        func list(_ text: String) -> Value { text.split(separator: ",").map { String($0) }.encoded }
        let hasLeases: Bool = migration[path: "status", "leases"] != .none
        move("avoided-members", of: &migration) { ["avoidedMembers": list($0)] }
        move("renewed-leases", of: &migration) { hasLeases ? ["leases": ["renewedIDs": list($0)]] : [:] }
    }

    /// Replaces an annotation by a merge patch of the status.
    private static func move(_ name: String, of record: inout Value, to patch: (_ text: String) -> Value) {
        let key: String = "lodestone.dev/\(name)"
        guard var annotations = record[path: "metadata", "annotations"], let text = annotations[key]?.string else {
            return
        }
        annotations[key] = .none
        record["metadata"]?["annotations"] = annotations.isVacant ? .none : .some(annotations)
        record = record.merging(patch: ["status": patch(text)])
    }
}
