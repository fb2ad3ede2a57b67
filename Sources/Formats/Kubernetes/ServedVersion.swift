import Model

/// Converts objects that an API server stores in a version that it does not serve.
enum ServedVersion {
    /// The beta versions of kinds whose version `v1` has the same fields.
    private static let sameFields: [String: Set<String>] = [
        "admissionregistration.k8s.io/v1beta1": ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"],
        "apiregistration.k8s.io/v1beta1": ["APIService"], "networking.k8s.io/v1beta1": ["IPAddress", "ServiceCIDR"],
        "resource.k8s.io/v1beta2": ["DeviceClass", "ResourceClaim", "ResourceClaimTemplate"],
        "storage.k8s.io/v1beta1": ["VolumeAttributesClass"],
    ]
    /// The fields that `v1beta1` of a definition has once if all its versions agree, with their names in a version.
    private static let shared: [(name: String, inVersion: String)] = [
        ("validation", "schema"), ("subresources", "subresources"),
        ("additionalPrinterColumns", "additionalPrinterColumns"), ("selectableFields", "selectableFields"),
    ]

    /// The object in a version that kubectl can apply.
    static func of(_ object: StoredObjectValue) -> Value {
        var document = object.document
        let isDefinition =
            object.apiVersion == "apiextensions.k8s.io/v1beta1" && object.kind == "CustomResourceDefinition"
        guard isDefinition || sameFields[object.apiVersion]?.contains(object.kind) ?? false else { return document }
        document["apiVersion"] = .string(object.apiVersion.prefix { $0 != "/" } + "/v1")
        if isDefinition, let spec = document["spec"] { document["spec"] = definition(spec) }
        return document
    }

    /// The spec of a CustomResourceDefinition, by the "Deprecated API Migration Guide" of Kubernetes.
    private static func definition(_ old: Value) -> Value {
        var spec = old
        spec["versions"] = .array(
            (old["versions"]?.array ?? []).map { version in
                var version = version
                for (name, inVersion) in shared {
                    if let value = old[name] { version[inVersion] = value }
                }
                if let columns = version["additionalPrinterColumns"]?.array {
                    version["additionalPrinterColumns"] = .array(
                        columns.map { $0.merging(patch: ["JSONPath": .null, "jsonPath": $0["JSONPath"] ?? .null]) })
                }
                return version
            })
        if let client = old[path: "conversion", "webhookClientConfig"] {
            let versions = old[path: "conversion", "conversionReviewVersions"] ?? []
            spec["conversion"] = [
                "strategy": "Webhook", "webhook": ["clientConfig": client, "conversionReviewVersions": versions],
            ]
        }
        var kept = Value.Members()
        for (name, value) in spec.members ?? [:] where name != "version" && !shared.contains(where: { $0.name == name })
        {
            kept.append(name, value)
        }
        return .object(kept)
    }
}
