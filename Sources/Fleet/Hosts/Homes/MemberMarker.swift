import System

public struct MemberAddresses: Sendable, Equatable {
    public var client: String
    public var peer: String

    /// Creates the URLs of a member.
    public init(client: String, peer: String) {
        self.client = client
        self.peer = peer
    }

    /// The ports of both URLs.
    public var ports: [Int] {
        [client, peer].compactMap { url in url.split(separator: ":").last.flatMap { Int($0) } }
    }
}

/// The content of the marker file in the home of a member.
struct MemberMarker {
    var identity: MemberIdentity
    var hasHeldData = false
    /// The path of the home when the marker was written; empty in the markers of older versions.
    var path: String
    /// The URLs of the member; nil in the markers of older versions.
    var addresses: MemberAddresses?

    init(identity: MemberIdentity, path: String, addresses: MemberAddresses?) {
        self.identity = identity
        self.path = path
        self.addresses = addresses
    }

    /// Reads the marker.
    ///
    /// A missing value becomes an empty text, so a damaged marker never matches a member.
    init(_ text: KeyValueText) {
        identity = MemberIdentity(
            cluster: text["cluster"] ?? "", clusterUID: text["cluster-uid"] ?? "",
            incarnation: text["incarnation"] ?? "", member: text["member"] ?? "")
        hasHeldData = text["has-held-data"] == "yes"
        path = text["home"] ?? ""
        if let client = text["client-url"], let peer = text["peer-url"] {
            addresses = MemberAddresses(client: client, peer: peer)
        }
    }

    /// The home from which `directory` was copied, if it still exists with the same owner; nil if there is none.
    ///
    /// A home that was moved has no original. Another path to the same directory is no copy either.
    func original(of directory: MemberDirectory) -> String? {
        guard !path.isEmpty, path != directory.path, let other = try? MemberDirectory(path),
            (try? other.owner()) == identity
        else { return nil }
        guard let one = File.identity(of: path), let another = File.identity(of: directory.path) else { return nil }
        return one == another ? nil : path
    }

    func write(to directory: MemberDirectory) throws(NodeError) {
        var text = KeyValueText()
        text["cluster"] = identity.cluster
        text["cluster-uid"] = identity.clusterUID
        text["incarnation"] = identity.incarnation
        text["member"] = identity.member
        text["has-held-data"] = hasHeldData ? "yes" : "no"
        text["home"] = path
        text["client-url"] = addresses?.client
        text["peer-url"] = addresses?.peer
        try LocalFiles.replace(
            directory.markerPath,
            with: text.bytes(comment: "The member that owns this directory. Written by Lodestone; do not edit."))
    }
}
