package import Etcd
import Model

extension BackupManifest {
    /// An entry of the cluster's member list.
    struct ListedMember: Structure {
        var id: String = ""
        var name: String = ""
        var peerURLs: [String] = []
        var clientURLs: [String] = []
        var isLearner: Bool = false

        static let fields: [Field<ListedMember>] = [
            Field(
                "id", \.id, "The member ID in hexadecimal.", required: true,
                Rule { MemberID(text: $0) == nil ? (.invalid, "\"\($0)\" is not a member ID") : nil }),
            Field("name", \.name, "The name; empty until the member has started."),
            Field("peerURLs", \.peerURLs, "The URLs for other members."),
            Field("clientURLs", \.clientURLs, "The URLs for clients."),
            Field("isLearner", \.isLearner, "Whether the member has no vote."),
        ]
    }

    /// The members that the cluster reported after it had sent the database; nil if the backup has no such list.
    package var members: [EtcdMember]? {
        get {
            guard !listedMembers.isEmpty else { return nil }
            return listedMembers.map {
                EtcdMember(
                    id: MemberID(text: $0.id) ?? .noMember, name: $0.name, peerURLs: $0.peerURLs,
                    clientURLs: $0.clientURLs, isLearner: $0.isLearner)
            }
        }
        set {
            listedMembers = (newValue ?? []).sorted { $0.id < $1.id }.map {
                ListedMember(
                    id: $0.id.text, name: $0.name, peerURLs: $0.peerURLs, clientURLs: $0.clientURLs,
                    isLearner: $0.isLearner)
            }
        }
    }
}
