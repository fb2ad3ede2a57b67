import Manifests
import Model
import TestSupport
import Testing

/// The shipped manifests must stay valid when fields of records change.
struct ShippedManifestsTests {
    private static let root = "\(Project.root)/manifests"

    @Test("Every shipped manifest is valid", arguments: ["samples", "quickstart"])
    func valid(folder: String) throws {
        let names = directoryEntries("\(Self.root)/\(folder)").filter { $0.hasSuffix(".yaml") }
        #expect(!names.isEmpty)
        for name in names {
            let text = try #require(readTextFile("\(Self.root)/\(folder)/\(name)"))
            let manifests = try ManifestReader.read([ManifestSource(file: name, bytes: Array(text.utf8))])
            #expect(!manifests.isEmpty)
        }
    }

    @Test("No shipped cluster lowers a protection or stores its data in clear", arguments: ["samples", "quickstart"])
    func safe(folder: String) throws {
        var count = 0
        for name in directoryEntries("\(Self.root)/\(folder)") where name.hasSuffix(".yaml") {
            let text = try #require(readTextFile("\(Self.root)/\(folder)/\(name)"))
            for manifest in try ManifestReader.read([ManifestSource(file: name, bytes: Array(text.utf8))])
            where manifest.kind.kind == EtcdCluster.kind {
                count += 1
                let spec = try EtcdCluster(document: EtcdCluster.resolved(manifest.document, replacing: .none).document)
                    .spec
                if let restore = spec.restore {
                    #expect(restore.inherit == true && restore.without.isEmpty, "\(name)")
                    continue
                }
                let backup = try #require(spec.backup, "\(name)")
                #expect(spec.tls != nil && backup.log != nil && backup.drill != nil, "\(name)")
                #expect(backup.retention.daily >= 7, "\(name)")
                #expect(backup.outsideStorages.isEmpty || backup.encryption != nil, "\(name)")
            }
        }
        #expect(count > 0)
    }

    @Test("Every kind that users create has a sample")
    func everyKind() throws {
        var kinds: Set<String> = []
        for name in directoryEntries("\(Self.root)/samples") where name.hasSuffix(".yaml") {
            let text = try #require(readTextFile("\(Self.root)/samples/\(name)"))
            kinds.formUnion(
                try ManifestReader.read([ManifestSource(file: name, bytes: Array(text.utf8))]).map(\.kind.kind.name))
        }
        #expect(kinds.isSuperset(of: ["EtcdCluster", "EtcdInspection", "EtcdBackup", "Secret"]))
    }

    @Test("Samples can be applied together: no two of them have a record of the same kind and name")
    func names() throws {
        var files: [String: String] = [:]
        for name in directoryEntries("\(Self.root)/samples") where name.hasSuffix(".yaml") {
            let text = try #require(readTextFile("\(Self.root)/samples/\(name)"))
            for manifest in try ManifestReader.read([ManifestSource(file: name, bytes: Array(text.utf8))]) {
                let other = files.updateValue(name, forKey: manifest.displayName)
                #expect(other == nil, "\(manifest.displayName) is in \(name) and \(other ?? "")")
            }
        }
        #expect(files.keys.count { $0.hasPrefix("Secret ") } >= 3)
    }
}
