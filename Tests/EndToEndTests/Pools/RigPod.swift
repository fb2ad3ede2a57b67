import Model

/// A Pod as the API server has it.
struct RigPod {
    let document: Value

    /// The name of the Pod, the claim and the Secret of a member.
    static func name(of member: MemberStatus) -> String { member.host }

    var uid: String { document[path: "metadata", "uid"]?.string ?? "" }
    var node: String { document[path: "spec", "nodeName"]?.string ?? "" }
    var address: String { document[path: "status", "podIP"]?.string ?? "" }
    var isDeleted: Bool { document[path: "metadata", "deletionTimestamp"] != nil }
    /// The spec of the container with the agent.
    var agent: Value { document[path: "spec", "containers"]?.array?.first ?? [:] }

    /// Whether Services send clients to it.
    var isReady: Bool {
        let conditions = document[path: "status", "conditions"]?.array ?? []
        return !isDeleted && conditions.contains { $0["type"] == "Ready" && $0["status"] == "True" }
    }
}
