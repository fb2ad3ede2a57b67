import Kubernetes

/// The order in which objects are written, so that controllers never see an object before those that it needs.
///
/// The garbage collector deletes an object whose owner is missing, so owners come before their dependents.
enum RestoreOrder {
    /// What Pods need when they start, or what must restrict them from the start.
    private static let early: Set<String> = [
        "configmaps", "limitranges", "networkpolicies", "persistentvolumeclaims", "resourcequotas", "rolebindings",
        "roles", "secrets", "serviceaccounts", "services",
    ]

    /// The positions of the objects in the order of writing; other keys keep their order.
    static func positions(of objects: [ObjectTraits?]) -> [Int] {
        var byUID: [String: Int] = [:]
        for (index, object) in objects.enumerated() {
            if let uid = object?.uid, !uid.isEmpty { byUID[uid] = index }
        }
        let ranks = objects.map { $0.map(rank) ?? 3 }
        var isSeen = [Bool](repeating: false, count: objects.count)
        var order: [Int] = []
        for first in objects.indices.sorted(by: { (ranks[$0], $0) < (ranks[$1], $1) }) where !isSeen[first] {
            // A stack instead of recursion, because a chain of owners can have any length, or be a circle.
            var path = [first]
            isSeen[first] = true
            while let last = path.last {
                if let owner = objects[last]?.owners.compactMap({ byUID[$0.uid] }).first(where: { !isSeen[$0] }) {
                    isSeen[owner] = true
                    path.append(owner)
                } else {
                    order.append(path.removeLast())
                }
            }
        }
        return order
    }

    private static func rank(of object: ObjectTraits) -> Int {
        let key = object.key
        if key.isParent { return 0 }
        if key.namespace.isEmpty { return 1 }
        if key.group.isEmpty, early.contains(key.resource) { return 2 }
        return key.isBuiltIn("pods") ? 4 : 3
    }
}
