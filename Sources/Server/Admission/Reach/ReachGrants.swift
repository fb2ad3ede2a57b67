import Model

/// What a record may reach outside its namespace, as the API notes it in an annotation.
///
/// The API sets the annotation when a user whose rights end at some namespaces writes the record. A record without it
/// comes from the controller, from a user with rights in all namespaces or from an earlier release, and has no limit.
struct ReachGrants: Sendable, Equatable {
    /// The annotation, whose value is a JSON list of grants.
    static let key: String = "lodestone.dev/reach"
    /// The value with which an administrator lifts the limit.
    static let everything: String = "all"

    var entries: Set<String> = []

    /// The grants in the value of the annotation; nil if the record has no limit.
    ///
    /// An invalid value grants nothing.
    static func limit(_ text: String?) -> ReachGrants? {
        guard let text, text != everything else { return nil }
        return ReachGrants(entries: Set(((try? Value(json: text))?.array ?? []).compactMap(\.string)))
    }

    /// The value of the annotation.
    var text: String { Value.array(entries.sorted().map { .string($0) }).json }

    func allows(_ right: ReachRight) -> Bool { entries.contains(right.grant) }
}
