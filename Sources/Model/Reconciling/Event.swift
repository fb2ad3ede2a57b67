/// An event about a record (core/v1 `Event`).
public struct Event: Resource {
    public static let summary = "An event about a record, and how often it occurred."
    public static let kind = Kind(
        group: "", version: "v1", name: "Event", plural: "events", shortNames: ["ev"], isNamespaced: true,
        hasStatus: false)
    public var metadata = ObjectMeta()
    public var involvedObject = ObjectReference()
    public var reason = ""
    public var message = ""
    public var source = EventSource()
    /// When the event first occurred.
    public var firstTimestamp: Timestamp?
    public var lastTimestamp: Timestamp?
    public var count: Int64 = 1
    public var type = "Normal"
    /// The name of the reporting controller, in the newer event format.
    public var reportingComponent = ""
    /// The instance of the reporting controller, in the newer event format.
    public var reportingInstance = ""
    /// The time in the newer event format.
    public var eventTime: MicroTime?
    /// What the controller did, in the newer event format.
    public var action = ""
    /// A second record, if the event is about two.
    public var related: ObjectReference?
    /// The repetitions of the event, in the newer event format.
    public var series: EventSeries?

    public init() {}

    public static let fields: [Field<Event>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("involvedObject", \.involvedObject, "The record that the event is about."),
        Field("reason", \.reason, "The reason, in one word for programs."),
        Field("message", \.message, "The description of the event."),
        Field("source", \.source, "The component that reported the event."),
        Field("firstTimestamp", \.firstTimestamp, "When the event first occurred."),
        Field("lastTimestamp", \.lastTimestamp, "When the event last occurred."),
        Field("count", \.count, "How many times the event occurred.", .range(EventSeries.counts)),
        Field("type", \.type, "Normal or Warning."),
        Field("reportingComponent", \.reportingComponent, "The name of the reporting controller."),
        Field("reportingInstance", \.reportingInstance, "The instance of the reporting controller."),
        Field("eventTime", \.eventTime, "When the event occurred, to the microsecond."),
        Field("action", \.action, "What the reporting controller did or tried."),
        Field("related", \.related, "A second record, if the event is about two."),
        Field("series", \.series, "The repetitions of the event; not set if it occurred once."),
    ]

    public static let columns: [Column<Event>] = [
        Column("Last Seen", "The time since the event last occurred.", since: { record in record.lastTimestamp }),
        Column("Type", "Normal or Warning.") { record in .string(record.type) },
        Column("Reason", "The reason, in one word.") { record in .string(record.reason) },
        Column("Object", "The record that the event is about.") { record in
            .string("\(record.involvedObject.kind.lowercased())/\(record.involvedObject.name)")
        },
        Column("Count", "How many times the event occurred.", type: .integer, wide: true) { record in
            .integer(record.count)
        },
        Column("Message", "The description of the event.") { record in .string(record.message) },
    ]
}

/// A reference to the record that an event is about.
public struct ObjectReference: Structure, Hashable {
    public var kind = ""
    public var namespace = ""
    public var name = ""
    public var uid = ""
    public var apiVersion = ""
    public var resourceVersion = ""
    /// The field, if the event is about one field.
    public var fieldPath = ""

    public init() {}

    public init(to record: some Resource) {
        kind = type(of: record).kind.name
        apiVersion = type(of: record).kind.apiVersion
        namespace = record.metadata.namespace
        name = record.metadata.name
        uid = record.metadata.uid
    }

    public static let fields: [Field<ObjectReference>] = [
        Field("kind", \.kind, "The record's kind."),
        Field("namespace", \.namespace, "The record's namespace."),
        Field("name", \.name, "The record's name."),
        Field("uid", \.uid, "The record's UID."),
        Field("apiVersion", \.apiVersion, "The record's API group and version."),
        Field("resourceVersion", \.resourceVersion, "The resource version of the record when the event occurred."),
        Field("fieldPath", \.fieldPath, "The field, if the event is about one field."),
    ]
}

/// The component that reported an event.
public struct EventSource: Structure {
    public var component = ""
    public var host = ""

    public init() {}

    public static let fields: [Field<EventSource>] = [
        Field("component", \.component, "The controller."),
        Field("host", \.host, "The machine."),
    ]
}

public struct EventSeries: Structure {
    /// The numbers that clients can read: they use 32 bits, and fail to read a list with a larger number.
    static let counts = Int64(Int32.min)...Int64(Int32.max)

    public var count: Int64 = 0
    public var lastObservedTime: MicroTime?

    public init() {}

    public static let fields: [Field<EventSeries>] = [
        Field("count", \.count, "How many times the event occurred.", .range(counts)),
        Field("lastObservedTime", \.lastObservedTime, "When the event last occurred, to the microsecond."),
    ]
}
