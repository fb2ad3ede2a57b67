/// The encryption that the server applies to new objects.
package struct S3Encryption: Sendable, Equatable {
    private let algorithm: String
    /// The key of the key management service; empty for its default key.
    private let key: String

    /// Reads `AES256`, `aws:kms` or `aws:kms:dsse`, the last two with an optional `:KEY`; nil for any other text.
    package init?(_ text: String) {
        guard let found = ["aws:kms:dsse", "aws:kms", "AES256"].first(where: { "\(text):".hasPrefix("\($0):") }),
            text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }), !text.hasSuffix(":"), found != "AES256" || text == found
        else { return nil }
        (algorithm, key) = (found, String(text.dropFirst(found.count + 1)))
    }

    var fields: [(name: String, value: String)] {
        let name: String = "x-amz-server-side-encryption"
        return key.isEmpty ? [(name, algorithm)] : [(name, algorithm), ("\(name)-aws-kms-key-id", key)]
    }
}
