/// The pools in which the members of a cluster run.
extension EtcdClusterSpec {
    /// Why a field is refused beside a pool.
    static let notInPool: String = "does not apply to Pods; remove it, or the pool"

    /// The pool of the voting members; empty for machines.
    public var pool: String { placement?.pool ?? "" }

    /// The pool of the members that stay learners; empty for machines, or if there are none.
    public var learnerPool: String {
        guard let learners else { return "" }
        return learners.pool.isEmpty && learners.hostSelector.isEmpty ? pool : learners.pool
    }

    /// Lets the members run in a pool; nil changes nothing.
    public mutating func place(in pool: String?) {
        guard let pool else { return }
        placement = placement ?? ClusterPlacement()
        placement?.pool = pool
    }

    /// The fields that name a place on a machine.
    func poolProblems(at path: FieldPath) -> [FieldProblem] {
        let hasPods = !pool.isEmpty || !learnerPool.isEmpty
        let refused: [(String, String, Bool)] = [
            ("placement", "hostSelector", !pool.isEmpty && placement?.hostSelector.isEmpty == false),
            ("learners", "hostSelector", !learnerPool.isEmpty && learners?.hostSelector.isEmpty == false),
            ("storage", "walPath", hasPods && storage.walPath != nil),
            ("storage", "medium", hasPods && storage.medium == .memory),
        ]
        return refused.filter(\.2).map {
            FieldProblem(path.appending($0.0).appending($0.1), .forbidden, Self.notInPool)
        }
    }
}
