import Model

/// Which wave takes which cluster.
struct WaveDivision {
    let waves: [Wave]

    /// The clusters, the least important first.
    static func ranked(_ clusters: [EtcdCluster]) -> [EtcdCluster] {
        let ranks: [(Int, Int, Int64, String)] = clusters.map(rank)
        return clusters.indices.sorted { ranks[$0] < ranks[$1] }.map { clusters[$0] }
    }

    /// A label that is no number counts as most important, because a user cared to set it.
    private static func rank(_ cluster: EtcdCluster) -> (Int, Int, Int64, String) {
        let importance: Int = cluster.metadata.labels[EtcdRollout.importanceLabel].map { Int($0) ?? .max } ?? 0
        let size: Int64 = cluster.status.members.compactMap(\.dbSize?.bytes).max() ?? 0
        return (importance, cluster.status.members.count, size, cluster.displayName)
    }

    /// A digest of the names, the selectors and the percentages.
    var digest: String {
        let parts: [Value] = waves.map { wave in
            var part: Wave = Wave(name: wave.name, percent: wave.percent, atOnce: 1)
            part.selector = wave.selector
            return part.encoded
        }
        return PacedChange.digest(parts.map(\.json).joined())
    }

    /// The waves without clusters.
    var empty: [WaveStatus] {
        waves.map { wave in
            var own: WaveStatus = WaveStatus()
            own.name = wave.name
            return own
        }
    }

    /// The first wave whose selector a cluster matches.
    func wave(byLabelsOf cluster: EtcdCluster) -> Int? {
        waves.firstIndex { wave in
            !wave.selector.isEmpty && wave.selector.allSatisfy { cluster.metadata.labels[$0.key] == $0.value }
        }
    }

    /// The waves of ranked clusters, by `NAMESPACE/NAME`; a cluster that no wave covers is missing.
    func places(of clusters: [EtcdCluster]) -> [String: Int] {
        var places: [String: Int] = [:]
        for cluster in clusters { places[cluster.displayName] = wave(byLabelsOf: cluster) }
        let shared: [String] = clusters.map(\.displayName).filter { places[$0] == nil }
        var rest: ArraySlice<String> = shared[...]
        for (index, wave) in waves.enumerated() where wave.selector.isEmpty {
            let covered: Int = (shared.count * (wave.percent ?? 100) + 99) / 100
            // In a small fleet, every wave gets a cluster while there is one.
            let own: ArraySlice<String> = rest.prefix(max(1, covered - rest.startIndex))
            for name in own { places[name] = index }
            rest = rest.dropFirst(own.count)
        }
        return places
    }
}
