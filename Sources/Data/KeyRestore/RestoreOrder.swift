import Kubernetes

/// The order in which objects are written, so that controllers never see an object before those that it needs.
///
/// Claims come before workloads, which would create empty ones, and before volumes that are erased without them.
enum RestoreOrder {
    /// What Pods need when they start, or what must restrict them from the start.
    private static let early: Set<String> = [
        "configmaps", "limitranges", "networkpolicies", "resourcequotas", "rolebindings",
        "roles", "secrets", "serviceaccounts", "services",
    ]

    /// The positions of the objects in order; other keys keep theirs.
    ///
    /// `followsOwners` selects the objects that come after their owners.
    static func positions(of objects: [ObjectTraits?], followsOwners: (ObjectTraits) -> Bool) -> [Int] {
        var byUID: [String: Int] = [:]
        for (index, object) in objects.enumerated() {
            if let uid = object?.uid, !uid.isEmpty { byUID[uid] = index }
        }
        let ranks = objects.map(rank)
        var isSeen = [Bool](repeating: false, count: objects.count)
        var order: [Int] = []
        for first in objects.indices.sorted(by: { (ranks[$0], $0) < (ranks[$1], $1) }) where !isSeen[first] {
            // A stack instead of recursion, because a chain of owners can have any length, or be a circle.
            var path = [first]
            isSeen[first] = true
            while let last = path.last {
                let owners = objects[last].map { followsOwners($0) ? $0.owners : [] } ?? []
                if let owner = owners.compactMap({ byUID[$0.uid] }).first(where: { !isSeen[$0] }) {
                    isSeen[owner] = true
                    path.append(owner)
                } else {
                    order.append(path.removeLast())
                }
            }
        }
        return order
    }

    /// The stage of a write; nil for an object that may have to follow its owner.
    static func stage(of object: ObjectTraits?) -> UInt8? { object?.owners.isEmpty ?? true ? rank(of: object) : nil }

    private static func rank(of object: ObjectTraits?) -> UInt8 {
        guard let object else { return 5 }
        let key = object.key
        if key.isParent { return 0 }
        if object.claim?.isErasing ?? false { return 3 }
        if key.namespace.isEmpty { return 1 }
        if object.isClaim { return 2 }
        if key.group.isEmpty, early.contains(key.resource) { return 4 }
        return key.isBuiltIn("pods") ? 6 : 5
    }
}
