import Etcd
import Model
package import Transport

/// The URLs in the flags of a member, with etcd's defaults; those of Unix sockets are left out.
package struct MemberURLs: Sendable {
    package let listenPeer: [Endpoint]
    package let listenClient: [Endpoint]
    /// All that etcd opens at its start.
    package let listening: [Endpoint]
    /// Empty if the flag is not set.
    package let advertisedPeer: [Endpoint]
    package let advertisedClient: [Endpoint]

    package init(flags: [String: String]) {
        func urls(_ flag: String, or usual: String = "") -> [Endpoint] {
            (flags[flag] ?? usual).split(separator: ",").compactMap { try? Endpoint(url: String($0).trimmed) }
        }
        listenPeer = urls("listen-peer-urls", or: EtcdMember.defaultPeerURL)
        listenClient = urls("listen-client-urls", or: "http://localhost:2379")
        listening = listenPeer + listenClient + urls("listen-client-http-urls") + urls("listen-metrics-urls")
        advertisedPeer = urls("initial-advertise-peer-urls")
        advertisedClient = urls("advertise-client-urls")
    }
}
