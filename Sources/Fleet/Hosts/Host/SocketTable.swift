import Glibc
import Model
import System
import Threads

/// Counts the connections to some listening addresses, from the kernel's lists of TCP sockets.
///
/// etcd has no metric for its connections, and names their addresses nowhere.
package struct SocketTable {
    /// An address at which a member listens, with what was found.
    private struct Listener {
        let address: String
        let port: Int
        var isListening: Bool = false
        var clients: [String: Int64] = [:]
        /// The remote addresses with their ports; the kernel repeats lines if sockets change while its list is read.
        var seen: Set<String> = []
    }

    /// The states `TCP_ESTABLISHED` and `TCP_LISTEN`.
    private static let (established, listening): (Int, Int) = (0x01, 0x0A)

    private var listeners: [Listener]
    private let ports: Set<Int>

    /// Prepares to count the connections to URLs such as `https://10.0.0.5:23790`.
    init(urls: [String]) {
        listeners = urls.map { url in
            let place = url.split(separator: "/").dropFirst().first ?? ""
            let colon = place.lastIndex(of: ":") ?? place.endIndex
            let host = String(place[..<colon].filter { $0 != "[" && $0 != "]" })
            return Listener(address: Self.canonical(host), port: Int(place[colon...].dropFirst()) ?? 0)
        }
        ports = Set(listeners.map(\.port))
    }

    /// Counts the connections to URLs on this machine.
    ///
    /// - Throws: `NodeError` if the list of IPv4 sockets cannot be read.
    static func read(_ urls: [String]) async throws -> [MemberConnections] {
        try await BlockingTask.run {
            var table = SocketTable(urls: urls)
            try table.addLists()
            return table.connections
        }
    }

    private mutating func addLists() throws(NodeError) {
        var line = [CChar](repeating: 0, count: 512)
        for path in ["/proc/net/tcp", "/proc/net/tcp6"] {
            guard let file = fopen(path, "re") else {
                // A kernel without IPv6 has no second list.
                if errno == ENOENT, path.hasSuffix("6") { continue }
                throw .failed("open", path)
            }
            defer { fclose(file) }
            while fgets(&line, Int32(line.count), file) != nil { add(line) }
        }
    }

    /// Adds a line such as `0: 0100007F:5CEE 0200007F:A1B2 01 ...`: local address, remote address and state.
    mutating func add(_ line: UnsafePointer<CChar>) {
        // A machine can have 100,000 sockets, so a line becomes a string only if its port matches.
        guard let number = strchr(line, 0x3A), let colon = strchr(number + 1, 0x3A) else { return }
        let port = strtol(colon + 1, nil, 16)
        guard ports.contains(port) else { return }
        let fields = String(cString: number + 1).split(separator: " ", maxSplits: 3)
        guard fields.count > 2, let local = Self.address(fields[0]), let remote = Self.address(fields[1]) else {
            return
        }
        let state = Int(fields[2], radix: 16)
        for index in listeners.indices where listeners[index].port == port {
            let isThere = listeners[index].address == local || listeners[index].address.isEmpty
            if state == Self.listening, isThere || local == "0.0.0.0" || local == "::" {
                listeners[index].isListening = true
            } else if state == Self.established, isThere, listeners[index].seen.insert(String(fields[1])).inserted {
                listeners[index].clients[remote, default: 0] += 1
            }
        }
    }

    /// The connections of each URL, without the name of its member.
    var connections: [MemberConnections] {
        listeners.map { listener in
            var found = MemberConnections()
            guard listener.isListening else {
                found.message = "the member does not listen at its client port \(listener.port)"
                return found
            }
            (found.connections, found.addresses) = (listener.clients.values.reduce(0, +), Int64(listener.clients.count))
            found.clients = listener.clients.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
                .prefix(MemberConnections.mostClients).map { ClientConnections(address: $0.key, connections: $0.value) }
            return found
        }
    }

    /// The address in a field, which has words of 32 bits in the byte order of the machine.
    package static func address(_ field: Substring) -> String? {
        let digits = Array(field.utf8.prefix { $0 != UInt8(ascii: ":") })
        let words = stride(from: 0, to: digits.count - 7, by: 8).compactMap {
            UInt32(String(decoding: digits[$0..<$0 + 8], as: UTF8.self), radix: 16)
        }
        return words.count == 1 || words.count == 4 ? text(words) : nil
    }

    /// An IP address as the lists give it; empty for a name, which stands for any address.
    private static func canonical(_ host: String) -> String {
        var words: [UInt32] = [0, 0, 0, 0]
        if inet_pton(AF_INET, host, &words) == 1 { return text([words[0]]) }
        return inet_pton(AF_INET6, host, &words) == 1 ? text(words) : ""
    }

    private static func text(_ words: [UInt32]) -> String {
        // A socket for both versions shows an IPv4 address as `::ffff:10.0.0.5`.
        if words.count == 4, words.starts(with: [0, 0, UInt32(0xFFFF).bigEndian]) { return text([words[3]]) }
        var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
        inet_ntop(words.count == 1 ? AF_INET : AF_INET6, words, &text, socklen_t(text.count))
        return String(decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
