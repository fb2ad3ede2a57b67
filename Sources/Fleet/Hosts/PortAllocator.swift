import Glibc
public import Model
import Synchronization
import System

/// Allocates TCP ports for members.
///
/// A port is never allocated twice, and never while another process listens on it.
///
/// Allocated ports stay reserved until they are released. Two clusters that are created at the same time therefore get
/// different ports, even before their records are stored.
public final class PortAllocator: Sendable {
    private struct State {
        var reserved: Set<Int>
        var cursor: Int
        /// The ports of deleted members, with the time of the deletion; nil until the file is read.
        var retired: [Int: Timestamp]?
        /// The ports of removed instances of gateways; nil until their file is read.
        var kept: KeptPorts?
    }

    /// The ports that can be allocated.
    public let range: ClosedRange<Int>
    /// The IPv4 address on which a port must be free.
    public let address: String
    private let state: Mutex<State>
    private let file: String?
    private let keptFile: String?

    /// Creates an allocator for the ports in `range` on `address`.
    ///
    /// - Parameters:
    ///   - range: The ports that can be allocated.
    ///   - address: The IPv4 address on which a port must be free.
    ///   - reserved: The ports of existing records.
    ///   - file: The file that keeps the retired ports; nil to keep them only in memory.
    ///   - keptFile: The same for the ports that are kept for gateways.
    public init(
        range: ClosedRange<Int>, address: String = "127.0.0.1", reserved: some Sequence<Int> = [], file: String? = nil,
        keptFile: String? = nil
    ) {
        self.range = range
        self.address = address
        self.file = file
        self.keptFile = keptFile
        state = Mutex(State(reserved: Set(reserved), cursor: range.lowerBound))
    }

    /// Reserves the ports of a record, so that they are not allocated.
    public func reserve(_ ports: some Sequence<Int>) {
        state.withLock { $0.reserved.formUnion(ports) }
    }

    /// Releases ports that no client has used.
    public func release(_ ports: some Sequence<Int>) {
        state.withLock { $0.reserved.subtract(ports) }
    }

    /// Releases the ports of deleted members.
    ///
    /// They are allocated again only if all others are in use, because clients of the deleted cluster would then write
    /// into another one.
    public func retire(_ ports: some Sequence<Int>, at now: Timestamp = .now) throws(NodeError) {
        try state.withLock { (state) throws(NodeError) in
            state.reserved.subtract(ports)
            var retired = retiredPorts(&state)
            for port in ports { retired[port] = now }
            state.retired = retired
            try store(retired)
        }
    }

    /// Permits the allocation of ports that were retired longer than `age` ago.
    public func forgetRetired(olderThan age: Duration, at now: Timestamp = .now) throws(NodeError) {
        try state.withLock { (state) throws(NodeError) in
            let known = retiredPorts(&state)
            let kept = known.filter { now - $0.value <= age }
            guard kept.count < known.count else { return }
            state.retired = kept
            try store(kept)
        }
    }

    /// Keeps a port for an owner without a limit in time; others get it only if no other port is free.
    func keep(_ port: Int, for owner: String) throws(NodeError) {
        try state.withLock { (state) throws(NodeError) in
            var kept: KeptPorts = try keptPorts(&state)
            kept.add(port, for: owner)
            if let keptFile { try kept.store(at: keptFile) }
            state.kept = kept
        }
    }

    /// The free ports that are kept for an owner, the latest first.
    func kept(for owner: String) throws(NodeError) -> [Int] {
        try state.withLock { (state) throws(NodeError) in
            try keptPorts(&state).ports(of: owner).filter { !state.reserved.contains($0) && isFree($0) }
        }
    }

    private func keptPorts(_ state: inout State) throws(NodeError) -> KeptPorts {
        if let known = state.kept { return known }
        var kept: KeptPorts = KeptPorts()
        if let keptFile { kept = try KeptPorts(at: keptFile) }
        state.kept = kept
        return kept
    }

    private func retiredPorts(_ state: inout State) -> [Int: Timestamp] {
        if let known = state.retired { return known }
        // An unreadable file is treated like a missing one: the next deletion writes it again.
        let text = KeyValueText(file.flatMap { (try? LocalFiles.read($0)) ?? nil } ?? [])
        var retired: [Int: Timestamp] = [:]
        for (port, time) in text.values {
            // The range of a timestamp, until 2255. A damaged file can exceed it.
            guard let port = Int(port), let seconds = Int64(time), seconds.magnitude < 9_000_000_000 else { continue }
            retired[port] = Timestamp(secondsSinceEpoch: seconds)
        }
        state.retired = retired
        return retired
    }

    private func store(_ retired: [Int: Timestamp]) throws(NodeError) {
        guard let file else { return }
        var text = KeyValueText()
        for (port, time) in retired { text["\(port)"] = "\(time.secondsSinceEpoch)" }
        try LocalFiles.makeDirectory(LocalFiles.parent(file))
        let comment = "The ports of deleted members, with the time of the deletion in seconds. Written by Lodestone."
        try LocalFiles.replace(file, with: text.bytes(comment: comment))
    }

    /// Allocates and reserves `count` free ports.
    ///
    /// The search continues after the last allocated port, so a released port is reused last. Retired and kept ports
    /// are used only if there are too few others, the oldest first.
    ///
    /// - Throws: `portsExhausted` if there are fewer free ports. No port is reserved then.
    public func allocate(_ count: Int) throws(NodeError) -> [Int] {
        let taken = try state.withLock { (state) throws(NodeError) -> [Int]? in
            let retired = retiredPorts(&state)
            let kept: [Int] = try keptPorts(&state).all
            let spared: Set<Int> = Set(retired.keys).union(kept)
            var taken: [Int] = []
            var port = state.cursor
            for _ in range where taken.count < count {
                if !state.reserved.contains(port), !spared.contains(port), isFree(port) { taken.append(port) }
                port = port == range.upperBound ? range.lowerBound : port + 1
            }
            let oldest: [Int] = retired.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map(\.key)
            for port in oldest + kept.filter({ retired[$0] == nil })
            where taken.count < count && range.contains(port) && !state.reserved.contains(port) && isFree(port) {
                taken.append(port)
            }
            guard taken.count == count else { return nil }
            state.reserved.formUnion(taken)
            state.cursor = port
            return taken
        }
        guard let taken else {
            throw .portsExhausted(range: range, reserved: state.withLock { $0.reserved.count { range.contains($0) } })
        }
        return taken
    }

    /// Whether etcd could listen on the port now.
    public func isFree(_ port: Int) -> Bool {
        guard (1...65_535).contains(port) else { return false }
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var on: Int32 = 1
        // Go sets this option too. Without it, a connection in TIME_WAIT would make a free port appear in use.
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<Int32>.size))
        var name = sockaddr_in()
        name.sin_family = sa_family_t(AF_INET)
        name.sin_port = in_port_t(port).bigEndian
        guard inet_pton(AF_INET, address, &name.sin_addr) == 1 else { return false }
        let bound = withUnsafePointer(to: &name) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        return bound == 0 && listen(descriptor, 1) == 0
    }
}
