import HTTP2
import Model
import Traffic

/// The connection of a client, whose first bytes select its protocol.
final class ClientConnection: Link {
    /// The start of the preface of HTTP/2, which no request of HTTP/1.1 has.
    private static let preface: [UInt8] = Array("PRI ".utf8)

    let openedAt: Int64
    /// Whether the client has completed its greeting; as in etcd, it may then be idle for any time.
    var hasGreeted: Bool = false
    /// Whether the protocol takes more bytes.
    var isReading: Bool = true {
        didSet { if isReading != oldValue { wake() } }
    }
    /// The bytes that the protocol holds outside its calls, for the memory budget.
    var bufferedBytes: Int = 0 {
        didSet { account() }
    }
    /// The bytes that the memory budget counts for the connection.
    private(set) var chargedBytes: Int = 0
    /// The client; its certificate is known only after the first decrypted byte.
    private(set) lazy var peer: Peer = Peer(
        id: loop.calls.nextID(), address: address, certificateName: tls?.peerCommonName ?? "")
    private(set) var speaker: (any ClientProtocol)?
    private let address: TrafficAddress
    private var first: [UInt8] = []
    private var isShuttingDown: Bool = false

    init(loop: GatewayLoop, descriptor: Int32, tls: TLSSession?, address: TrafficAddress) {
        (self.address, openedAt) = (address, loop.now)
        super.init(loop: loop, descriptor: descriptor, tls: tls, isConnecting: false)
    }

    /// The client for reports; it must not create `peer` during the handshake, which would lose the certificate.
    var lastClient: TrafficClient { speaker == nil ? TrafficClient(address: address) : peer.lastClient }

    /// Lets the requests under way finish, and then closes.
    func shutDown() {
        guard !isShuttingDown else { return }
        isShuttingDown = true
        speaker?.shutDown()
        wake()
        // A client that has just connected gets an answer that makes it connect again.
        if speaker == nil { loop.at(loop.now + .second) { [weak self] in if self?.speaker == nil { self?.close() } } }
    }

    /// Closes the connection, because the gateway needs the memory.
    func shed() {
        close()
        account()
    }

    // A client that does not read is not read either, so that it cannot pile up answers to pings and settings.
    override var appetite: Int { isReading && unsentBytes == 0 ? 64 << 10 : 0 }

    override var isFinished: Bool { speaker?.isFinished ?? false }

    override func receive(_ bytes: UnsafeRawBufferPointer) {
        if let speaker { return speaker.receive(bytes) }
        first += bytes
        guard first.count >= Self.preface.count else { return }
        let speaker: any ClientProtocol =
            first.starts(with: Self.preface) ? HTTP2Connection(self) : HTTP1Connection(self)
        self.speaker = speaker
        first.withUnsafeBytes(speaker.receive)
        first = []
        if isShuttingDown { speaker.shutDown() }
    }

    override func produce(into output: inout ByteQueue) { speaker?.produce(into: &output, limit: Self.batch) }

    override func flushed() { account() }

    override func ended() {
        if let speaker = speaker.take() {
            speaker.closed()
        }
        account()
        if let tlsFailure, tls?.isEstablished == false { loop.clients.noteFailure(tlsFailure, of: address) }
        loop.clients.remove(self)
    }

    private func account() {
        let bytes = endReason == nil ? bufferedBytes + unsentBytes : 0
        guard bytes != chargedBytes else { return }
        loop.calls.bufferedBytes += bytes - chargedBytes
        chargedBytes = bytes
    }
}
