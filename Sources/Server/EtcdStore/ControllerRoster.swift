public import Etcd
public import Model

/// The controllers that have ever shared the records, with the state that each one reports.
///
/// A state stays when the lease of its controller ends, so that the others know which controllers are missing.
public struct ControllerRoster: Sendable {
    private let election: LeaderElection
    private var log: EtcdCommitLog { election.log }

    /// Creates the roster of an election; nothing is sent yet.
    public init(_ election: LeaderElection) {
        self.election = election
    }

    /// Reads all controllers, by name.
    public func all() async throws(EtcdError) -> [ControllerState] {
        let (running, leader) = try await election.controllers()
        let pairs = try await log.endpoints.perform { (client) throws(EtcdError) in
            try await client.range(RangeRequest(log.keys.states), timeout: EtcdCommitLog.callLimit).keyValues
        }
        var states: [String: ControllerState] = [:]
        for pair in pairs {
            // Fields of a newer version are left out.
            var decoding = Decoding()
            guard let value = try? Value(json: pair.value), var state = ControllerState.decode(value, &decoding)
            else { continue }
            state.role = .missing
            states[state.name] = state
        }
        for controller in running {
            var state = states[controller.name] ?? ControllerState()
            (state.name, state.url, state.missingSince) = (controller.name, controller.url, nil)
            state.role = controller.name == leader ? .leader : .follower
            states[controller.name] = state
        }
        return states.values.sorted { $0.name < $1.name }
    }

    /// Stores the state of a controller; that of a missing one only while it is listed and does not run.
    public func store(_ state: ControllerState) async throws(EtcdError) {
        let key = log.keys.state(of: state.name)
        let conditions: [Compare] = [
            .isAbsent(log.keys.controller(named: state.name)), Compare(.key(key), .greater, .createRevision(0)),
        ]
        try await commit(
            Transaction(
                if: state.role == .missing ? conditions : [], then: [.put(PutRequest(key, state.encoded.jsonBytes))]))
    }

    /// Removes a controller from the roster; returns false if it runs.
    public func remove(_ name: String) async throws(EtcdError) -> Bool {
        try await commit(
            Transaction(
                if: [.isAbsent(log.keys.controller(named: name))],
                then: [.deleteRange(DeleteRangeRequest(.key(log.keys.state(of: name))))]))
    }

    @discardableResult
    private func commit(_ transaction: Transaction) async throws(EtcdError) -> Bool {
        // A repetition has the same result.
        try await log.endpoints.perform { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: EtcdCommitLog.callLimit)
        }.succeeded
    }
}
