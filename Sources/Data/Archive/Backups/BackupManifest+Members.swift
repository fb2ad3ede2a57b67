package import Etcd
import Model

extension BackupManifest {
    /// The members that the cluster reported after it had sent the database; nil if the backup has no such list.
    ///
    /// The list is a member of `settings`, the only place in which earlier releases accept unknown members.
    package var members: [EtcdMember]? {
        get {
            let entries: [Value] = settings?["members"]?.array ?? []
            let members: [EtcdMember] = entries.compactMap { entry in
                entry["id"]?.string.flatMap { MemberID(text: $0) }.map { EtcdMember(id: $0, document: entry) }
            }
            return members.isEmpty || members.count < entries.count ? nil : members
        }
        set {
            var document: Value = settings ?? [:]
            document["members"] = newValue.map { Value.array($0.sorted { $0.id < $1.id }.map(Self.entry)) }
            settings = document
        }
    }

    private static func entry(of member: EtcdMember) -> Value {
        [
            "id": .string(member.id.text), "name": .string(member.name),
            "peerURLs": .array(member.peerURLs.map(Value.string)),
            "clientURLs": .array(member.clientURLs.map(Value.string)), "isLearner": .bool(member.isLearner),
        ]
    }
}
