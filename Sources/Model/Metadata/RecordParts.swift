/// The three parts of a record, each in a box of its own, so that a new status shares the spec of the old record.
///
/// Each record spells out its three accessors. A getter would copy the part, and with accessors in a protocol extension
/// Swift 6.3 crashes on optional chains such as `world.cluster?.spec.paused`.
@usableFromInline
struct RecordParts<Spec: Structure, Status: Structure>: Sendable, Equatable {
    @usableFromInline var metadata: Box<ObjectMeta> = Box(ObjectMeta())
    @usableFromInline var spec: Box<Spec> = Box(Spec())
    @usableFromInline var status: Box<Status> = Box(Status())
}
