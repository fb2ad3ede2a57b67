import Glibc
import HTTP2
import System

/// The buffers that all connections of a loop share, so that an idle connection has none.
final class LinkBuffers {
    /// A turn reads no more from a member than it can write to a client, so a large answer does not pile up.
    let received: UnsafeMutableRawBufferPointer = .allocate(byteCount: Link.batch, alignment: 16)
    /// One record of TLS.
    let decrypted: UnsafeMutableRawBufferPointer = .allocate(byteCount: 16 << 10, alignment: 16)
    var frames: ByteQueue = ByteQueue()
    var encrypted: ByteQueue = ByteQueue()

    deinit {
        received.deallocate()
        decrypted.deallocate()
    }
}

/// A TCP connection with or without TLS, which reads once and writes at the end of each turn of the loop.
///
/// A subclass interprets and produces the bytes.
class Link {
    /// How many bytes a connection produces for one write.
    static let batch: Int = 128 << 10

    unowned(unsafe) let loop: GatewayLoop
    let descriptor: Int32
    let tls: TLSSession?
    /// Why the connection ends; nil while it is open.
    private(set) final var endReason: String?
    /// Why TLS has ended the connection; nil if it has not.
    private(set) final var tlsFailure: TLSFailure?
    /// When bytes last arrived.
    private(set) final var heardAt: Int64
    /// When the socket last took bytes.
    private(set) final var wroteAt: Int64
    /// The bytes that the socket did not take.
    private var unsent: ByteQueue = ByteQueue()
    private var isAwake: Bool = false
    private var isConnecting: Bool
    private var isLingering: Bool = false
    private var isGone: Bool = false
    private var interest: GatewayLoop.Interest

    init(loop: GatewayLoop, descriptor: Int32, tls: TLSSession?, isConnecting: Bool) {
        (self.loop, self.descriptor, self.tls, self.isConnecting) = (loop, descriptor, tls, isConnecting)
        (heardAt, wroteAt) = (loop.now, loop.now)
        interest = (reads: !isConnecting, writes: isConnecting)
        loop.register(self, for: interest)
    }

    /// Takes decrypted bytes.
    func receive(_ bytes: UnsafeRawBufferPointer) {}
    /// Appends the waiting bytes, up to about `batch` bytes.
    func produce(into output: inout ByteQueue) {}
    /// Whether everything is produced, so that the connection can close.
    var isFinished: Bool { false }
    /// The most bytes to read in one turn; 0 stops reading.
    var appetite: Int { .max }
    /// Called once after the socket is closed, never from within a session.
    func ended() {}
    /// Called after each attempt to write.
    func flushed() {}

    /// The number of bytes that wait for the socket.
    final var unsentBytes: Int { unsent.count }

    /// Lets the connection write at the end of this turn.
    final func wake() {
        guard !isAwake else { return }
        isAwake = true
        loop.flushLater(self)
    }

    /// Closes the connection at the end of this turn.
    final func close(_ reason: String = "the gateway closed the connection") {
        guard endReason == nil else { return }
        endReason = reason
        wake()
    }

    final func handle(isReadable: Bool) {
        guard endReason == nil else { return }
        wake()
        guard !isConnecting else { return connected() }
        guard isReadable else { return }
        let buffer = loop.buffers.received
        let count = recv(descriptor, buffer.baseAddress, min(buffer.count, max(appetite, 4096)), 0)
        guard count > 0 else {
            if count == 0 { close("the other side closed the connection") } else { closeUnlessBusy() }
            return
        }
        heardAt = loop.now
        guard !isLingering else { return }
        let bytes = UnsafeRawBufferPointer(rebasing: buffer[..<count])
        if let tls { decrypt(bytes, tls) } else { receive(bytes) }
    }

    /// Writes the waiting bytes, or closes the socket.
    final func flush() {
        isAwake = false
        guard !isGone else { return }
        if endReason == nil, !isConnecting, !isLingering { write() }
        guard endReason == nil else {
            isGone = true
            // The rest may be the alert that shows a client why its certificate was rejected.
            if !unsent.isEmpty { _ = send(unsent.bytes) }
            unsent.removeAll()
            unsent.release()
            loop.unregister(self)
            return ended()
        }
        flushed()
    }

    private func connected() {
        var code: Int32 = 0
        var size = socklen_t(MemoryLayout<Int32>.size)
        getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size)
        guard code == 0 else { return close(SystemError.text(code)) }
        isConnecting = false
        do { try tls?.start(output: &unsent) } catch { close(error.sentence) }
    }

    private func decrypt(_ bytes: UnsafeRawBufferPointer, _ tls: TLSSession) {
        var rest = bytes
        let buffer = loop.buffers.decrypted
        do {
            while endReason == nil {
                let count = try tls.read(from: &rest, into: buffer, output: &unsent)
                guard count > 0 else { break }
                receive(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            }
            if tls.isClosedByPeer { close("the other side closed the connection") }
        } catch {
            tlsFailure = error
            close(error.sentence)
        }
    }

    private func write() {
        if !unsent.isEmpty {
            let count = send(unsent.bytes)
            unsent.removeFirst(count)
            unsent.release()
        }
        var hasMore = false
        if unsent.isEmpty, tls?.isEstablished ?? true { hasMore = writeBatch() }
        if unsent.isEmpty, !hasMore, isFinished { linger() }
        // A connection with more to send continues in the next turn, so that it cannot starve the others.
        let wanted = (reads: appetite > 0 || isLingering, writes: hasMore || !unsent.isEmpty)
        guard wanted != interest else { return }
        interest = wanted
        loop.watch(descriptor, for: wanted)
    }

    /// Produces and sends one batch, and returns whether it was full.
    private func writeBatch() -> Bool {
        let buffers = loop.buffers
        produce(into: &buffers.frames)
        let count = buffers.frames.count
        guard count > 0 else { return false }
        if let tls {
            do { try tls.write(buffers.frames.bytes, output: &buffers.encrypted) } catch { close(error.sentence) }
        }
        let bytes = tls == nil ? buffers.frames.bytes : buffers.encrypted.bytes
        let sent = send(bytes)
        if sent < bytes.count { unsent.append(UnsafeRawBufferPointer(rebasing: bytes[sent...])) }
        buffers.frames.removeAll()
        buffers.encrypted.removeAll()
        return count >= Self.batch
    }

    /// Ends the output and waits for the other side to close.
    ///
    /// Closing a socket with unread bytes resets the connection, and the client could lose its last answer.
    private func linger() {
        isLingering = true
        tls?.close(output: &unsent)
        if !unsent.isEmpty { _ = send(unsent.bytes) }
        unsent.removeAll()
        shutdown(descriptor, Int32(SHUT_WR))
        loop.at(loop.now + .second) { [weak self] in self?.close() }
    }

    private func send(_ bytes: UnsafeRawBufferPointer) -> Int {
        let count = Glibc.send(descriptor, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL))
        if count < 0 { closeUnlessBusy() } else { wroteAt = loop.now }
        return max(count, 0)
    }

    private func closeUnlessBusy() {
        if errno != EAGAIN, errno != EINTR { close(SystemError.text(errno)) }
    }
}
