internal import Etcd
internal import Kubernetes

/// The resource and the namespace of a key.
public struct KubernetesPlace: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The part of the key between the registry's prefix and the namespace or name, such as `pods` or
    /// `apps/deployments`.
    public let resource: String
    /// The namespace; empty for objects without one.
    public let namespace: String

    public init(resource: String, namespace: String) {
        self.resource = resource
        self.namespace = namespace
    }

    /// Derives the place from a key.
    ///
    /// `rest` is the key without the registry's prefix. `object` is the stored object, if it can be decoded.
    ///
    /// Only the object shows for sure whether the name before the last one is a namespace or a part of the resource.
    init(_ rest: Substring, _ object: ObjectFingerprint?) {
        if let object {
            var front: [Substring] = rest.split(separator: "/", omittingEmptySubsequences: false)
            if front.last == object.name[...] { front.removeLast() }
            if !object.namespace.isEmpty, front.last == object.namespace[...] { front.removeLast() }
            self.init(resource: front.joined(separator: "/"), namespace: object.namespace)
            return
        }
        let key: [UInt8] = Array(rest.utf8)
        let parts: KubernetesKeyParts? = key.withUnsafeBytes { KubernetesKeyParts($0, registryLength: 0) }
        self.init(
            resource: String(decoding: key[..<(parts?.resource.upperBound ?? key.count)], as: UTF8.self),
            namespace: parts?.namespace.map { String(decoding: key[$0], as: UTF8.self) } ?? "")
    }

    public var description: String { namespace.isEmpty ? resource : "\(resource) in \(namespace)" }

    /// Orders by resource, then by namespace.
    public static func < (left: KubernetesPlace, right: KubernetesPlace) -> Bool {
        (left.resource, left.namespace) < (right.resource, right.namespace)
    }
}
