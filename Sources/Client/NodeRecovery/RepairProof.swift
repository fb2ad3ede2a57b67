import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading
import Observers

/// Reads the evidence for the ``MemberProof`` of a repaired member from that member and from its peers.
struct RepairProof {
    /// A member with the clients that ask it; one that was not seen to serve has none, and is asked at its peer port.
    private struct Asked: Sendable {
        let sighting: PeerSighting
        let client: EtcdClient?
        let anonymous: EtcdClient?
        let survey: PeerSurvey

        init(_ sighting: PeerSighting, _ survey: PeerSurvey) throws {
            self.sighting = sighting
            self.survey = survey
            client = try sighting.servingURL.map { try survey.client(at: $0) }
            anonymous = try sighting.servingURL.map { try survey.client(at: $0, isAnonymous: true) }
        }

        /// Nil if the member shows it only to a user.
        func revision() async -> Int64? { try? await client?.status().header.revision }

        /// The revision after the member has applied all committed entries; it waits for that before it checks the user.
        func currentRevision() async -> Int64? {
            do throws(EtcdError) {
                return try await anonymous?.latestRevision()
            } catch {
                return error.isDenial ? await revision() : nil
            }
        }

        /// The hash at a revision, where 0 is the latest one.
        func hash(at revision: Int64) async -> KeyspaceHash? {
            if let answer = try? await client?.hashKV(revision: revision, timeout: .seconds(300)) {
                return KeyspaceHash(answer, at: revision == 0 ? answer.header.revision : revision)
            }
            guard let url = sighting.member.peerAddresses.first else { return nil }
            return await survey.hash(atPeerPort: url, revision: revision, timeout: .seconds(300))
        }
    }

    let facts: NodeFacts
    let group: ServingGroup
    let survey: PeerSurvey

    /// A change of the leader or a compaction can spoil an attempt.
    private static let attempts: Int = 3

    /// Asks the members; it changes no key and no revision.
    func read(expecting expected: MemberProof.Figures, triesWrite: Bool) async throws -> MemberProof {
        var proof: MemberProof = MemberProof(
            of: facts.own.label, expected: expected, served: MemberProof.Figures(), write: .failed("it does not serve"))
        guard let seen = group.sightings.first(where: { $0.member.matches(facts.own) }) else { return proof }
        let own: Asked = try Asked(seen, survey)
        let others: [PeerSighting] = others(beside: seen).filter { !facts.outvoted.contains($0.member.name) }
        // The leader comes last, because hashing stops a member's writes.
        let peers: [Asked] = try (others.filter { !$0.isLeader } + others.filter(\.isLeader)).map {
            try Asked($0, survey)
        }
        defer {
            for asked in peers + [own] {
                asked.client?.close()
                asked.anonymous?.close()
            }
        }
        for peer in peers {
            proof.peers.append(MemberProof.Peer(peer.sighting.member.label, revisionBefore: await peer.revision()))
        }
        proof.write = triesWrite ? try await write(at: own) : .waived
        proof.served.cluster = seen.cluster
        proof.served.revision = await own.currentRevision()
        if proof.served.revision == nil { proof.served.revision = await own.hash(at: 0)?.revision }
        for (index, peer) in peers.enumerated() { proof.peers[index].revisionAfter = await peer.currentRevision() }
        await countKeys(at: own, &proof)
        if proof.flaw == .uncompared, await areRevisionsEnough(proof, own) { proof.peers = [] }
        for (index, peer) in peers.prefix(proof.peers.count).enumerated()
        where !proof.peers.contains(where: { $0.hasSameHash == true }) {
            let isIdle: Bool = proof.peers[index].revisionBefore == proof.peers[index].revisionAfter
            await compare(own, with: peer, at: isIdle ? 0 : proof.served.revision ?? 0, &proof.peers[index])
        }
        try Task.checkCancellation()
        return proof
    }

    /// A hash stops a serving peer for a time that grows with the database, so large members agree by their revisions.
    private func areRevisionsEnough(_ proof: MemberProof, _ own: Asked) async -> Bool {
        guard proof.write == .taken, proof.served.revision != nil,
            proof.peers.contains(where: { $0.revisionBefore != nil && $0.revisionAfter != nil }),
            let size = try? await own.client?.status().databaseSize
        else { return false }
        return HoldRule().objection(to: .hash(bytesInUse: Int64(size))) != nil
    }

    /// The serving peers; if this node reaches none at its client port, the other voters of the cluster.
    private func others(beside own: PeerSighting) -> [PeerSighting] {
        guard group.sightings.count == 1 else { return group.sightings.filter { $0 != own } }
        return group.members.filter { !$0.isLearner && $0.id != own.member.id }.map { PeerSighting(member: $0) }
    }

    private func write(at own: Asked) async throws -> MemberProof.Write {
        guard let client = own.anonymous else { return .failed("it does not serve") }
        var write: MemberProof.Write = await MemberProof.Write(at: client, timeout: .seconds(10))
        for _ in 1..<Self.attempts {
            guard case .failed = write else { break }
            try await Task.sleep(for: .seconds(1))
            write = await MemberProof.Write(at: client, timeout: .seconds(10))
        }
        return write
    }

    /// An idle cluster is asked for its latest revision, because etcd may refuse to hash at its compact revision by number.
    private func compare(_ own: Asked, with peer: Asked, at first: Int64, _ result: inout MemberProof.Peer) async {
        var revision: Int64 = first
        for _ in 0..<Self.attempts where result.hasSameHash == nil {
            let wanted: Int64 = revision
            async let ofPeer: KeyspaceHash? = peer.hash(at: wanted)
            let mine: KeyspaceHash? = await own.hash(at: wanted)
            let theirs: KeyspaceHash? = await ofPeer
            if let mine, let theirs {
                revision = min(mine.revision, theirs.revision)
                guard mine.revision == theirs.revision else { continue }
                result.ownHash = MemberProof.Hash(mine)
                result.hash = MemberProof.Hash(theirs)
            }
            revision = 0
            // A cancelled task fails after the comparison.
            if result.hasSameHash == nil { try? await Task.sleep(for: .seconds(1)) }
        }
    }

    /// Without a user, or after a compaction, the cluster ID has to do; it is a digest of the restored data.
    private func countKeys(at own: Asked, _ proof: inout MemberProof) async {
        guard proof.expected.keys != nil, let revision = proof.expected.revision else { return }
        do throws(EtcdError) {
            proof.served.keys = try await own.client?.count(
                .all, revision: revision, isSerializable: true, timeout: .seconds(120))
        } catch {
            if error.isDenial || error.code == .compacted { proof.expected.keys = nil }
        }
    }
}
