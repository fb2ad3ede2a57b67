internal import Etcd
internal import Model

/// Reads everything below a directory in the key order of the destination, one directory at a time.
///
/// The v2 API returns only whole directories, so the memory use depends on the largest directories in one path. Each
/// directory is read at a separate index, but never before `minimumIndex`. The tail delivers the later changes.
struct EtcdV2TreeReader {
    /// How many directories are read at the same time.
    private static let width = 8

    private struct Child {
        let node: EtcdV2Node
        /// The sort key.
        ///
        /// The name of a directory ends with a slash, as in the keys below it.
        let order: [UInt8]
        var listing: [EtcdV2Node]?
    }

    private struct Frame {
        var children: [Child]
        var next = 0
        let expiration: Timestamp?
    }

    private let client: EtcdV2Client
    private let minimumIndex: UInt64
    /// The hidden nodes, grouped by their parent directory.
    private let hidden: [EtcdV2Path: [EtcdV2Path]]
    private var frames: [Frame] = []
    /// The number of listed keys.
    private(set) var found = 0
    /// The highest index at which a directory was read.
    private(set) var newestIndex: UInt64 = 0

    /// Creates a reader for a directory that expires at `expiration`.
    init(
        _ client: EtcdV2Client, below directory: EtcdV2Path, expiration: Timestamp?, hidden: Set<EtcdV2Path>,
        minimumIndex: UInt64
    ) async throws {
        self.client = client
        self.minimumIndex = minimumIndex
        self.hidden = Dictionary(grouping: hidden, by: \.parent)
        let (listing, index) = try await Self.list(directory, client, self.hidden, minimumIndex)
        newestIndex = index
        push(listing, expiration)
    }

    /// The next key or directory; nil at the end.
    ///
    /// A directory comes before its content.
    mutating func next() async throws -> EtcdV2Entry? {
        while let last = frames.indices.last {
            let index = frames[last].next
            guard index < frames[last].children.count else {
                frames.removeLast()
                continue
            }
            if frames[last].children[index].node.isDirectory { try await readAhead(in: last, from: index) }
            let child = frames[last].children[index]
            frames[last].children[index].listing = nil
            frames[last].next += 1
            let expiration = Self.earliest(child.node.expiration, frames[last].expiration)
            if let listing = child.listing { push(listing, expiration) }
            return EtcdV2Entry(node: child.node, expiration: expiration)
        }
        return nil
    }

    /// The earlier of two times; nil if both are nil.
    static func earliest(_ first: Timestamp?, _ second: Timestamp?) -> Timestamp? {
        guard let first, let second else { return first ?? second }
        return min(first, second)
    }

    private mutating func push(_ listing: [EtcdV2Node], _ expiration: Timestamp?) {
        let children = listing.map { node in
            Child(node: node, order: node.isDirectory ? node.path.bytes + [UInt8(ascii: "/")] : node.path.bytes)
        }
        found += listing.count { !$0.isDirectory }
        frames.append(
            Frame(children: children.sorted { $0.order.lexicographicallyPrecedes($1.order) }, expiration: expiration))
    }

    /// Lists a directory and some of the following directories.
    private mutating func readAhead(in frame: Int, from start: Int) async throws {
        guard frames[frame].children[start].listing == nil else { return }
        let wanted = frames[frame].children.indices[start...]
            .lazy.filter { [frames] in frames[frame].children[$0].node.isDirectory }.prefix(Self.width)
        let paths = wanted.map { [frames] in ($0, frames[frame].children[$0].node.path) }
        try await withThrowingTaskGroup(of: (Int, [EtcdV2Node], UInt64).self) { [client, hidden, minimumIndex] group in
            for (index, path) in paths {
                group.addTask {
                    let (nodes, seen) = try await Self.list(path, client, hidden, minimumIndex)
                    return (index, nodes, seen)
                }
            }
            for try await (index, nodes, seen) in group {
                frames[frame].children[index].listing = nodes
                newestIndex = max(newestIndex, seen)
            }
        }
    }

    /// The children of a directory, including known hidden nodes; empty if the directory does not exist.
    private static func list(
        _ directory: EtcdV2Path, _ client: EtcdV2Client, _ hidden: [EtcdV2Path: [EtcdV2Path]], _ minimum: UInt64
    ) async throws -> (nodes: [EtcdV2Node], index: UInt64) {
        guard let (node, index) = try await get(directory, client, minimum) else { return ([], 0) }
        // A directory that lists itself would be read without end.
        if let stray = node.children.first(where: { $0.path.isRoot || $0.path.parent != directory }) {
            throw EtcdV2Error(
                .malformedResponse, "the listing of \(directory) contains \(stray.path)", endpoint: client.preferred)
        }
        var nodes = node.children
        for path in hidden[directory] ?? [] {
            guard var (child, _) = try await get(path, client, minimum) else { continue }
            child.children = []
            nodes.append(child)
        }
        return (nodes, index)
    }

    /// Reads a node from a member that has reached the index `minimum`; nil if the node does not exist.
    static func get(
        _ path: EtcdV2Path, _ client: EtcdV2Client, _ minimum: UInt64
    ) async throws -> (node: EtcdV2Node, index: UInt64)? {
        for _ in 0..<200 {
            do {
                let answer = try await client.get(path)
                if answer.index >= minimum { return (answer.node, answer.index) }
            } catch {
                guard error.code == .keyNotFound else { throw error }
                // The answer may come from a member that lags behind.
                if try await client.index().index >= minimum { return nil }
            }
            try await Task.sleep(for: .milliseconds(25))
        }
        throw ReplicationError(
            .unavailable, client.preferred, "it lags behind the other members of its cluster",
            remedy: "check its connection to them")
    }
}
