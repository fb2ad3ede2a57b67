internal import Etcd

/// Decides what happens to a key of the source that a client changed after the cut-over.
///
/// A write is copied only if no client of the destination has changed the key since. Everything else is a conflict,
/// which a person solves.
///
/// Moved keys are also deleted at the source to clean up, and the destination may have the only copy. So a deletion is
/// copied only if the history shows it as the only one of its revision, the key has no lease, and the deletions stay
/// within ``mostDeletions(of:)``.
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
        /// Both clusters changed the key, or its deletion at the source may be a clean-up.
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
    ///
    /// `deletion` is the revision at which a client has deleted the key; nil if it may have been a clean-up.
    func decide(_ source: KeyValue?, _ present: KeyValue?, _ copied: Copied?, deletion: Int64? = nil) -> Decision {
        guard let source else {
            // Keys with a lease end by themselves.
            guard let present, present.lease == 0, present.modRevision > base else { return .same }
            if let deletion {
                guard deletion > copied?.revision ?? 0 else { return .same }
                if isUntouched(present, copied) { return .carry }
            }
            // Other keys were created by a client of the destination.
            return present.createRevision <= copied?.position ?? settled ? .conflict : .same
        }
        if present?.value == source.value { return .same }
        guard source.modRevision > max(frozen, copied?.revision ?? 0) else { return .same }
        guard let present else {
            let wasThere = source.createRevision <= max(frozen, copied?.revision ?? 0)
            // A lease that was not renewed at the destination has ended there.
            return wasThere && source.lease == 0 ? .conflict : .carry
        }
        if keepsOwn, present.modRevision <= base { return .same }
        return isUntouched(present, copied) ? .carry : .conflict
    }

    /// Whether no client of the destination has changed a key.
    private func isUntouched(_ present: KeyValue, _ copied: Copied?) -> Bool {
        present.modRevision <= settled || present.modRevision == copied?.position
    }

    /// How many keys late deletions may take from the destination: half of the moved ones, from 1 to 100.
    static func mostDeletions(of movedKeys: Int64) -> Int { Int(min(100, max(1, movedKeys / 2))) }
}
