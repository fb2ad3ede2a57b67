import Inspectors
import Model
import Testing

struct MemberProofTests {
    private static let figures = MemberProof.Figures(
        cluster: 7, revision: 30, keys: 20, hash: MemberProof.Hash(111, compactRevision: 30))

    private static func peer(_ name: String, _ before: Int64?, _ after: Int64?, hash: Int64? = 5, compacted: Int64 = 1)
        -> MemberProof.Peer
    {
        var peer = MemberProof.Peer(name, revisionBefore: before, revisionAfter: after)
        peer.ownHash = MemberProof.Hash(5, compactRevision: 1)
        peer.hash = hash.map { MemberProof.Hash($0, compactRevision: compacted) }
        return peer
    }

    private func proof(_ change: (inout MemberProof) -> Void) -> MemberProof {
        var proof = MemberProof(of: "n3", expected: Self.figures, served: Self.figures, write: .taken)
        change(&proof)
        return proof
    }

    @Test func eachFigureIsComparedAndNoneMayBeMissing() {
        let table: [(MemberProof, MemberProof.Flaw?)] = [
            (proof { _ in }, nil), (proof { $0.served.revision = 31 }, nil),
            (proof { $0.served.revision = 29 }, .behind), (proof { $0.served.cluster = 8 }, .otherCluster),
            (proof { $0.served.keys = 0 }, .otherContent),
            (proof { $0.served.hash = MemberProof.Hash(111, compactRevision: 29) }, .otherContent),
            (proof { $0.served.cluster = nil }, .unread), (proof { $0.served.revision = nil }, .unread),
            (proof { $0.served.keys = nil }, .unread), (proof { $0.served.hash = nil }, .unread),
            (proof { $0.write = .noSpace }, .noSpace), (proof { $0.write = .corrupt }, .corrupt),
            (proof { $0.write = .failed("no leader") }, .writeFailed("no leader")), (proof { $0.write = .waived }, nil),
        ]
        for (proof, flaw) in table { #expect(proof.flaw == flaw, "\(proof)") }
    }

    @Test func aMemberAgreesWithItsPeersByRevisionAndHash() {
        let table: [([MemberProof.Peer], MemberProof.Flaw?, standsAlone: Bool)] = [
            ([Self.peer("n1", 30, 30), Self.peer("n2", 28, 35, hash: nil)], nil, false),
            ([Self.peer("n1", nil, nil)], nil, false),
            ([Self.peer("n1", 52, 52), Self.peer("n2", 52, 52)], .differs(from: ["n1", "n2"]), true),
            ([Self.peer("n1", 20, 29)], .differs(from: ["n1"]), true),
            ([Self.peer("n1", 30, 30, hash: 6), Self.peer("n2", 30, 30)], .differs(from: ["n1"]), false),
            ([Self.peer("n1", 30, 30, hash: nil)], .uncompared, false),
            ([Self.peer("n1", 30, 30, hash: 6, compacted: 2)], .uncompared, false),
        ]
        for (peers, flaw, standsAlone) in table {
            let proof = proof { $0.peers = peers }
            #expect(proof.flaw == flaw && proof.standsAlone == standsAlone, "\(peers)")
        }
    }

    @Test func aMemberThatTakesNoWriteMayOnlyLag() {
        let proof = proof {
            $0.peers = [Self.peer("n1", 52, 52)]
            $0.write = .failed("timeout")
        }
        #expect(proof.flaw == .writeFailed("timeout"))
    }

    @Test func theProblemHasTheFiguresOfTheMemberItself() {
        let proof = proof { $0.peers = [Self.peer("n1", 52, 52)] }
        #expect(proof.problem == "n3 has other data at revision 30 than n1 at revision 52")
    }
}
