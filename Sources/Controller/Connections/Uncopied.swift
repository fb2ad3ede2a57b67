/// Keeps a record behind a reference, for a job that lasts: each of its closures and calls would hold kilobytes.
@propertyWrapper
final class Uncopied<Content: Sendable>: Sendable {
    let wrappedValue: Content

    init(wrappedValue: Content) { self.wrappedValue = wrappedValue }
}
