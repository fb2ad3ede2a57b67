import Model

@testable import Plans

/// What the controller knows of Kubernetes, like the `ObjectMirror` of each kind: the changes in their order, but late.
final class MirrorModel {
    /// How late the changes of each kind arrive.
    var lags: [PoolObject.Kind: Duration] = [:]
    /// Whether the API server does not answer.
    var isDown = false
    /// The kinds for which the API server answers with an empty list.
    var emptyKinds: [PoolObject.Kind] = []
    private var items: [PoolObject.Key: PoolObject] = [:]
    private var queue: [(time: Timestamp, key: PoolObject.Key, object: PoolObject?)] = []
    private let life: Life

    init(_ life: Life) { self.life = life }

    var nextEvent: Timestamp? { isDown ? nil : queue.map(\.time).min() }

    /// Whether the controller sees what is there.
    var isCurrent: Bool { queue.isEmpty && emptyKinds.isEmpty && !isDown }

    var objects: [PoolObject.Key: PoolObject] {
        emptyKinds.isEmpty ? items : items.filter { !emptyKinds.contains($0.key.kind) }
    }

    func sighting(of host: String) -> PodSighting {
        guard !isDown else { return .unknown }
        let state = emptyKinds.contains(.pod) ? nil : items[.init(.pod, host)]?.pod
        return state.map(PodSighting.found) ?? .missing(refusal: "")
    }

    func send(_ object: PoolObject?, as key: PoolObject.Key) {
        let last = queue.last { $0.key.kind == key.kind }?.time ?? life.now
        queue.append((max(last, life.now + (lags[key.kind] ?? .zero)), key, object))
    }

    /// Takes the changes that have arrived, or all for a new list; returns whether there was one.
    @discardableResult
    func receive(all: Bool = false) -> Bool {
        let due = queue.filter { all || !isDown && $0.time <= life.now }
        for change in due { items[change.key] = change.object }
        queue.removeAll { all || !isDown && $0.time <= life.now }
        return !due.isEmpty
    }
}
