/// A value on the heap, which is copied only when one of several holders changes it.
///
/// The compiler writes the copy of a large structure field by field at every place that passes it on. A box makes each
/// of these places one instruction.
@usableFromInline
struct Box<Content: Sendable & Equatable>: Sendable, Equatable {
    /// Safe to share: only the single holder of a storage changes it.
    @usableFromInline
    final class Storage: @unchecked Sendable {
        /// Exclusive access to the box already covers its content.
        @usableFromInline @exclusivity(unchecked) var content: Content

        @usableFromInline
        init(_ content: Content) { self.content = content }
    }

    @usableFromInline var storage: Storage

    init(_ content: Content) { storage = Storage(content) }

    @inlinable var content: Content {
        _read { yield storage.content }
        _modify {
            if !isKnownUniquelyReferenced(&storage) { detach() }
            yield &storage.content
        }
    }

    @usableFromInline @inline(never)
    mutating func detach() { storage = Storage(storage.content) }

    @usableFromInline
    static func == (left: Box, right: Box) -> Bool {
        left.storage === right.storage || left.storage.content == right.storage.content
    }
}
