/// A value on the heap, which is copied only when one of several holders changes it.
///
/// The compiler writes the copy of a large structure field by field at every place that passes it on. A box makes each
/// of these places one instruction.
@usableFromInline @propertyWrapper
package struct Box<Content: Sendable>: Sendable {
    /// Safe to share: only the single holder of a storage changes it.
    @usableFromInline
    final class Storage: @unchecked Sendable {
        @usableFromInline let address: UnsafeMutablePointer<Content>

        @usableFromInline
        init(_ content: Content) {
            address = .allocate(capacity: 1)
            address.initialize(to: content)
        }

        deinit {
            address.deinitialize(count: 1)
            address.deallocate()
        }
    }

    @usableFromInline var storage: Storage

    init(_ content: Content) { storage = Storage(content) }

    @usableFromInline package init(wrappedValue: Content) { self.init(wrappedValue) }

    @usableFromInline package var wrappedValue: Content {
        get { content }
        _modify { yield &content }
    }

    /// Only for an `unsafeAddress` accessor of the box's holder, which the compiler keeps alive during the access.
    ///
    /// Do not use `_read` instead. Without optimisation, Swift 6.3 yields a copy of a large value and uses it after it
    /// was freed.
    @inlinable var address: UnsafePointer<Content> { UnsafePointer(storage.address) }

    @inlinable var content: Content {
        unsafeAddress { address }
        _modify {
            if !isKnownUniquelyReferenced(&storage) { detach() }
            yield &storage.address.pointee
        }
    }

    @usableFromInline @inline(never)
    mutating func detach() { storage = Storage(content) }
}

extension Box: Equatable where Content: Equatable {
    @usableFromInline
    package static func == (left: Box, right: Box) -> Bool {
        left.storage === right.storage || left.content == right.content
    }
}
