import Inspectors
package import Model

/// What a person has to do after the restore of a controller, as text and as a document.
package struct RestoredFleet {
    /// The restored records, and what the backup and this machine show.
    package struct Facts {
        /// The options of the former controller.
        package var arguments: [String] = []
        /// The names of the options for the place of records and keys, each of which has a value.
        package var placeOptions: [String] = []
        /// Whether the records were in etcd.
        package var wasShared: Bool = false
        package var held: [(kind: Kind, metadata: ObjectMeta)] = []
        package var clusters: [EtcdCluster] = []
        package var backups: [EtcdBackup] = []
        package var releases: [String] = []
        package var isDirectory: (_ path: String) -> Bool = { _ in false }
        package var holdsData: (_ memberDirectory: String) -> Bool = { _ in false }

        package init() {}
    }

    private let start: ShellCommand
    private var clusters: [(metadata: ObjectMeta, way: ClusterReturn)] = []
    private let held: [(reason: String, release: ShellCommand)]
    private var notes: [String] = []

    /// `data` is the directory in which the controller will run.
    package init(_ facts: Facts, in data: String) {
        start =
            "lodestone controller --data-dir \(data) \(Self.portable(facts.arguments, without: facts.placeOptions))"
            as ShellCommand
        held = facts.held.map {
            ($0.metadata.annotations[ObjectMeta.heldKey] ?? "", StoppedWork.release($0.kind, $0.metadata))
        }
        let all: [EtcdCluster] = facts.clusters
        let good: [EtcdBackup] = facts.backups.filter { $0.status.phase == .succeeded }
        let backups: [[String]: [EtcdBackup]] = Dictionary(grouping: good) {
            [$0.metadata.namespace, $0.spec.clusterRef.name, $0.status.incarnation]
        }
        for cluster in all where !cluster.isDrill && cluster.metadata.deletionTimestamp == nil {
            let (namespace, name): (String, String) = (cluster.metadata.namespace, cluster.metadata.name)
            let homes: String = "\(data)/members/\(namespace)/\(name)/\(cluster.status.incarnation)"
            let present: [String] = cluster.hostedMembers.map(\.name).filter { facts.holdsData("\(homes)/\($0)") }
            let way: ClusterReturn = ClusterReturn(
                of: cluster, present: Set(present),
                hasBackup: backups[[namespace, name, cluster.acceptedIncarnation]] != nil)
            clusters.append((cluster.metadata, way))
        }
        for path in Set(good.compactMap(\.status.storage?.path)).sorted() where !facts.isDirectory(path) {
            notes.append("Backups were in \(path), which this machine lacks. Mount or copy it before you restore.")
        }
        if !facts.releases.isEmpty, !facts.isDirectory("\(data)/releases") {
            notes.append(
                "The backup has no archives of etcd. Add them again with \"lodestone etcd add\": "
                    + facts.releases.joined(separator: ", "))
        }
        if facts.wasShared {
            notes.append(
                "The records were in etcd, and are in a file now. For several controllers, run \"lodestone store move "
                    + "--to etcd\" with an empty etcd or another --store-prefix.")
        }
    }

    private static func portable(_ arguments: [String], without options: [String]) -> [String] {
        let names: [String] = options.map { "--\($0)" }
        return zip([""] + arguments, arguments).filter { former, word in
            !names.contains(former) && !names.contains(String(word.prefix { $0 != "=" }))
        }.map(\.1)
    }

    package var lines: [String] {
        var lines: [String] = ["", "Start the controller. With the options of the former one:", "  \(start.line)"]
        for (state, title) in [(ClusterReturn.State.takenOver, "It takes over"), (.lost, "Restore")] {
            if clusters.contains(where: { $0.way.state == state }) { lines += ["", "\(title) these clusters:"] }
            for (metadata, way) in clusters where way.state == state {
                lines.append("  \(metadata.namespace)/\(metadata.name): \(way.message)")
                lines += way.commands.map { "    \($0.line)" }
            }
        }
        if !held.isEmpty {
            lines += ["", "These records are held. Release each one only if its work did not end after the backup:"]
            lines += held.map { "  \($0.release.line)   # \($0.reason)" }
        }
        return lines + (notes.isEmpty ? [] : [""] + notes)
    }

    package var document: Value {
        let items: [Value] = clusters.map { metadata, way in
            [
                "namespace": .string(metadata.namespace), "name": .string(metadata.name),
                "state": .string(way.state.rawValue), "commands": way.commands.map(\.line).encoded,
            ]
        }
        return [
            "start": .string(start.line), "clusters": items.encoded, "held": held.map(\.release.line).encoded,
            "notes": notes.encoded,
        ]
    }
}
