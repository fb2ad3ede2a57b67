/// The history, the storage and the key that a trial restore tests.
public struct DrillSubject: Structure {
    public var incarnation: String = ""
    public var storages: [String] = []
    public var key: String = ""

    public init() {}

    public static let fields: [Field<DrillSubject>] = [
        Field("incarnation", \.incarnation, "The incarnation of the cluster."),
        Field("storages", \.storages, "The locations of the storages."),
        Field("key", \.key, "The Secret and the name of the key; empty without encryption."),
    ]

    /// Whether a trial restore of another subject says something about this one.
    package func includes(_ tested: DrillSubject) -> Bool {
        incarnation == tested.incarnation && key == tested.key && tested.storages.allSatisfy(storages.contains)
    }
}
