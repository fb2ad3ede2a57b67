import Inspectors
import Model
import Testing

/// A difference stays until a comparison refutes it.
struct EarlierVerdictTests {
    private typealias Base = ConsistencyInspectorTests

    /// The judgement of two equal rounds with these hashes; nil for a member that does not answer.
    private static func judge(_ hashes: [UInt32?]) -> Judgement {
        var observation = Base.observation(hashes.count)
        observation.rounds = [Base.round(50, hashes: hashes), Base.round(60, hashes: hashes)]
        for index in hashes.indices where hashes[index] == nil {
            observation.members[index].samples = [.failed(EvidenceFailure(.unreachable, "connection refused"))]
            observation.brackets = []
        }
        return Base.judge(observation)
    }

    /// The judgement after consecutive runs with these hashes.
    private static func judge(inTurn runs: [[UInt32?]]) -> Judgement {
        var last = Judgement(verdict: .unknown, message: "")
        for run in runs { last = judge(run).keepingVerdict(of: last.evidence, last.findings) }
        return last
    }

    private static func differing(_ judgement: Judgement) -> [String] {
        judgement.evidence.filter { $0.verdict == .diverged }.map(\.member)
    }

    @Test("An outvoted member that cannot be compared stays outvoted, with one finding")
    func unreachable() {
        let judgement = Self.judge(inTurn: [[9, 9, 8], [9, 9, nil], [9, 9, nil]])
        #expect(judgement.verdict == .diverged)
        #expect(Self.differing(judgement) == ["m3"])
        let finding = judgement.findings.first
        #expect(finding?.code == .hashesDiffer && finding?.members == ["m3"] && finding?.severity == .critical)
        #expect(finding?.message.hasSuffix("; not compared since") == true)
        #expect(finding?.message.components(of: "not compared since") == 1)
        #expect(judgement.message == finding?.message)
    }

    @Test("An outvoted member is cleared once it agrees, or once it has left the cluster")
    func cleared() {
        #expect(Self.judge(inTurn: [[9, 9, 8], [9, 9, nil], [9, 9, 9]]).verdict == .consistent)
        let gone = Self.judge(inTurn: [[9, 9, 8], [9, 9]])
        #expect(gone.verdict == .consistent && Self.differing(gone).isEmpty)
    }

    @Test("The successor of an outvoted member has its name and URL, but not its verdict")
    func replaced() {
        /// The third member, of which it is unknown whether it agrees, after it held different data.
        func second(id: String, before: String) -> Judgement {
            var (first, second) = (Self.judge([9, 9, 8]), Self.judge([9, 9, nil]))
            (first.evidence[2].id, second.evidence[2].id) = (before, id)
            return second.keepingVerdict(of: first.evidence, first.findings)
        }
        #expect(Self.differing(second(id: "b", before: "a")).isEmpty)
        #expect(Self.differing(second(id: "a", before: "a")) == ["m3"])
        // Earlier versions stored no ID, and a member that does not answer may have none.
        #expect(Self.differing(second(id: "b", before: "")) == ["m3"])
        let silent = second(id: "", before: "a")
        #expect(Self.differing(silent) == ["m3"] && silent.evidence[2].id == "a")
    }

    @Test("Without an observation the accusation stays, and the other members are unknown")
    func unobserved() {
        let first = Self.judge([9, 9, 8])
        let judgement = Judgement.unobserved("the members cannot be reached", remedy: "x")
            .keepingVerdict(of: first.evidence, first.findings)
        #expect(judgement.verdict == .diverged)
        #expect(judgement.evidence.map(\.verdict) == [.unknown, .unknown, .diverged])
        #expect(judgement.findings.map(\.code) == [.hashesDiffer, .notObserved])
    }

    @Test("Without a majority, a member is not disputed for differing from an outvoted one")
    func excused() {
        for runs in [[[9, 9, 8], [nil, 9, 8]], [[9, 9, 8], [nil, 9, 8], [nil, 9, 8]]] as [[[UInt32?]]] {
            let judgement = Self.judge(inTurn: runs)
            #expect(judgement.verdict == .diverged)
            #expect(Self.differing(judgement) == ["m3"])
        }
        // Two other members that differ while the outvoted one does not answer are both disputed.
        #expect(Self.differing(Self.judge(inTurn: [[9, 9, 8], [9, 7, nil]])) == ["m1", "m2", "m3"])
    }

    @Test("A member that is known only by its URL stays outvoted")
    func byAddress() {
        let first = Self.judge([9, 9, 8])
        var second = Self.judge([nil, nil, nil])
        for index in second.evidence.indices { second.evidence[index].member = second.evidence[index].endpoint }
        let judgement = second.keepingVerdict(of: first.evidence, first.findings)
        #expect(Self.differing(judgement) == ["http://127.0.0.1:3"])
        #expect(judgement.verdict == .diverged)
    }
}

extension String {
    /// How often another string occurs.
    fileprivate func components(of other: String) -> Int { ranges(of: other).count }
}
