import Manifests
import Model
import Testing

@testable import Client

struct ReadinessTests {
    /// The kind, the spec, the status and reason of Ready, the rest of the status, and the expected state.
    private static let cases: [[String]] = [
        ["ec", "", "True AllMembersServe", "phase: Running", "ready"],
        ["ec", "", "Unknown NoEvidence", "phase: Unknown", "pending"],
        ["ec", "", "False WaitingForWave", "phase: Running", "pending"],
        ["ec", "hibernated: true", "False Hibernated", "phase: Hibernated", "resting"],
        ["ec", "hibernated: true", "False Hibernating", "phase: Running", "pending"],
        ["ec", "", "False Hibernated", "phase: Hibernated", "pending"],
        ["ec", "paused: true", "False Paused", "phase: Pending", "resting"],
        ["ec", "paused: true", "False QuorumLost", "phase: QuorumLost", "pending"],
        ["ec", "", "False Retired", "phase: Retired, retirement: {state: Stopped}", "resting"],
        ["ec", "", "False Restoring", "phase: Standby, restore: {phase: Following}", "resting"],
        ["ec", "", "False Restoring", "phase: Restoring, restore: {phase: Fetching}", "pending"],
        ["ec", "", "False BackupDamaged", "phase: Failed, restore: {phase: Failed}", "failed"],
        ["ec", "", "False SecretMissing", "phase: Failed", "pending"],
        ["eb", "", "True BackupSucceeded", "phase: Succeeded", "ready"],
        ["eb", "", "Unknown Pending", "phase: Running", "pending"],
        ["eb", "", "False BackupFailed", "phase: Failed", "failed"],
        ["em", "", "False AwaitingApproval", "phase: Ready", "resting"],
        ["em", "", "False CutOverPending", "phase: Ready", "pending"],
        ["em", "paused: true", "False Replaying", "phase: Replaying", "resting"],
        ["em", "paused: true", "False EndsDiffer", "phase: Replaying", "pending"],
        ["em", "", "False RisksNotAccepted", "phase: Ready", "failed"],
        ["em", "", "False Failed", "phase: Failed", "failed"],
        ["er", "", "False ApprovalNeeded", "phase: Waiting", "resting"],
        ["er", "", "False WindowClosed", "phase: Waiting", "pending"],
        ["er", "", "False NothingChanged", "phase: Completed", "resting"],
        ["er", "", "False ClustersFailed", "phase: Completed", "failed"],
        ["er", "", "False ChangeFailed", "phase: Stopped", "failed"],
        ["eg", "", "False ClusterHibernated", "", "resting"],
        ["eg", "", "False ClusterRetired", "", "pending"],
        ["en", "suspend: true", "Unknown Suspended", "", "resting"],
        ["en", "", "Unknown NothingSent", "", "pending"],
    ]

    private func state(_ row: [String], generation: Int) throws -> String {
        let kind = try #require(RegisteredKind.named(row[0])).kind
        let ready = row[2].split(separator: " ")
        let required = ["eb": "clusterRef: {name: a}, ", "em": "sourceRef: {name: a}, destinationRef: {name: b}, "]
        let text = """
            metadata: {name: x, generation: \(generation)}
            spec: {\(required[row[0]] ?? "")\(row[1])}
            status: {conditions: [{type: Ready, status: "\(ready[0])", reason: \(ready[1]), observedGeneration: 2}], \(row[3])}
            """
        return switch try Readiness(of: try YAML.documents(Array(text.utf8))[0], kind) {
        case .ready: "ready"
        case .resting: "resting"
        case .pending: "pending"
        case .failed: "failed"
        }
    }

    @Test("Each kind is judged by the status of its current generation", arguments: cases)
    func kinds(row: [String]) throws {
        #expect(try state(row, generation: 2) == row[4])
        #expect(try state(row, generation: 3) == (row[0] == "eb" && row[4] == "failed" ? "failed" : "pending"))
    }

    @Test("A kind without a status only has to exist, and a record without one is not ready")
    func existence() throws {
        #expect(try Readiness(of: ["metadata": [:]], Secret.kind) == .ready("exists"))
        #expect(try !Readiness(of: ["metadata": [:]], EtcdCluster.kind).isReached)
        #expect(try !Readiness(of: .none, Secret.kind).isReached)
        #expect(try !Readiness(of: ["metadata": ["deletionTimestamp": "2026-01-01T00:00:00Z"]], Secret.kind).isReached)
    }
}
