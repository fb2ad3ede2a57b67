import Model
import Testing

@testable import Admission

struct BackupWarningTests {
    private static let bucket: Value = [
        "type": "S3", "s3": ["endpoint": "https://s3.example", "bucket": "far", "lock": ["duration": "24h"]],
    ]

    @Test(
        "A change names each protection that it removes, and no other",
        arguments: [
            (nil, ["spec.backup"]), (["log": nil], ["spec.backup.log"]), (["copies": nil], ["spec.backup.copies:"]),
            (["encryption": nil, "drill": nil], ["spec.backup.encryption", "spec.backup.drill"]),
            (["storage": ["s3": ["lock": nil]]], ["spec.backup.storage.s3.lock"]), (["interval": "2h"], []),
            (["copies": [["name": "renamed", "storage": ["path": "/copy"]]]], []),
        ] as [(Value, [String])])
    func removals(patch: Value, fields: [String]) throws {
        let policy: Value = [
            "interval": "1h", "storage": Self.bucket, "log": ["interval": "5s"], "drill": ["interval": "24h"],
            "encryption": ["secretRef": ["name": "keys"]], "copies": [["name": "near", "storage": ["path": "/copy"]]],
        ]
        var old = EtcdCluster()
        (old.metadata, old.spec.version) = (ObjectMeta(name: "orders"), "3.5.30")
        old = try EtcdCluster(document: old.document.merging(patch: ["spec": ["backup": policy]]))
        let new = try EtcdCluster(document: old.document.merging(patch: ["spec": ["backup": patch]]))
        let warnings = BackupWarnings.removals(from: old, in: new)
        #expect(warnings.map { String($0.prefix { $0 != " " }) } == fields)
        // A longer header is cut.
        #expect(warnings.allSatisfy { $0.utf8.count <= 256 })
    }
}
