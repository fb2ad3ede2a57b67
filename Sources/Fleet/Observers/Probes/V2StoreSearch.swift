import Etcd
package import Model
import Synchronization
package import Transport

/// Looks for one key in the v2 store of a member.
///
/// etcd lists only whole directories, and keeps those that have become empty. So the search goes down one directory at a
/// time, and later rounds read only the key that it has found.
package final class V2StoreSearch: Sendable {
    /// What shows that the store has keys: a key, or a directory that is too large to be searched.
    private struct Proof {
        let path: EtcdV2Path
        let isKey: Bool
        let end: ContinuousClock.Instant

        init(_ path: EtcdV2Path, isKey: Bool) { (self.path, self.isKey, end) = (path, isKey, .now + .seconds(3600)) }

        var content: V2StoreContent { .keys(below: "\(EtcdV2Path(components: Array(path.components.prefix(1))))") }
    }

    private static let mostListings: Int = 16
    private static let largestListing: Int = 1 << 20

    /// By the URL of the member.
    private let proofs: Mutex<[String: Proof]> = Mutex([:])

    package init() {}

    /// What the v2 store of a member holds; the store has users of its own, so no password is sent.
    package func content(at endpoint: Endpoint, timeout: Duration, on engine: HTTPEngine) async -> Evidence<
        V2StoreContent
    > {
        let now: ContinuousClock.Instant = .now
        let former: Proof? = proofs.withLock { $0[endpoint.url] }.flatMap { now < $0.end ? $0 : nil }
        if let former, !former.isKey { return .answered(former.content) }
        do throws(EtcdV2Error) {
            let proof: Proof? = try await search(endpoint, first: former?.path, until: now + timeout, on: engine)
            if proof != nil || former != nil {
                proofs.withLock { proofs in
                    proofs = proofs.filter { now < $0.value.end }
                    proofs[endpoint.url] = proof
                }
            }
            return .answered(proof?.content ?? .noKeys)
        } catch {
            switch error.code {
            case .disabled: return .answered(.noKeys)
            case .unauthorized: return .answered(.protected)
            default: return .failed(EvidenceFailure(error.code == .timeout ? .timeout : .other, error.message))
            }
        }
    }

    private func search(
        _ endpoint: Endpoint, first: EtcdV2Path?, until deadline: ContinuousClock.Instant, on engine: HTTPEngine
    ) async throws(EtcdV2Error) -> Proof? {
        var open: [EtcdV2Path] = [.root] + [first].compactMap(\.self)
        for _ in 0..<Self.mostListings {
            guard let path = open.popLast() else { return nil }
            let client: EtcdV2Client = EtcdV2Client(
                engine: engine, endpoint, timeout: max(.milliseconds(50), deadline - .now),
                maximumListingByteCount: Self.largestListing, sharesConnection: true)
            do throws(EtcdV2Error) {
                let node: EtcdV2Node = try await client.get(path).node
                if let key = ([node] + node.children).first(where: { !$0.isDirectory }) {
                    return Proof(key.path, isKey: true)
                }
                open += node.children.map(\.path).sorted { $1.bytes.lexicographicallyPrecedes($0.bytes) }
            } catch {
                if error.code == .tooLong { return Proof(path, isKey: false) }
                guard error.code == .keyNotFound else { throw error }
            }
        }
        // The directories that are left may have keys, and unknown is not empty.
        return open.last.map { Proof($0, isKey: false) }
    }
}
