import KeyRestore
import Model
import Report

/// The operations on a kind's records in OpenAPI.
///
/// kubectl reads a part of them: the parameter `fieldValidation` of PATCH shows that the server validates fields, and
/// the content types of PATCH are the supported ways to apply.
struct SchemaPaths {
    typealias Path = (path: String, operations: Value)

    private let kind: Kind
    private let name: String

    /// Returns the paths of a kind: its collections, a record, and the subresources of a record.
    static func paths(of kind: Kind) -> [Path] {
        let paths = SchemaPaths(kind: kind, name: SchemaWriter.name(of: kind))
        return paths.collections + paths.items
    }

    private var root: String { "/\(GroupVersion(of: kind).path)" }
    private var collection: String { "\(root)\(kind.isNamespaced ? "/namespaces/{namespace}" : "")/\(kind.plural)" }
    private var scope: [Value] { kind.isNamespaced ? [Self.inPath("namespace", "The namespace.")] : [] }
    private var itemScope: [Value] { scope + [Self.inPath("name", "The name of the record.")] }

    // MARK: Collections

    private var collections: [Path] {
        let list = operation(
            "list", "Lists records, in pages if a limit is set.", parameters: Self.selection + Self.paging,
            answer: SchemaWriter.reference(to: SchemaWriter.listName(of: kind)))
        let create = operation(
            "post", "Creates a record.", parameters: Self.writing, body: Self.body(reference), answer: reference,
            code: "201")
        var here: Value = ["get": list, "post": create, "parameters": .array(scope)]
        // All records of one namespace can be deleted at once, but not all namespaces.
        if kind != Namespace.kind {
            here["delete"] = operation(
                "deletecollection", "Deletes all selected records.",
                parameters: Self.selection + Self.removing,
                body: Self.body(SchemaWriter.reference(to: SchemaComponents.deleteOptions), isRequired: false),
                answer: SchemaWriter.reference(to: SchemaWriter.listName(of: kind)))
        }
        guard kind.isNamespaced else { return [(collection, here)] }
        return [
            (collection, here),
            (
                "\(root)/\(kind.plural)",
                ["get": list.merging(patch: ["operationId": .string("list\(kind.name)ForAllNamespaces")])]
            ),
        ]
    }

    // MARK: Records

    private var items: [Path] {
        let record: Value = [
            "get": operation("get", "Reads a record.", answer: reference),
            "put": operation(
                "put", "Replaces a record.", parameters: Self.writing, body: Self.body(reference), answer: reference),
            "patch": patch("", reference, creates: true),
            "delete": operation(
                "delete", "Deletes a record, or marks it for deletion if it has finalizers.", parameters: Self.removing,
                body: Self.body(SchemaWriter.reference(to: SchemaComponents.deleteOptions), isRequired: false),
                answer: ["anyOf": [SchemaWriter.reference(to: SchemaComponents.status), reference]]),
            "parameters": .array(itemScope),
        ]
        var paths: [Path] = [("\(collection)/{name}", record)]
        if kind.hasStatus { paths.append(part("status", "status", reference)) }
        if kind == EtcdCluster.kind {
            paths += [
                ("\(collection)/{name}/log", log), ("\(collection)/{name}/keys", keys),
                ("\(collection)/{name}/value", value), ("\(collection)/{name}/changes", changes),
                ("\(collection)/{name}/metrics", metrics), ("\(collection)/{name}/profiles", profiles),
                ("\(collection)/{name}/restore", restore), ("\(collection)/{name}/manifests", manifests),
                ("\(collection)/{name}/traffic", traffic), ("\(collection)/{name}/trends", trends),
                ("\(collection)/{name}/retention", retention),
            ]
        }
        if Scale.isOffered(by: kind) {
            paths.append(part("scale", "size", SchemaWriter.reference(to: SchemaComponents.scale)))
        }
        return paths
    }

    private var log: Value {
        let read = operation(
            "get", "Reads the logs of the members, sorted by time.", of: "log",
            parameters: [
                Self.inQuery("member", "The name of the member. Without it, each line begins with a name."),
                Self.inQuery("follow", "Whether to send new lines until the client leaves.", ["type": "boolean"]),
                Self.inQuery(
                    "gateway", "A gateway of the cluster, whose instances take the place of the members.",
                    ["type": "string"]),
                Self.inQuery("sinceSeconds", "The greatest age of a line.", ["type": "integer", "minimum": 1]),
                Self.inQuery("tailLines", "The number of newest lines.", ["type": "integer", "minimum": 0]),
            ], answer: ["type": "string"])
        return path(of: read, answering: "text/plain")
    }

