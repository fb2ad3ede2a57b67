import Etcd
import Model
import Hosts

/// Finds the etcd flags and the quota of the members of an Imported cluster, so that a copy accepts the same requests.
///
/// They are read from the processes on this machine, or else from what the members publish over HTTP. The environment
/// and the configuration file of a member on another machine are not known.
struct ImportedFlags {
    /// The client URLs of the members.
    let urls: Set<String>
    /// The clients of the members that serve.
    let clients: [EtcdClient]

    /// The flags, and the quota unless it is etcd's default.
    func read() async -> (args: [String: String], quota: ByteCount?) {
        var args = await ForeignFlags.read(ofMembersAt: urls)
        if args.isEmpty { args = ForeignFlags.read(from: await publishedCommandLines()) }
        var quota = args.removeValue(forKey: "quota-backend-bytes").flatMap { Int64($0) }.map(MemberNumbers.quota)
        if quota == nil, let published = try? await clients.first.map(EtcdPages.init)?.quota(timeout: .seconds(2)),
            published != 2 << 30  // etcd's default
        {
            quota = published
        }
        return (args, quota.flatMap { $0 > 0 ? ByteCount($0) : nil })
    }

    /// The command lines of the members; empty if one of them does not publish its own.
    private func publishedCommandLines() async -> [[String]] {
        var lines: [[String]] = []
        for client in clients {
            guard let line = try? await EtcdPages(client).commandLine(timeout: .seconds(2)) else { return [] }
            lines.append(line)
        }
        return lines
    }
}
