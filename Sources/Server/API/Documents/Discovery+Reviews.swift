import Model

/// Discovery of the reviews of users and their rights; they are not records.
extension Discovery {
    static let reviewVersions: [GroupVersion] = {
        var versions: [GroupVersion] = []
        for review in Review.allCases where !versions.contains(GroupVersion(of: review.kind)) {
            versions.append(GroupVersion(of: review.kind))
        }
        return versions.sorted { $0.group < $1.group }
    }()

    /// Returns the entry of a group in the list of groups.
    static func reviewGroup(_ version: GroupVersion) -> Value {
        let entry: Value = ["groupVersion": .string(version.name), "version": .string(version.version)]
        return ["name": .string(version.group), "versions": [entry], "preferredVersion": entry]
    }

    /// Returns the response to `/apis/GROUP/VERSION`.
    static func reviewResources(in version: GroupVersion) -> Value {
        let resources = reviews(in: version).map { kind -> Value in
            [
                "name": .string(kind.plural), "singularName": .string(kind.singular), "namespaced": false,
                "kind": .string(kind.name), "verbs": ["create"],
            ]
        }
        return [
            "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": .string(version.name),
            "resources": .array(resources),
        ]
    }

    static func aggregatedReviews(_ version: GroupVersion) -> Value {
        let resources = reviews(in: version).map { kind -> Value in
            [
                "resource": .string(kind.plural),
                "responseKind": [
                    "group": .string(kind.group), "version": .string(kind.version), "kind": .string(kind.name),
                ], "scope": "Cluster", "singularResource": .string(kind.singular), "verbs": ["create"],
            ]
        }
        return [
            "metadata": ["name": .string(version.group)],
            "versions": [
                [
                    "version": .string(version.version), "freshness": "Current", "resources": .array(resources),
                ]
            ],
        ]
    }

    private static func reviews(in version: GroupVersion) -> [Kind] {
        Review.allCases.map(\.kind).filter { GroupVersion(of: $0) == version }
    }
}