    private var metrics: Value {
        let read = operation(
            "get", "Reads the metrics of a member, in the text format of Prometheus.", of: "metrics",
            parameters: [Self.inQuery("member", "The name of the member; it is required.")], answer: ["type": "string"])
        return path(of: read, answering: "text/plain")
    }

    private var traffic: Value {
        let read = operation(
            "get", "Reads who does what at the gateways. The names of keys need the right to get etcdclusters/keys.",
            of: "traffic", answer: SchemaWriter.openAPI(ClusterTraffic.schema))
        return ["get": read, "parameters": .array(itemScope)]
    }

    private var retention: Value {
        let policy = BackupRetention.fields.map {
            Self.inQuery($0.name, "A field of a policy that replaces spec.backup.retention in this answer.")
        }
        let read = operation(
            "get", "Reads which scheduled backups retention keeps and removes. It needs the right to list etcdbackups.",
            of: "retention", parameters: policy, answer: SchemaWriter.openAPI(RetentionReport.schema))
        return ["get": read, "parameters": .array(itemScope)]
    }

    private var trends: Value {
        let metrics = TrendMetric.allCases.map(\.rawValue).joined(separator: ", ")
        let read = operation(
            "get",
            "Reads the figures of the cluster over time, in bytes, seconds, processors, or as a rate per second.",
            of: "trends",
            parameters: [
                Self.inQuery("range", "The time up to now, between 1m and 720h. The default is 24h."),
                Self.inQuery("step", "The time of one value: whole minutes, or whole hours for a range above 24h."),
                Self.inQuery("metrics", "Some of these, separated by commas: \(metrics). The default is all."),
            ], answer: SchemaWriter.openAPI(ClusterTrends.schema))
        return ["get": read, "parameters": .array(itemScope)]
    }

    private var profiles: Value {
        let types = MemberProfile.allCases.map { Value.string($0.rawValue) }
        let read = operation(
            "get", "Reads a profile of a member for pprof. Without parameters, lists the profiles that were kept.",
            of: "profiles",
            parameters: [
                Self.inQuery("member", "The name of the member that takes a new profile."),
                Self.inQuery("profile", "The type of the new profile.", ["type": "string", "enum": .array(types)]),
                Self.inQuery("kept", "The name of a profile that the controller kept when it found a leak."),
            ], answer: ["type": "string"])
        return path(of: read, answering: "*/*")
    }

    /// The path of an operation whose answer is not JSON.
    private func path(of read: Value, answering type: String) -> Value {
        var read = read
        read["responses"] = (read["responses"] ?? [:]).merging(patch: [
            "200": ["content": ["application/json": nil, type: ["schema": ["type": "string"]]]]
        ])
        return ["get": read, "parameters": .array(itemScope)]
    }

    private var restore: Value {
        let post = operation(
            "connect", "Plans a restore of some keys or its undo; with confirm, carries out the plan.", of: "restore",
            body: Self.body(SchemaWriter.openAPI(KeyRestoreRequest.schema)),
            answer: SchemaWriter.openAPI(KeyRestoreReport.schema))
        return ["post": post, "parameters": .array(itemScope)]
    }

    private var manifests: Value {
        let reveal = Self.inQuery(
            "reveal", "Whether to include Secrets. It needs the right reveal.", ["type": "boolean"])
        let post = operation(
            "connect", "Reads Kubernetes objects of the past as manifests: objects, omitted and notes.",
            of: "manifests",
            parameters: [reveal], body: Self.body(SchemaWriter.openAPI(KeyRestoreRequest.schema)),
            answer: ["type": "object"])
        return ["post": post, "parameters": .array(itemScope)]
    }

    private var keys: Value {
        let read = operation(
            "get", "Reads a page of the keys in etcd, without their values. Keys are in base64url.", of: "keys",
            parameters: [
                Self.inQuery("prefix", "The beginning of the keys, in base64url."),
                Self.inQuery("after", "The last key of the previous page, in base64url."), Self.revision,
                Self.inQuery(
                    "limit", "The largest number of keys.",
                    ["type": "integer", "minimum": 1, "maximum": .integer(Int64(KeyQuery.mostKeys))]),
                Self.inQuery("delimiter", "The byte that ends the name of a directory, in base64url."),
            ] + Self.pastPoint, answer: SchemaWriter.openAPI(KeyPage.schema))
        return ["get": read, "parameters": .array(itemScope)]
    }

