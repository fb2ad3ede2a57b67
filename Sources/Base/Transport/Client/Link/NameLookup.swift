import Glibc

/// Finds the addresses of a host, without blocking the thread that asks.
enum NameLookup {
    /// An IPv4 or IPv6 address.
    struct Address: Sendable {
        /// Large enough for both families, whose ports have the same position.
        fileprivate var storage: sockaddr_in6 = sockaddr_in6()
        fileprivate var size: socklen_t = 0

        /// `AF_INET` or `AF_INET6`.
        var family: Int32 { Int32(storage.sin6_family) }

        /// Begins to connect a socket to a port, and returns the result of `connect`.
        func connect(_ socket: Int32, port: Int) -> Int32 {
            var target = storage
            target.sin6_port = in_port_t(truncatingIfNeeded: port).bigEndian
            return withUnsafePointer(to: &target) {
                $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { Glibc.connect(socket, $0, size) }
            }
        }
    }

    /// At least one address, in the order in which to try them; or why there is none.
    typealias Answer = Result<[Address], TransferFailure>

    private final class Work: Sendable {
        let host: String
        let deliver: @Sendable (Answer) -> Void

        init(_ host: String, _ deliver: @escaping @Sendable (Answer) -> Void) {
            (self.host, self.deliver) = (host, deliver)
        }
    }

    /// The addresses of a host that needs no name server: an IP address, or `localhost` (RFC 6761).
    static func immediately(_ host: String) -> [Address]? {
        if let addresses = try? find(host, flags: AI_NUMERICHOST).get() { return addresses }
        let name = host.lowercased()
        guard name == "localhost" || name.hasSuffix(".localhost") else { return nil }
        return ["127.0.0.1", "::1"].flatMap { immediately($0) ?? [] }
    }

    /// Asks the system on a thread of its own, which is never joined, and calls `deliver` once.
    static func start(_ host: String, deliver: @escaping @Sendable (Answer) -> Void) {
        let work = Unmanaged.passRetained(Work(host, deliver))
        var thread = pthread_t()
        let code = pthread_create(
            &thread, nil,
            { pointer in
                guard let pointer else { return nil }
                let work = Unmanaged<Work>.fromOpaque(pointer).takeRetainedValue()
                work.deliver(NameLookup.find(work.host, flags: 0))
                return nil
            }, work.toOpaque())
        guard code == 0 else {
            work.release()
            return deliver(.failure(TransferFailure(.unknownHost, "\(host): no thread for the lookup")))
        }
        pthread_detach(thread)
    }

    private static func find(_ host: String, flags: Int32) -> Answer {
        var hints = addrinfo()
        (hints.ai_flags, hints.ai_socktype) = (flags, Int32(SOCK_STREAM.rawValue))
        var list: UnsafeMutablePointer<addrinfo>?
        errno = 0
        let status = getaddrinfo(host, nil, &hints, &list)
        guard status == 0, let list else {
            if errno == EMFILE || errno == ENFILE { return .failure(.noDescriptors) }
            return .failure(TransferFailure(.unknownHost, "\(host): \(String(cString: gai_strerror(status)))"))
        }
        defer { freeaddrinfo(list) }
        let addresses = sequence(first: list.pointee) { $0.ai_next?.pointee }.map { entry in
            var address = Address()
            address.size = min(entry.ai_addrlen, socklen_t(MemoryLayout<sockaddr_in6>.size))
            let bytes = UnsafeRawBufferPointer(start: entry.ai_addr, count: Int(address.size))
            withUnsafeMutableBytes(of: &address.storage) { $0.copyMemory(from: bytes) }
            return address
        }
        // The families take turns, so that one without a route delays the other only once (RFC 8305, section 4).
        let first = addresses.filter { $0.family == list.pointee.ai_family }
        let other = addresses.filter { $0.family != list.pointee.ai_family }
        let pairs = min(first.count, other.count)
        return .success(zip(first, other).flatMap { [$0, $1] } + first.dropFirst(pairs) + other.dropFirst(pairs))
    }
}
