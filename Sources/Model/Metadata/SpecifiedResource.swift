/// A record with a desired state in `spec` and an observed state in `status`.
public protocol SpecifiedResource: Resource {
    /// The type of the desired state.
    associatedtype Spec: Structure
    /// The type of the observed state.
    associatedtype Status: Structure

    /// Holds `metadata`, `spec` and `status`; use these properties.
    var parts: RecordParts<Spec, Status> { get set }
}

extension SpecifiedResource {
    /// Standard object metadata.
    @inlinable public var metadata: ObjectMeta {
        _read { yield parts.metadata.content }
        _modify { yield &parts.metadata.content }
    }

    /// The desired state, which users write.
    @inlinable public var spec: Spec {
        _read { yield parts.spec.content }
        _modify { yield &parts.spec.content }
    }

    /// The observed state, which the controller writes.
    @inlinable public var status: Status {
        _read { yield parts.status.content }
        _modify { yield &parts.status.content }
    }
}

/// The three parts of a record, each in a box of its own, so that a new status shares the spec of the old record.
public struct RecordParts<Spec: Structure, Status: Structure>: Sendable, Equatable {
    @usableFromInline var metadata: Box<ObjectMeta> = Box(ObjectMeta())
    @usableFromInline var spec: Box<Spec> = Box(Spec())
    @usableFromInline var status: Box<Status> = Box(Status())

    /// Creates the parts with the default value of every field.
    public init() {}
}