    private var value: Value {
        let formats = KeyFormat.allCases.map { Value.string($0.rawValue) }
        let read = operation(
            "get", "Reads the value of a key in etcd, or a part of it.", of: "value",
            parameters: [
                Self.inQuery("key", "The key, in base64url."), Self.revision,
                Self.inQuery(
                    "format", "The form of the value; without it, documents are YAML.",
                    ["type": "string", "enum": .array(formats)]),
                Self.inQuery("offset", "The position of the part.", ["type": "integer", "minimum": 0]),
                Self.inQuery(
                    "limit", "The largest part in bytes; 65536 if not given.", ["type": "integer", "minimum": 4]),
                Self.inQuery("history", "The largest number of earlier versions to list.", ["type": "integer"]),
                Self.inQuery("deleted", "Whether to return the last value of a deleted key.", ["type": "boolean"]),
                Self.inQuery(
                    "reveal", "Whether to show the values of Secrets. It needs the right reveal.",
                    ["type": "boolean"]),
                Self.inQuery("log", "Whether the history continues in the change log.", ["type": "boolean"]),
            ] + Self.pastPoint, answer: SchemaWriter.openAPI(KeyContent.schema))
        return ["get": read, "parameters": .array(itemScope)]
    }

    private var changes: Value {
        let number: Value = ["type": "integer", "minimum": 1]
        let read = operation(
            "get", "Reads a page of the keys that changed between two states, from the change log.", of: "changes",
            parameters: [
                Self.inQuery("since", "The time of the state before the changes."),
                Self.inQuery("sinceRevision", "The revision of the state before the changes.", number),
                Self.inQuery("until", "The time of the state after the changes; the end of the log if not given."),
                Self.inQuery("untilRevision", "The revision of the state after the changes.", number),
                Self.inQuery("incarnation", "The incarnation of the cluster; the present one if not given."),
                Self.inQuery("prefix", "The beginning of the keys, in base64url."),
                Self.inQuery("key", "The only key, in base64url."),
                Self.inQuery("kubernetesNamespace", "The namespace of the listed objects of Kubernetes."),
                Self.inQuery("kind", "The kind of the listed objects of Kubernetes."),
                Self.inQuery("after", "The last key of the previous page, in base64url."),
                Self.inQuery("limit", "The largest number of keys.", number),
                Self.inQuery(
                    "diff", "Whether to compare the values. It needs the right to read them.", ["type": "boolean"]),
                Self.inQuery(
                    "reveal", "Whether to show the values of Secrets. It needs the right reveal.", ["type": "boolean"]),
            ], answer: SchemaWriter.openAPI(ChangePage.schema))
        return ["get": read, "parameters": .array(itemScope)]
    }

    private static var pastPoint: [Value] {
        [
            inQuery("atTime", "The time of the state to read from backups and the change log."),
            inQuery("atRevision", "The revision of such a state.", ["type": "integer", "minimum": 1]),
            inQuery("backup", "The backup with the state, or from which the change log leads to it."),
            inQuery("incarnation", "The incarnation of the cluster; the present one if not given."),
        ]
    }

    private static var revision: Value {
        inQuery("revision", "The revision of etcd; the latest if it is not given.", ["type": "integer", "minimum": 1])
    }

    private func part(_ subresource: String, _ words: String, _ document: Value) -> Path {
        (
            "\(collection)/{name}/\(subresource)",
            [
                "get": operation("get", "Reads the \(words) of a record.", of: subresource, answer: document),
                "put": operation(
                    "put", "Replaces the \(words) of a record.", of: subresource, parameters: Self.writing,
                    body: Self.body(document), answer: document),
                "patch": patch(subresource, document, creates: false),
                "parameters": .array(itemScope),
            ]
        )
    }

