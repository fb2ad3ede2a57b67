/// Where the parts of a key of Kubernetes are: `REGISTRY/[GROUP/]RESOURCE/[NAMESPACE/]NAME`.
///
/// Only custom resources and a few others have a group there, and it always contains a dot. The parts are positions,
/// without the slashes between them, so that a gateway and the reader of a database allocate nothing for a key. They
/// may be empty or invalid: `KubernetesKey` accepts only the keys of objects.
package struct KubernetesKeyParts {
    /// The prefixes under which Kubernetes and OpenShift store their objects.
    package static let registries: [String] = registryBytes.map(\.description)
    private static let registryBytes: [StaticString] = ["/registry/", "/kubernetes.io/", "/openshift.io/"]

    package let group: Range<Int>?
    /// One name, or two for `services/specs` and `services/endpoints`.
    package let resource: Range<Int>
    package let namespace: Range<Int>?

    /// Where the name begins; it is the rest of the key.
    package var nameStart: Int { (namespace ?? resource).upperBound + 1 }

    /// The length of the usual registry with which a key begins; nil if it begins with none.
    package static func registryLength(of key: UnsafeRawBufferPointer) -> Int? {
        for registry in registryBytes {
            let length: Int = registry.utf8CodeUnitCount
            if UnsafeRawBufferPointer(rebasing: key.prefix(length)).equals(registry) { return length }
        }
        return nil
    }

    /// Splits a key or a prefix behind its registry; nil if it ends before the slash of its resource.
    package init?(_ key: UnsafeRawBufferPointer, registryLength start: Int) {
        guard let firstEnd = key.end(ofNameAt: start) else { return nil }
        let first: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: key[start..<(firstEnd - 1)])
        let isGroup: Bool = first.contains(UInt8(ascii: "."))
        guard let end = isGroup || first.equals("services") ? key.end(ofNameAt: firstEnd) : firstEnd else { return nil }
        group = isGroup ? start..<(firstEnd - 1) : nil
        resource = (isGroup ? firstEnd : start)..<(end - 1)
        namespace = key.end(ofNameAt: end).map { end..<($0 - 1) }
    }
}
