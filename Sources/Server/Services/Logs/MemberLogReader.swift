package import Members
public import Model
import Hosts
import Plans
package import Store
import Synchronization

/// Reads the logs of Local members and of gateways for clients, merged by time and without values and credentials.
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
        do {
            guard let gateway = selection.gateway else { return try await members(selection) }
            return try await instances(of: gateway, selection)
        } catch {
            return .refused("the record of \(selection.gateway ?? selection.cluster) cannot be read: \(error)")
        }
    }

    private func members(_ selection: MemberLogSelection) async throws -> MemberLogAnswer {
        let name = selection.cluster
        guard let cluster = try await store.find(EtcdCluster.self, named: name, in: selection.namespace) else {
            return .unknown("\(EtcdCluster.kind.qualifiedPlural) \"\(name)\" not found")
        }
        guard cluster.spec.provider == .local else {
            return .refused(
                "Lodestone does not run the members of the Imported cluster \"\(name)\"; read their logs where they run"
            )
        }
        let feeds = cluster.hostedMembers.map { member in
            Feed(name: member.name) { [hosts] in try await hosts.log(of: member, in: cluster, from: $0, limit: $1) }
        }
        return answer(selection, from: feeds, "member", of: "EtcdCluster \"\(name)\"")
    }

    /// The right to read the logs of a cluster includes those of its gateways only.
    private func instances(of name: String, _ selection: MemberLogSelection) async throws -> MemberLogAnswer {
        guard let gateway = try await store.find(EtcdGateway.self, named: name, in: selection.namespace),
            gateway.clusterName == selection.cluster
        else { return .unknown("EtcdCluster \"\(selection.cluster)\" has no gateway \"\(name)\"") }
        let feeds = gateway.status.instances.map { instance in
            Feed(name: instance.name) { [hosts] in try await hosts.log(of: instance, in: gateway, from: $0, limit: $1) }
        }
        return answer(selection, from: feeds, "instance", of: "EtcdGateway \"\(name)\"")
    }

    private func answer(
        _ selection: MemberLogSelection, from all: [Feed], _ noun: String, of owner: String
    ) -> MemberLogAnswer {
        guard open.withLock(\.self) < Self.clients else {
            return .refused("\(Self.clients) clients read logs now; try again later")
        }
        let feeds = all.filter { selection.member == nil || $0.name == selection.member }
        if let member = selection.member, feeds.isEmpty {
            let names = all.map(\.name).joined(separator: ", ")
            return .unknown("\(owner) has no \(noun) \"\(member)\"; its \(noun)s are \(names)")
        }
        return .lines { write in await self.send(selection, from: feeds, write) }
    }

    private func send(
        _ selection: MemberLogSelection, from feeds: [Feed], _ write: @Sendable ([UInt8]) async -> Bool
    ) async {
        open.withLock { $0 += 1 }
        defer { open.withLock { $0 -= 1 } }
        var feeds = feeds
        var isFirst = true
        while !Task.isCancelled {
            var news: [(member: String, lines: [LogLines.Line])] = []
            for index in feeds.indices {
                // The log of a member that was retired meanwhile is gone.
                guard let lines = try? await read(&feeds[index]) else { continue }
                news.append((feeds[index].name, lines))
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
                    let name: [UInt8] = selection.member == nil ? Array("\(member) ".utf8) : []
                    return name + Redaction.line(Array(line.bytes)) + [UInt8(ascii: "\n")]
                }
                guard await write(bytes) else { return }
            }
            guard selection.follows else { return }
            // Ends early only if the client has left.
            try? await Task.sleep(for: Self.interval)
        }
    }

    /// The log of one member or instance, as far as it was read.
    private struct Feed: Sendable {
        let name: String
        let part: @Sendable (_ position: Int?, _ limit: Int) async throws -> MemberLogPart
        var lines = LogLines()
        /// The end of the part that was read last; nil before the first.
        var end: Int?
    }

    private func read(_ feed: inout Feed) async throws -> [LogLines.Line] {
        let limit = feed.end == nil ? Self.limit : 1 << 20
        var part = try await feed.part(feed.end, limit)
        // The first line of a part from the middle of a log is not whole.
        if feed.end == nil, part.bytes.count == limit, let end = part.bytes.firstIndex(of: UInt8(ascii: "\n")) {
            part.bytes.removeSubrange(...end)
        }
        feed.end = part.end
        return feed.lines.add(part.bytes)
    }
}
