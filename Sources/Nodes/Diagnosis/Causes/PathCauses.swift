import Inspectors
import Model

extension FindingCode {
    /// A path in the settings of a member is in no volume of its Pod, or its Pod or unit hides it or makes it read-only.
    static let pathNotShared: FindingCode = "PathNotShared"
}

/// Finds the paths at which etcd does not see the files of the node.
struct PathCauses {
    let node: NodeSituation

    /// Whether the directory that was read as the member's data is not the one of etcd.
    var hidesData: Bool {
        node.machine.misplaced.contains { if case .readOnly = $0.flaw { false } else { $0.isData } }
    }

    var all: [NodeCause] { node.machine.misplaced.compactMap(cause) }

    private func cause(_ misplaced: MisplacedPath) -> NodeCause? {
        let step: String = misplaced.step(in: file, isPod: node.isStaticPod)
        if misplaced.losesData, node.runs {
            return node.cause(
                .pathNotShared, .critical, "\(misplaced.problem); etcd loses its data when it stops",
                remedy: """
                    Do not restart etcd or this machine yet. Save what it serves with "lodestone snapshot save". \(step) \
                    etcd then starts with the data of the node; "lodestone restore member" puts the saved data there.
                    """, .obstacle)
        }
        if case .apart = misplaced.flaw {
            return node.cause(
                .pathNotShared, .warning, "\(misplaced.problem), so Lodestone cannot read or replace it",
                remedy: "\(step)", .obstacle)
        }
        // An image can have a certificate of its own.
        if !misplaced.isData, node.serves, node.isStaticPod { return nil }
        return node.hindrance(.pathNotShared, misplaced.problem, steps: "\(step)")
    }

    private var file: String {
        switch node.machine.starter {
        case .staticPod(let manifest, _): manifest
        case .service(let unit), .server(let unit): "the unit \(unit)"
        case .unknown: node.settings
        }
    }
}
