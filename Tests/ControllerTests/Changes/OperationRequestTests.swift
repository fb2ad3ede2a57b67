import Model
import Testing

@testable import Admission

/// Which requests for operations admission accepts.
struct OperationRequestTests {
    @Test(
        "A request that cannot be carried out is refused with the reason",
        arguments: [
            ("{", "is not JSON"), ("[]", "must be an object"), ("{}", "type must be given"),
            (#"{"type": "Restart", "state": "Failed"}"#, "unknown field \"state\""),
            (#"{"type": "Explode"}"#, "\"Explode\" is not supported"),
            (#"{"type": "Restart", "members": ["m-9"]}"#, "has no member \"m-9\"; its members are m-0, m-1, m-2"),
            (#"{"type": "MoveLeader", "members": ["m-1", "m-2"]}"#, "only one member can lead"),
            (#"{"type": "Disarm", "members": ["m-1"]}"#, "applies to the cluster"),
            (#"{"type": "Compact", "revision": 5, "keep": "1h"}"#, "exclude each other"),
            (#"{"type": "Compact", "revision": 0}"#, "revision 0 does not exist"),
            (#"{"type": "Restart", "revision": 5}"#, "apply only to Compact"),
        ])
    func refused(request: String, reason: String) throws {
        let problem = try #require(Self.problem(request))
        #expect(problem.contains(reason))
    }

    @Test("A request depends on the provider, the pause and the request before it")
    func conditions() {
        let request = #"{"id": "1", "type": "Restart"}"#
        #expect(Self.problem(request) == nil)
        #expect(
            Self.problem(request) { $0.spec.provider = .imported }?.contains("restart them where they run") ?? false)
        #expect(Self.problem(request) { $0.spec.paused = true }?.contains("spec.paused") ?? false)
        #expect(Self.problem(request) { $0.status.clusterID = "" }?.contains("not formed") ?? false)
        #expect(Self.problem(request, after: request) == nil)
        #expect(Self.problem(request, after: #"{"type": "Disarm"}"#)?.contains("another request waits") ?? false)
    }

    private static func problem(
        _ request: String, after former: String? = nil, _ change: (inout EtcdCluster) -> Void = { _ in }
    ) -> String? {
        var old = EtcdCluster()
        old.status.members = (0..<3).map { number in
            var member = MemberStatus()
            member.name = "m-\(number)"
            member.id = "\(number + 1)"
            return member
        }
        old.status.clusterID = "9"
        change(&old)
        old.metadata.annotations[EtcdCluster.operationKey] = former
        var new = old
        new.metadata.annotations[EtcdCluster.operationKey] = request
        return RecordRules.problem(ofRequestIn: new, replacing: old)?.message
    }
}
