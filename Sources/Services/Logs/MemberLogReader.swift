package import Members
public import Model
import Nodes
import Plans
package import Store
import Synchronization

/// Reads the logs of Local members for clients, merged by time.
public final class MemberLogReader: Sendable {
    /// How much of each member's log a client can read.
    static let limit = 8 << 20
    /// How many clients can read logs at once.
    static let clients = 32
    /// How often new lines are looked for.
    private static let interval = Duration.milliseconds(500)

    private let store: RecordStore
    private let hosts: HostBoard
    private let open = Mutex(0)

    package init(store: RecordStore, hosts: HostBoard) {
        (self.store, self.hosts) = (store, hosts)
    }

    /// Finds the selected logs.
    public func answer(_ selection: MemberLogSelection) async -> MemberLogAnswer {
        let name = selection.cluster
        let found: EtcdCluster?
        do {
            found = try await store.find(EtcdCluster.self, named: name, in: selection.namespace)
        } catch {
            return .refused("the record of \(name) cannot be read: \(error)")
        }
        guard let cluster = found else { return .unknown("\(EtcdCluster.kind.qualifiedPlural) \"\(name)\" not found") }
        guard cluster.spec.provider == .local else {
            return .refused(
                "Lodestone does not run the members of the Imported cluster \"\(name)\"; read their logs where they run"
            )
        }
        guard open.withLock(\.self) < Self.clients else {
            return .refused("\(Self.clients) clients read logs now; try again later")
        }
        let names = cluster.plannedMembers.map(\.name)
        if let member = selection.member, !names.contains(member) {
            return .unknown(
                "EtcdCluster \"\(name)\" has no member \"\(member)\"; its members are \(names.joined(separator: ", "))")
        }
        return .lines { write in await self.send(selection, of: cluster, write) }
    }

    private func send(
        _ selection: MemberLogSelection, of cluster: EtcdCluster, _ write: @Sendable ([UInt8]) async -> Bool
    ) async {
        open.withLock { $0 += 1 }
        defer { open.withLock { $0 -= 1 } }
        var feeds = cluster.plannedMembers.filter { selection.member == nil || $0.name == selection.member }
            .map { Feed(member: $0) }
        var isFirst = true
        while !Task.isCancelled {
            var news: [(member: String, lines: [LogLines.Line])] = []
            for index in feeds.indices {
                // The log of a member that was retired meanwhile is gone.
                guard let lines = try? await read(&feeds[index], of: cluster) else { continue }
                news.append((feeds[index].member.name, lines))
            }
            var lines = LogLines.merged(news)
            if isFirst {
                if let since = selection.since { lines.removeAll { $0.line.time < since } }
                if let count = selection.lines { lines.removeFirst(max(0, lines.count - count)) }
                isFirst = false
            }
            for start in stride(from: 0, to: lines.count, by: 500) {
                let part = lines[start..<min(start + 500, lines.count)]
                let bytes = part.flatMap { member, line in
                    (selection.member == nil ? Array("\(member) ".utf8) : []) + line.bytes + [UInt8(ascii: "\n")]
                }
                guard await write(bytes) else { return }
            }
            guard selection.follows else { return }
            // Ends early only if the client has left.
            try? await Task.sleep(for: Self.interval)
        }
    }

    /// The log of one member, as far as it was read.
    private struct Feed {
        var member: MemberStatus
        var lines = LogLines()
        /// The end of the part that was read last; nil before the first.
        var end: Int?
    }

    private func read(_ feed: inout Feed, of cluster: EtcdCluster) async throws -> [LogLines.Line] {
        let limit = feed.end == nil ? Self.limit : 1 << 20
        var part = try await hosts.log(of: feed.member, in: cluster, from: feed.end, limit: limit)
        // The first line of a part from the middle of a log is not whole.
        if feed.end == nil, part.bytes.count == limit, let end = part.bytes.firstIndex(of: UInt8(ascii: "\n")) {
            part.bytes.removeSubrange(...end)
        }
        feed.end = part.end
        return feed.lines.add(part.bytes)
    }
}
