import Model
import Traffic

enum StreamRelays {
    static func make(for call: Call) -> any StreamRelay {
        switch call.method {
        case .leaseKeepAlive: KeepAliveRelay()
        case .observe: ObserveRelay()
        default: WatchRelay(history: call.loop.history)
        }
    }
}
