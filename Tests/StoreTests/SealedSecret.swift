import Glibc
import Model
import Testing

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
        var found: [String] = []
        let listing = try #require(opendir(directory))
        defer { closedir(listing) }
        while let entry = readdir(listing) {
            let name = withUnsafeBytes(of: entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            guard name != ".", name != ".." else { continue }
            let path = "\(directory)/\(name)"
            if entry.pointee.d_type == UInt8(DT_DIR) {
                found += try files(below: path, holding: texts)
            } else {
                let bytes = try readBytes(path)
                if needles.contains(where: { !bytes.ranges(of: $0).isEmpty }) { found.append(path) }
            }
        }
        return found
    }
}
