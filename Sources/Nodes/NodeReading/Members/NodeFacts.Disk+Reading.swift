import Diagnosis
package import Etcd
import Model
import System

extension NodeFacts.Disk {
    /// Verifies the data; this blocks the thread.
    package init(reading disk: MemberDisk, stored: StoredMembers? = nil) {
        self.init(identity: disk.identity, members: (stored ?? disk.stored)?.members ?? [], text: "no database")
        guard File.exists(disk.database) else { return }
        do throws(DatabaseError) {
            let file: DatabaseFile = try DatabaseFile(path: disk.database, isLockIgnored: true)
            let summary: DatabaseSummary = try file.summary()
            let tail: LogTail = LogTail(files: disk.logFiles, after: try file.storedMembers().index)
            // etcd creates an empty database before it fails to start.
            guard !members.isEmpty || summary.revision > 1 else {
                text = "an empty database"
                return
            }
            (revision, pending, isWhole) = (summary.revision, tail.writes, !tail.isDamaged && !disk.isHeld)
            isUnstarted = tail.term == 1 && !tail.isDamaged
            text =
                "revision \(summary.revision)"
                + (tail.changes == 0 ? "" : " and \(tail.changes) later \(tail.changes == 1 ? "request" : "requests")")
                + (tail.isDamaged
                    ? "; the write-ahead log is damaged or missing"
                    : "; the log ends at term \(tail.term), index \(tail.index)")
        } catch {
            // From etcd 3.5 on, a first start that fails leaves a sound file without the bucket for keys.
            isUnused =
                error.code == .notADatabase && disk.logFiles.isEmpty
                && (try? DatabaseFile(path: disk.database, isLockIgnored: true)) != nil
            text = isUnused ? "an empty database" : "the database cannot be used (\(error.detail))"
        }
    }
}
