/// Bytes in the format in which Kubernetes stores objects.
public enum KubernetesBytes {
    public static func number(_ field: UInt64, _ value: UInt64) -> [UInt8] { varint(field << 3) + varint(value) }

    /// A field with text, bytes or a message.
    public static func field(_ field: UInt64, _ content: [UInt8]) -> [UInt8] {
        varint(field << 3 | 2) + varint(UInt64(content.count)) + content
    }

    public static func field(_ number: UInt64, _ text: String) -> [UInt8] { field(number, Array(text.utf8)) }

    public static func entry(_ number: UInt64, _ key: String, _ value: String) -> [UInt8] {
        field(number, field(1, key) + field(2, value))
    }

    public static func object(_ apiVersion: String, _ kind: String, _ body: [UInt8]) -> [UInt8] {
        Array("k8s\0".utf8) + field(1, field(1, apiVersion) + field(2, kind)) + field(2, body) + field(3, "")
            + field(4, "")
    }

    /// A Secret with a password, which is also in the annotation of `kubectl apply`.
    public static func secret(password: String) -> [UInt8] {
        let annotation = "kubectl.kubernetes.io/last-applied-configuration"
        let metadata =
            field(1, "db") + field(3, "default") + entry(12, annotation, #"{"stringData":{"password":"\#(password)"}}"#)
        return object("v1", "Secret", field(1, metadata) + entry(2, "password", password) + field(3, "Opaque"))
    }

    private static func varint(_ number: UInt64) -> [UInt8] {
        number < 0x80 ? [UInt8(number)] : [UInt8(number & 0x7F) | 0x80] + varint(number >> 7)
    }
}
