/// The resource and the namespace of a key.
public struct KubernetesPlace: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The part of the key between the registry's prefix and the namespace or name, such as `pods` or
    /// `apps/deployments`.
    public let resource: String
    /// The namespace; empty for objects without one.
    public let namespace: String

    /// Creates a place.
    public init(resource: String, namespace: String) {
        self.resource = resource
        self.namespace = namespace
    }

    /// Derives the place from a key.
    ///
    /// `rest` is the key without the registry's prefix. `object` is the stored object, if it can be decoded.
    ///
    /// A key ends with namespace and name, or only with the name. The resource before it has one or more parts (`pods`,
    /// `services/specs`, `example.org/widgets`), so the object is needed to separate them. Without an object the
    /// resource is the first part, or the first two parts if the first one is an API group.
    init(_ rest: Substring, _ object: KubernetesObject?) {
        let parts = rest.split(separator: "/", omittingEmptySubsequences: false)
        if let object {
            var front = parts[...]
            if front.last == object.name[...] { front.removeLast() }
            if !object.namespace.isEmpty, front.last == object.namespace[...] { front.removeLast() }
            self.init(resource: front.joined(separator: "/"), namespace: object.namespace)
            return
        }
        let front = parts.prefix(parts.first?.contains(".") == true ? 2 : 1)
        let left = parts.dropFirst(front.count)
        self.init(
            resource: front.joined(separator: "/"), namespace: left.count > 1 ? String(left[left.startIndex]) : "")
    }

    /// The resource and the namespace.
    public var description: String { namespace.isEmpty ? resource : "\(resource) in \(namespace)" }

    /// Orders by resource, then by namespace.
    public static func < (left: KubernetesPlace, right: KubernetesPlace) -> Bool {
        (left.resource, left.namespace) < (right.resource, right.namespace)
    }
}
