/// One watch of a client, and how far the client has got.
final class RelayedWatch {
    let request: ClientWatchMessage.Creation
    /// The ID that the client knows; nil until the client has the confirmation.
    var clientID: Int64?
    /// The ID at the present member; nil until that member has confirmed the watch.
    var memberID: Int64?
    /// The client has all events up to this revision; nil while only the start of the request is known.
    ///
    /// It is the revision of an event or of a progress notice. The header of events can be ahead of them.
    var position: Int64?
    /// The present member repeats the events up to this revision.
    var repeatsThrough: Int64 = 0
    /// The revision at which the present member confirmed the watch.
    var confirmedAt: Int64 = 0
    /// From this answer to a progress request on, the answers of the present member include this watch.
    var firstProgress: Int = 0
    /// Whether the client has cancelled it, and waits for the confirmation.
    var isCancelled: Bool = false
    /// Whether it has ended as compacted; as in etcd, its ID stays in use until the client cancels it.
    var isCompacted: Bool = false
    /// Whether its start is a revision of a cluster that has been replaced.
    var isOfFormerHistory: Bool = false

    init(_ request: ClientWatchMessage.Creation) { self.request = request }

    var size: Int { ClientWatchMessage.create(request).size }

    /// Notes that the client has all events up to `revision`.
    func advance(to revision: Int64) {
        if revision >= position ?? request.start { position = revision }
    }

    /// Whether the member had this watch when it made its `count`th answer to a progress request.
    ///
    /// etcd queues confirmations and progress apart, so an answer can arrive after the confirmation of a later watch.
    /// It also leaves requests unanswered, so the count alone can lag for long.
    func isCovered(byProgress count: Int, at revision: Int64) -> Bool {
        count >= firstProgress || revision > confirmedAt
    }
}
