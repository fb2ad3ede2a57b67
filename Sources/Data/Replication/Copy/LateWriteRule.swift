internal import Etcd

/// Decides what happens to a key of the source that a client changed after the cut-over.
///
/// A write is copied only if no client of the destination has changed the key since. Everything else is a conflict,
/// which a person solves. Deletions are never copied: people also delete moved keys at the source to clean up, and the
/// destination may have the only copy.
struct LateWriteRule: Hashable {
    /// The last copied write of a key.
    struct Copied: Hashable {
        /// The revision of the source's write.
        var revision: Int64
        /// The revision that the copy has at the destination.
        var position: Int64
    }

    enum Decision: Hashable {
        /// Nothing: both clusters agree, or the destination had this write already.
        case same
        /// The destination gets the write.
        case carry
        /// Both clusters changed the key, or it was deleted only at the source.
        case conflict
    }

    /// The revision of the source at the cut-over.
    var frozen: Int64
    /// The revision of the destination at the cut-over; later changes are those of its clients.
    var settled: Int64
    /// The revision of the destination before the migration; unchanged keys belong to it.
    var base: Int64 = 0
    /// Whether keys that the destination had before the migration win.
    var keepsOwn = false

    /// Decides by the present states of a key at both clusters, which are nil if it does not exist.
    func decide(_ source: KeyValue?, _ present: KeyValue?, _ copied: Copied?) -> Decision {
        guard let source else {
            // Keys with a lease end by themselves.
            guard let present, present.lease == 0, present.modRevision > base else { return .same }
            // Other keys were created at the destination after the cut-over.
            return copied != nil || present.createRevision <= settled ? .conflict : .same
        }
        if present?.value == source.value { return .same }
        guard source.modRevision > max(frozen, copied?.revision ?? 0) else { return .same }
        guard let present else {
            let wasThere = source.createRevision <= max(frozen, copied?.revision ?? 0)
            // A lease that was not renewed at the destination has ended there.
            return wasThere && source.lease == 0 ? .conflict : .carry
        }
        if keepsOwn, present.modRevision <= base { return .same }
        return present.modRevision <= settled || present.modRevision == copied?.position ? .carry : .conflict
    }
}
