import Etcd
import Glibc
import Model
import TestSupport

@testable import Archive

extension ChangeLog {
    /// Replays the log onto a new copy of a snapshot, and returns the revision of the result.
    ///
    /// After an error the copy is removed, but no other file.
    func rebuild(through revision: Int64, from snapshot: DatabaseFile, to path: String) async throws -> Int64 {
        try writeFile(try readFile(snapshot.path), to: path)
        do {
            return try await replay(through: revision, onto: path, etcdVersion: "3.4.23").content.revision
        } catch {
            unlink(path)
            throw error
        }
    }

    /// The revision that the search of a plan finds for a time, in the log after the revision of a backup.
    func revision(
        at time: Timestamp, after base: Int64, knownThrough known: ChangeLogRecorder.Progress? = nil
    ) async throws -> Int64 {
        try await revision(at: time, after: base, in: try await index(), knownThrough: known)
    }

    /// The same in a given listing.
    func revision(
        at time: Timestamp, after base: Int64, in index: SegmentIndex, knownThrough known: ChangeLogRecorder.Progress?
    ) async throws -> Int64 {
        var stretch: TimeSearch.Stretch = TimeSearch.Stretch(
            index: index, start: base, end: LogSegmentName.reach(index.names, from: base))
        stretch.recorded.progress = known
        var search: TimeSearch = TimeSearch()
        let answer: TimeSearch.Answer = try await search.find(time, in: stretch, of: self)
        return try stretch.revision(at: time, by: answer, subject: "the change log of \(cluster)")
    }
}
