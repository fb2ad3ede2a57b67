import CPlatform
import Glibc

/// Waits for events on sockets or processes, and for a signal from other threads (epoll and eventfd).
///
/// The value contains only two file descriptors. Only one thread may wait, and none may use it after `close()`.
package struct Poller: Sendable {
    package struct Event {
        package let descriptor: Int32
        /// The number with which the socket was registered.
        let tag: Int
        /// Data can be read, or the other side closed the connection.
        package let isReadable: Bool
        /// Data can be written.
        let isWritable: Bool
        /// The connection broke.
        package let isBroken: Bool
    }

    /// The tag of events that report the end of an idle connection.
    static let idle = Int(UInt32.max)
    /// The tag of the poller of `UnhurriedSockets`.
    static let unhurried: Int = idle - 1
    /// The tags of connections for gRPC; those below belong to libcurl.
    static let grpc: Range<Int> = 1024..<unhurried
    /// The most events of one wait.
    static let capacity: Int = 256

    private let set: Int32
    private let bell: Int32

    /// Creates the file descriptors; nil if the process has none left.
    package init?() {
        set = epoll_create1(Int32(EPOLL_CLOEXEC))
        bell = eventfd(0, Int32(EFD_CLOEXEC | EFD_NONBLOCK))
        guard set >= 0, bell >= 0, watch(bell, tag: 0, reads: true, writes: false) else {
            close()
            return nil
        }
    }

    /// Closes both file descriptors.
    package func close() {
        for descriptor in [set, bell] where descriptor >= 0 {
            _ = Glibc.close(descriptor)
        }
    }

    /// Makes the current or the next wait return.
    ///
    /// Every thread can call it.
    package func wake() {
        var one: UInt64 = 1
        // The write fails only if the counter is full. Then the signal is already set.
        _ = write(bell, &one, 8)
    }

    /// Watches a socket, or changes the events to watch for; returns false and sets `errno` if that fails.
    @discardableResult
    package func watch(_ descriptor: Int32, tag: Int, reads: Bool, writes: Bool) -> Bool {
        var event = epoll_event()
        event.events = (reads ? EPOLLIN.rawValue : 0) | (writes ? EPOLLOUT.rawValue : 0)
        event.data.u64 = UInt64(UInt32(bitPattern: descriptor)) | UInt64(tag) << 32
        // The socket is nearly always known, because idle connections are watched for their end.
        if epoll_ctl(set, EPOLL_CTL_MOD, descriptor, &event) == 0 { return true }
        return errno == ENOENT && epoll_ctl(set, EPOLL_CTL_ADD, descriptor, &event) == 0
    }

    /// Starts or stops reporting that another poller has events; returns false if that fails.
    @discardableResult
    func watch(_ other: Poller, tag: Int, isOn: Bool) -> Bool { watch(other.set, tag: tag, reads: isOn, writes: false) }

    /// Watches a known socket only for the end of its connection, which is reported once, with the tag `idle`.
    func watchEnd(of descriptor: Int32) {
        var event = epoll_event()
        event.events = EPOLLRDHUP.rawValue | EPOLLONESHOT.rawValue
        event.data.u64 = UInt64(UInt32(bitPattern: descriptor)) | UInt64(Self.idle) << 32
        _ = epoll_ctl(set, EPOLL_CTL_MOD, descriptor, &event)
    }

    /// Stops watching a socket.
    ///
    /// The kernel removes closed sockets automatically.
    package func forget(_ descriptor: Int32) {
        var event = epoll_event()
        _ = epoll_ctl(set, EPOLL_CTL_DEL, descriptor, &event)
    }

    /// Waits until an event occurs, `wake()` is called or the time is over; nil waits without a limit.
    func wait(milliseconds: Int32?) -> [Event] {
        var events: [Event] = []
        wait(milliseconds: milliseconds, into: &events)
        return events
    }

    /// Waits in the same way, but reuses the memory of `events`; returns whether `wake()` was called.
    @discardableResult
    package func wait(milliseconds: Int32?, into events: inout [Event]) -> Bool {
        events.removeAll(keepingCapacity: true)
        return withUnsafeTemporaryAllocation(of: epoll_event.self, capacity: Self.capacity) { buffer in
            guard let start = buffer.baseAddress else { return false }
            // An interrupted wait counts as a wait without events.
            let count = max(0, Int(epoll_wait(set, start, Int32(buffer.count), milliseconds ?? -1)))
            for raw in buffer[..<count] {
                if let event = event(of: raw) { events.append(event) }
            }
            return events.count < count
        }
    }

    private func event(of raw: epoll_event) -> Event? {
        let descriptor = Int32(truncatingIfNeeded: raw.data.u64)
        guard descriptor != bell else {
            var count: UInt64 = 0
            _ = read(bell, &count, 8)
            return nil
        }
        return Event(
            descriptor: descriptor, tag: Int(raw.data.u64 >> 32),
            isReadable: raw.events & (EPOLLIN.rawValue | EPOLLHUP.rawValue) != 0,
            isWritable: raw.events & EPOLLOUT.rawValue != 0, isBroken: raw.events & EPOLLERR.rawValue != 0)
    }
}
