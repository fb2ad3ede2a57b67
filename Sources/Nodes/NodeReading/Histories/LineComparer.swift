import Archive
package import Diagnosis
import Etcd
package import Model
import Threads

/// The states in a storage, as verified database files that last as long as this object.
package protocol StoredLine {
    func newestState() async throws -> String
    /// The state that one cluster had at a revision.
    func state(of cluster: ClusterID, at revision: Int64) async throws -> String
}

/// Compares the disk, the storage and serving clusters write by write; it changes none of them.
///
/// Of a serving cluster, it keeps the outline of one snapshot in the scratch directory.
///
/// A write is one revision, also one in the write-ahead log that etcd has denied to a user. If a compaction hides
/// writes, the change log is asked.
package final class LineComparer {
    private enum Content {
        case database(DatabaseOutline, tail: [RevisionChange])
        /// The end of the log of a member whose database cannot be read.
        case requests(LogTail, problem: String)
    }

    private let survey: NodeSurvey
    private let storage: (any StoredLine)?
    private let wishes: NodeWishes
    private let scratch: String
    /// The lines in the order in which they were read.
    private var contents: [(line: HistoryLine, content: Content)] = []

    /// The number of entries of a log that are looked for if its database is lost.
    private static let lastEntries: Int = 1000

    package init(survey: NodeSurvey, storage: (any StoredLine)?, wishes: NodeWishes, scratch: String) {
        self.survey = survey
        self.storage = storage
        self.wishes = wishes
        self.scratch = scratch
    }

    /// - Throws: `CancellationError`; any other failure is a result.
    package func measure(_ pair: LinePair, _ facts: NodeFacts) async throws -> MeasuredWrites {
        do {
            let own: Content = try await content(of: pair.line, facts)
            forgetIfOlder(pair, facts)
            guard case .database(let other, let otherTail) = try await content(of: pair.other, facts) else {
                return .failed("the database of this disk cannot be read")
            }
            return try await Self.compare(own, with: other, otherTail, facts.lines.isTailAcknowledged(in: pair, wishes))
        } catch {
            try Task.checkCancellation()
            return .failed("\(error)")
        }
    }

    /// Compares the disk with the state that the change log has for a revision; nil if it has none.
    package func askChangeLog(about pair: LinePair, at revision: Int64, _ facts: NodeFacts) async
        -> MeasuredWrites?
    {
        guard let cluster = facts.lines.cluster(of: .disk),
            let path = try? await storage?.state(of: cluster, at: revision),
            let file = try? DatabaseFile(path: path)
        else { return nil }
        return try? await Self.compare(
            try await content(of: .disk, facts), with: DatabaseOutline(file), [],
            facts.lines.isTailAcknowledged(in: pair, wishes))
    }

    /// Compares a disk whose database is verified with a database file.
    ///
    /// - Throws: `CancellationError`; any other failure is a result.
    package static func writes(of disk: MemberDisk, notIn database: String) async throws -> MeasuredWrites {
        do {
            let own: Content = try await BlockingTask.run { try read(disk, isVerified: true) }
            return try await compare(own, with: DatabaseOutline(try DatabaseFile(path: database)), [], true)
        } catch {
            try Task.checkCancellation()
            return .failed("\(error)")
        }
    }

    private static func compare(
        _ own: Content, with other: DatabaseOutline, _ otherTail: [RevisionChange], _ isAcknowledged: Bool
    ) async throws -> MeasuredWrites {
        try await BlockingTask.run {
            switch own {
            case .database(let outline, let tail):
                return .compared(
                    try HistoryComparison.writes(
                        of: outline, followedBy: tail, isTailAcknowledged: isAcknowledged, missingIn: other,
                        otherTail: otherTail))
            case .requests(let tail, let problem):
                let found: UnsharedWrites = try RequestSearch.writes(
                    of: tail, isAcknowledged: isAcknowledged, missingIn: other)
                return found.comparedRequests == 0 ? .failed(problem) : .compared(found)
            }
        }
    }

    /// A line that follows a serving cluster would seem to be ahead of an earlier snapshot of it.
    private func forgetIfOlder(_ pair: LinePair, _ facts: NodeFacts) {
        guard facts.lines.group(of: pair.line) == nil, facts.lines.group(of: pair.other) != nil,
            facts.lines.cluster(of: pair.line) == facts.lines.cluster(of: pair.other),
            let own = contents.firstIndex(where: { $0.line == pair.line }),
            let other = contents.firstIndex(where: { $0.line == pair.other }), other < own
        else { return }
        contents.remove(at: other)
    }

    private func content(of line: HistoryLine, _ facts: NodeFacts) async throws -> Content {
        if let known = contents.first(where: { $0.line == line }) { return known.content }
        let content: Content
        switch line {
        case .disk:
            if let own = facts.ownSighting, own.serves {
                content = try await snapshot(of: own)
            } else {
                let isVerified: Bool = facts.disk.revision != nil
                content = try await BlockingTask.run { [disk = survey.disk] in
                    try Self.read(disk, isVerified: isVerified)
                }
            }
        case .storage:
            guard let storage else { throw NodeFailure("no storage is named") }
            content = .database(DatabaseOutline(try DatabaseFile(path: try await storage.newestState())), tail: [])
        case .cluster:
            guard let member = facts.lines.witness(of: line) else {
                throw NodeFailure("the cluster no longer serves")
            }
            content = try await snapshot(of: member)
        }
        contents.append((line, content))
        return content
    }

    private func snapshot(of seen: PeerSighting) async throws -> Content {
        let client: EtcdClient = try survey.peers.client(at: seen.servingURL ?? "")
        defer { client.close() }
        // After a confirmed read, the member has all acknowledged writes; an alarm refuses the read after that.
        _ = try? await client.latestRevision()
        return .database(
            try await MemberSnapshot.outline(of: client, named: seen.member.label, scratch: scratch), tail: [])
    }

    private static func read(_ disk: MemberDisk, isVerified: Bool) throws -> Content {
        do throws(DatabaseError) {
            let (file, tail): (DatabaseFile, [RevisionChange]) = try disk.history()
            // This finds damage that the comparison could not distinguish from damage of the other line.
            if !isVerified { _ = try file.summary() }
            return .database(DatabaseOutline(file), tail: tail)
        } catch {
            try Task.checkCancellation()
            return .requests(LogTail(files: disk.logFiles, last: lastEntries), problem: "its database cannot be read")
        }
    }
}
