import Model
import TestSupport

@testable import Store

/// A Secret whose value can be found in any file that holds it unencrypted, and helpers for stores with such Secrets.
enum SealedSecret {
    static let kind = Secret.kind

    static func id(_ name: String) -> RecordID { RecordID(kind, namespace: "default", name: name) }

    /// Creates a record that has `text` in base64 in its value, and as it is in its last-applied annotation.
    static func record(_ name: String, _ text: String) -> Secret {
        var secret = Secret()
        secret.metadata = ObjectMeta(name: name)
        secret.metadata.namespace = "default"
        secret.metadata.annotations = [
            "kubectl.kubernetes.io/last-applied-configuration": "{\"stringData\":\"\(text)\"}"
        ]
        secret.data = ["password": Base64.encode(Array(text.utf8))]
        return secret
    }

    /// Returns the files below a directory that contain any of these texts, as they are or in base64.
    static func files(below directory: String, holding texts: [String]) throws -> [String] {
        let needles = texts.flatMap { [Array($0.utf8), Array(Base64.encode(Array($0.utf8)).utf8)] }
        return try filePaths(below: directory).map { "\(directory)/\($0)" }.filter { path in
            let bytes = try readFile(path)
            return needles.contains { !bytes.ranges(of: $0).isEmpty }
        }
    }
}
