import Model

/// The schemas that every document has besides those of its kinds: the types of Kubernetes itself.
enum SchemaComponents {
    /// The prefix of the names, which are the same as in Kubernetes, so that its clients find them.
    private static let meta = "io.k8s.apimachinery.pkg.apis.meta.v1"

    static let status = "\(meta).Status"
    static let listMeta = "\(meta).ListMeta"
    static let deleteOptions = "\(meta).DeleteOptions"
    static let scale = "io.k8s.api.autoscaling.v1.Scale"

    static var all: Value.Members {
        [
            SchemaWriter.metadataName: SchemaWriter.openAPI(ObjectMeta.schema).merging(
                patch: ["description": "Standard object metadata."]),
            status: object(
                "The result of a request that returns no records.",
                [
                    ("apiVersion", text("The API version: v1.")), ("kind", text("The kind: Status.")),
                    ("metadata", ["type": "object", "description": "Always empty."]),
                    ("status", text("The outcome: Success or Failure.", ["Success", "Failure"])),
                    ("message", text("A description of the outcome for people.")),
                    ("reason", text("The reason of a failure, in one word.")), ("details", details),
                    ("code", integer("The HTTP status code.")),
                ]),
            listMeta: object(
                "The metadata of a list.",
                [
                    ("resourceVersion", text("The store revision of the list.")),
                    ("continue", text("The token for the next page; missing on the last page.")),
                    ("remainingItemCount", integer("The number of records after this page.")),
                ]),
            deleteOptions: object(
                "The options for deleting a record.",
                [
                    ("apiVersion", text("The API version.")), ("kind", text("The kind.")),
                    (
                        "dryRun",
                        [
                            "type": "array", "items": ["type": "string"],
                            "description": "All: return the result without changing anything.",
                        ]
                    ),
                    ("gracePeriodSeconds", integer("Accepted and ignored.")),
                    ("orphanDependents", ["type": "boolean", "description": "Whether to keep its dependents."]),
                    (
                        "preconditions",
                        object(
                            "The conditions that the record must meet.",
                            [("uid", text("The uid.")), ("resourceVersion", text("The resource version."))])
                    ),
                    (
                        "propagationPolicy",
                        text("What happens to its dependents.", ["Orphan", "Background", "Foreground"])
                    ),
                ]),
        ]
    }

    static var scaleSchema: Value {
        object(
            "The desired and the current number of members.",
            [
                ("apiVersion", text("The API version: autoscaling/v1.")), ("kind", text("The kind: Scale.")),
                ("metadata", SchemaWriter.metadata),
                (
                    "spec",
                    object("The desired state.", [("replicas", integer("The desired number of members."))])
                ),
                (
                    "status",
                    object(
                        "The current state.",
                        [
                            ("replicas", integer("The current number of members.")),
                            ("selector", text("Always empty, because members are not records and have no labels.")),
                        ])
                ),
            ])
    }

    static func list(of kind: Kind) -> Value {
        object(
            "A list of \(kind.name) records.",
            [
                ("apiVersion", text("The API group and version.")), ("kind", text("The kind: \(kind.name)List.")),
                ("metadata", ["allOf": [SchemaWriter.reference(to: listMeta)]]),
                (
                    "items",
                    [
                        "type": "array", "description": "The records.",
                        "items": SchemaWriter.reference(to: SchemaWriter.name(of: kind)),
                    ]
                ),
            ], required: ["items"])
    }

    private static var details: Value {
        let cause = object(
            "An invalid field.",
            [
                ("field", text("The path of the field.")), ("message", text("The problem.")),
                ("reason", text("The type of the problem, in one word.")),
            ])
        return object(
            "The record and the fields that caused the failure.",
            [
                ("name", text("The name of the record.")), ("group", text("The API group.")),
                ("kind", text("The kind or its plural.")), ("uid", text("The uid of the record.")),
                ("causes", ["type": "array", "items": cause, "description": "The invalid fields."]),
                ("retryAfterSeconds", integer("The number of seconds to wait before a retry.")),
            ])
    }

    private static func object(_ description: String, _ fields: [(String, Value)], required: [Value] = []) -> Value {
        var properties = Value.Members()
        for (name, schema) in fields { properties[name] = schema }
        var document: Value = [
            "type": "object", "description": .string(description), "properties": .object(properties),
        ]
        document["required"] = required.isEmpty ? nil : .array(required)
        return document
    }

    private static func text(_ description: String, _ words: [Value] = []) -> Value {
        var document: Value = ["type": "string", "description": .string(description)]
        document["enum"] = words.isEmpty ? nil : .array(words)
        return document
    }

    private static func integer(_ description: String) -> Value {
        ["type": "integer", "format": "int64", "description": .string(description)]
    }
}
