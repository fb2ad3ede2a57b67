import Model
import Testing

@testable import Plans

struct SealingStageTests {
    private static let now = BackupPlanTests.now
    private static let request = SealingRequest(at: now, includesFormerKeys: false)

    private var cluster = EtcdCluster()
    private var policy = BackupPolicy()

    init() {
        policy.encryption = BackupEncryption()
        (cluster.spec.backup, cluster.status.clusterID, cluster.status.incarnation) = (policy, "7", "7")
    }

    @discardableResult
    private mutating func take(_ job: SealingStage.Facts) -> [SealingStage.Effect] {
        var pass = ClusterPass(over: cluster, at: Self.now)
        let step = SealingStage.step(cluster, job, in: &pass)
        cluster = step.record
        return step.effects
    }

    /// Takes a result, and returns the condition.
    private mutating func take(answering request: SealingRequest? = nil, _ change: (inout Exposure) -> Void) -> String?
    {
        var found = Exposure(in: "directory /a")
        change(&found)
        take(.running(SealingResult(by: policy, answering: request, [found])))
        return cluster.status.conditions[.encrypted].map { "\($0.status.rawValue) \($0.reason)" }
    }

    @Test("A storage that does not answer is never encrypted, and does not end a finding")
    mutating func conditions() {
        func silent(_ found: inout Exposure) { (found.doubt, found.isListed) = ("it is silent", false) }
        let effects = take(.absent)
        #expect(effects == [.start])
        let seen = [take(silent), take { $0.versions = 1 }, take(silent), take { _ in }]
        #expect(seen == ["Unknown StorageUnavailable", "False PlainObjects", "False PlainObjects", "True Encrypted"])
    }

    @Test("Only the result for the present policy and request answers that request")
    mutating func answer() {
        cluster.metadata.annotations[SealingRequest.key] = Self.request.text
        let earlier = take { _ in }
        policy.compression = .none
        let outdated = take(answering: Self.request) { _ in }
        #expect(earlier == nil && outdated == nil && SealingRequest(of: cluster) != nil)
        cluster.spec.backup = policy
        let answer = take(answering: Self.request) { $0.sealing.leave(1, because: "it is locked") }
        #expect(answer == "True SealingIncomplete" && SealingRequest(of: cluster) == nil)
    }

    @Test("A paused cluster keeps its request for later, and one without encryption loses it")
    mutating func unwanted() {
        _ = take { $0.objects = 1 }
        cluster.metadata.annotations[SealingRequest.key] = Self.request.text
        cluster.spec.paused = true
        #expect(SealingStage.request(of: cluster) == nil)
        cluster.spec.backup?.encryption = nil
        let effects = take(.running(nil))
        #expect(effects == [.end] && cluster.status.conditions.isEmpty && SealingRequest(of: cluster) == nil)
    }

    @Test("A former key shows until all objects are read without one, and fails only the request that is about it")
    mutating func formerKeys() throws {
        let found = [
            take { $0.keyDoubt = "denied" }, take { $0.withFormerKey = "/a/b" }, take { $0.keyDoubt = "denied" },
        ]
        #expect(found == ["True KeysUnknown", "True FormerKeys", "True FormerKeys"])
        let condition = try #require(cluster.status.conditions[.encrypted])
        #expect(Self.request.isMet(by: condition))
        #expect(!SealingRequest(at: Self.now, includesFormerKeys: true).isMet(by: condition))
        let last = take { _ in }
        #expect(last == "True Encrypted")
    }
}