    private func patch(_ subresource: String, _ document: Value, creates: Bool) -> Value {
        let object: Value = ["schema": ["type": "object"]]
        var types: Value.Members = [
            "application/json-patch+json": [
                "schema": [
                    "type": "array",
                    "items": [
                        "type": "object", "required": ["op", "path"],
                        "properties": [
                            "op": ["type": "string", "enum": ["add", "remove", "replace", "move", "copy", "test"]],
                            "path": ["type": "string"], "from": ["type": "string"], "value": [:],
                        ],
                    ],
                ]
            ],
            "application/merge-patch+json": object, "application/apply-patch+yaml": object,
        ]
        // It is not listed for kinds that kubectl does not know: kubectl would compute such a patch from this schema.
        if kind.group.isEmpty {
            types["application/strategic-merge-patch+json"] = object
        }
        var operation = operation(
            "patch", "Patches a record, or applies a configuration to it.", of: subresource,
            parameters: Self.writing + [
                Self.inQuery("force", "Whether to take fields from other field managers.", ["type": "boolean"])
            ],
            body: ["required": true, "content": .object(types)], answer: document)
        if creates {
            operation = operation.merging(patch: ["responses": ["201": Self.answer(document)]])
        }
        return operation
    }

    // MARK: Parts of operations

    private var reference: Value { SchemaWriter.reference(to: name) }

    private func operation(
        _ action: String, _ summary: String, of subresource: String = "", parameters: [Value] = [], body: Value? = nil,
        answer: Value, code: String = "200"
    ) -> Value {
        let part = subresource.prefix(1).uppercased() + subresource.dropFirst()
        var operation: Value = [
            "operationId": .string("\(action)\(kind.name)\(part)"), "description": .string(summary),
            "x-kubernetes-action": .string(action), "x-kubernetes-group-version-kind": SchemaWriter.identity(of: kind),
            "responses": [
                code: Self.answer(answer),
                "default": Self.answer(
                    SchemaWriter.reference(to: SchemaComponents.status), "A failure, with its reason"),
                // The HTTP server sends these responses itself, before it passes a request on.
                "414": ["description": "The path and query are too long."],
                "431": ["description": "The headers and query are too large."],
            ],
        ]
        operation["parameters"] = parameters.isEmpty ? nil : .array(parameters)
        operation["requestBody"] = body
        return operation
    }

    private static func answer(_ schema: Value, _ description: Value = "OK") -> Value {
        ["description": description, "content": ["application/json": ["schema": schema]]]
    }

    private static func body(_ schema: Value, isRequired: Bool = true) -> Value {
        ["required": .bool(isRequired), "content": ["application/json": ["schema": schema]]]
    }

    private static var selection: [Value] {
        [
            inQuery("labelSelector", "Selects records by labels, for example \"tier=gold,!old\"."),
            inQuery("fieldSelector", "Selects records by fields, for example \"metadata.name=orders\"."),
        ]
    }

    private static var paging: [Value] {
        [
            inQuery("limit", "The largest number of records in a page.", ["type": "integer", "minimum": 0]),
            inQuery("continue", "The token for this page, from the previous page."),
            inQuery("resourceVersion", "The store revision to list."),
            inQuery(
                "resourceVersionMatch", "How resourceVersion is applied.",
                ["type": "string", "enum": ["Exact", "NotOlderThan"]]),
        ]
    }

    private static var writing: [Value] {
        [
            dryRun, inQuery("fieldManager", "The name of the client that owns the fields it sets."),
            inQuery(
                "fieldValidation", "What the server does with unknown fields.",
                ["type": "string", "enum": ["Ignore", "Warn", "Strict"]]),
        ]
    }

    private static var removing: [Value] {
        [
            dryRun, inQuery("gracePeriodSeconds", "Accepted and ignored.", ["type": "integer", "minimum": 0]),
            inQuery(
                "propagationPolicy", "What happens to the dependents of the record.",
                ["type": "string", "enum": ["Orphan", "Background", "Foreground"]]),
        ]
    }

    private static var dryRun: Value {
        inQuery(
            "dryRun", "All: return the result without changing anything.", ["type": "string", "enum": ["All"]])
    }

    private static func inQuery(_ name: String, _ description: String, _ schema: Value = ["type": "string"]) -> Value {
        ["name": .string(name), "in": "query", "description": .string(description), "schema": schema]
    }

    private static func inPath(_ name: String, _ description: String) -> Value {
        [
            "name": .string(name), "in": "path", "required": true, "description": .string(description),
            "schema": ["type": "string"],
        ]
    }
}
