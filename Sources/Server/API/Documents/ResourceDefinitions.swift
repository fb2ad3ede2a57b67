package import Model

/// The CustomResourceDefinitions with which Kubernetes checks manifests before the controller sees them.
///
/// They have no defaults, because Kubernetes would store those in each resource, where no later release could change them.
package enum ResourceDefinitions {
    package static var all: [Value] { CustomKind.all.map(definition) }

    private static func definition(of custom: CustomKind) -> Value {
        let kind: Kind = custom.kind
        let names: Value = [
            "kind": .string(kind.name), "listKind": .string("\(kind.name)List"), "plural": .string(kind.plural),
            "singular": .string(kind.singular), "shortNames": kind.shortNames.encoded, "categories": ["etcd"],
        ]
        let version: Value = [
            "name": .string(kind.version), "served": true, "storage": true, "subresources": ["status": [:]],
            "additionalPrinterColumns": .array(columns(of: custom)), "schema": ["openAPIV3Schema": schema(of: custom)],
        ]
        // Without its definition, Kubernetes deletes every resource of a kind.
        let annotations: Value = [
            "helm.sh/resource-policy": "keep", "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
        ]
        return [
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": ["name": .string(kind.qualifiedPlural), "annotations": annotations],
            "spec": ["group": .string(kind.group), "scope": "Namespaced", "names": names, "versions": [version]],
        ]
    }

    private static func columns(of custom: CustomKind) -> [Value] {
        func column(_ name: String, _ type: String, _ path: String, _ description: String, isWide: Bool = false)
            -> Value
        {
            [
                "name": .string(name), "type": .string(type), "jsonPath": .string(path),
                "description": .string(description), "priority": isWide ? 1 : 0,
            ]
        }
        func condition(_ type: ConditionType, _ field: String) -> String {
            ".status.conditions[?(@.type==\"\(type.rawValue)\")].\(field)"
        }
        let own: [Value] = custom.columns.map { key, heading in
            column(
                heading.name, heading.isAge ? "date" : heading.type, ".status.columns.\(key)", heading.description,
                isWide: heading.isWide)
        }
        return own + [
            column("Accepted", "string", condition(CustomKind.accepted, "status"), "Whether the record has this spec."),
            column("Age", "date", ".metadata.creationTimestamp", "The time since the resource was created."),
            column("Message", "string", condition(.ready, "message"), "The message of Ready.", isWide: true),
        ]
    }

    private static func schema(of custom: CustomKind) -> Value {
        let record: Value = SchemaWriter.openAPI(custom.registered.schema, finish: finish)
        let properties: Value = [
            "apiVersion": ["type": "string"], "kind": ["type": "string"], "metadata": ["type": "object"],
            "spec": record[path: "properties", "spec"] ?? [:], "status": status,
        ]
        return [
            "type": "object", "description": .string(custom.registered.summary), "required": ["spec"],
            "properties": properties,
        ]
    }

    /// The schema of a status.
    ///
    /// Tools such as `helm --wait` take a resource without conditions for ready, so a new one has a default.
    private static var status: Value {
        let pending: Condition = CustomKind.unattended(
            "Pending", "no controller of Lodestone has answered yet; one must have this namespace in its pool")
        return [
            "type": "object", "x-kubernetes-preserve-unknown-fields": true,
            "description":
                "The part of the record's status that changes only with events; lodestone describe shows all.",
            "default": ["observedGeneration": 0, "conditions": [pending].encoded],
            "properties": [
                "observedGeneration": [
                    "type": "integer", "description": "The last generation that was applied or refused.",
                ],
                "conditions": SchemaWriter.openAPI([Condition].schema, finish: finish),
            ],
        ]
    }

    private static func finish(_ document: Value, _ schema: Schema) -> Value {
        var document: Value = document
        (document["default"], document["pattern"]) = (nil, schema.pattern.map(Value.string))
        if !schema.choices.isEmpty { document["enum"] = schema.choices.encoded }
        if schema.isImmutable {
            document["x-kubernetes-validations"] = [
                ["rule": "self == oldSelf", "message": "cannot change; create a new resource"]
            ]
        }
        guard let numbers = schema.numbers else { return document }
        document["type"] = nil
        // Kubernetes has no type for "a text or a fraction", so the controller alone checks such a value.
        document[numbers == .integer ? "x-kubernetes-int-or-string" : "x-kubernetes-preserve-unknown-fields"] = true
        return document
    }
}
