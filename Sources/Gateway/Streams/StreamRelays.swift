import Traffic

/// Creates the relay of a stream.
enum StreamRelays {
    static func make(for call: Call) -> any StreamRelay {
        switch call.method {
        case .leaseKeepAlive: KeepAliveRelay()
        case .observe: ObserveRelay()
        default: WatchRelay(history: call.loop.history)
        }
    }
}

extension StreamRelay {
    func prepareMove(_ call: Call) -> Bool { true }
    func detached(_ call: Call) {}
    func refresh(_ call: Call) {}
    func willEnd(_ call: Call) {}
    func tick(_ call: Call) {}
    var watchCount: Int { 0 }
}
