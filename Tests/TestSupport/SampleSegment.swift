package import Archive
import Crypto
import Etcd

/// A segment of a change log, written as docs/developers/stored-formats.md describes it.
///
/// Each revision is one write, which was received one second after the former one.
package struct SampleSegment: Sendable {
    package let name: LogSegmentName
    package let bytes: [UInt8]

    /// Creates the segment; a note about a lease has the time to live 0 if the lease has ended.
    ///
    /// `caughtUpAt` is the second at which all changes were read from the history; `shift` is added to the other seconds.
    package init(
        of cluster: ClusterIncarnation, after: Int64, through: Int64, valueSize: Int = 20, caughtUpAt: Int64? = nil,
        shift: Int64 = 0,
        leases: [(id: Int64, revision: Int64, seconds: Int64)] = []
    ) {
        var writer = ProtobufWriter()
        writer.message(1) { header in
            header.uint64(1, 7)
            header.string(2, cluster.incarnation)
            header.int64(3, after)
        }
        for revision in (after + 1)...through {
            writer.message(2) { change in
                change.int64(1, revision)
                change.int64(2, (caughtUpAt ?? revision + shift) * 1000)
                change.bool(5, caughtUpAt != nil)
                change.message(3) { write in
                    write.string(1, "/sample/\(revision)")
                    write.int64(2, revision)
                    write.int64(3, revision)
                    write.int64(4, 1)
                    write.bytes(5, SampleBytes.make(valueSize, seed: UInt64(revision)))
                }
            }
        }
        for lease in leases {
            writer.message(3) { note in
                note.int64(1, lease.id)
                note.int64(2, lease.revision)
                note.int64(3, lease.seconds)
                note.bool(4, lease.seconds == 0)
            }
        }
        writer.message(4) { footer in
            footer.int64(1, through)
            footer.int64(2, through - after)
            footer.int64(3, (caughtUpAt ?? through + shift) * 1000 + 500)
        }
        let content = Array("lodestone-log 1\n".utf8) + writer.bytes
        (name, bytes) = (LogSegmentName(after: after, through: through), content + SHA256.hash(content))
    }
}
