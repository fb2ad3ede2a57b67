import Model
import TestSupport

/// Random but valid records: the fields are filled from the schemas, and what the model rejects is corrected.
///
/// No record names anything outside the test: addresses are of a closed port on loopback, directories are in the
/// directory of the test, and no cluster asks for an installed etcd version.
struct RandomRecords {
    private var random: SeededRandom
    private let port: UInt16
    private let directory: String
    /// The number of the newest record, up to which others can be referred to.
    private var latest = 0

    /// Creates a source of records.
    ///
    /// - Parameters:
    ///   - seed: The same seed gives the same records.
    ///   - port: A port on loopback where nothing listens.
    ///   - directory: A directory for backups.
    init(seed: UInt64, port: UInt16, directory: String) {
        random = SeededRandom(seed: seed)
        self.port = port
        self.directory = directory
    }

    /// Returns a record; nil if the model rejects all attempts.
    mutating func record(of kind: RegisteredKind, number: Int) -> Value? {
        latest = number
        // Most attempts at a cluster fail, and the limit must be enough for every seed.
        for _ in 0..<1_000 {
            if let record = attempt(kind, number) { return record }
        }
        return nil
    }

    private mutating func attempt(_ registered: RegisteredKind, _ number: Int) -> Value? {
        guard case .object(let fields) = registered.schema.shape else { return nil }
        var document: Value = ["metadata": metadata(of: registered.kind, number)]
        for field in fields where !["metadata", "status"].contains(field.name) {
            guard field.isRequired || chance(70) else { continue }
            document[field.name] = value(field.schema, field.name, depth: 0)
        }
        if registered.kind == EtcdNotifier.kind { chooseReceiver(of: &document) }
        if registered.kind == EtcdDisruptionBudget.kind { document["metadata"] = ["name": "default"] }
        if registered.kind == EtcdRollout.kind {
            let change: Value = ["version": nil, "patch": ["repair": "Manual"]]
            document["spec"] = ["change": change, "stopWhen": document[path: "spec", "stopWhen"] ?? [:]]
        }
        if registered.kind == EtcdHostPool.kind {
            // Without a Secret, the controller would call the Kubernetes in which the test runs.
            let own: Value = [
                "kubeconfigSecretRef": ["name": "missing"], "namespace": .string(word()),
                "image": "registry.example/lodestone:1", "namespaces": ["*"],
            ]
            document = document.merging(patch: ["spec": own])
        }
        if registered.kind == EtcdRelease.kind {
            let checksum = String(repeating: "0", count: 64)
            let spec = EtcdReleaseSpec(
                version: "3.1.\(number)", architecture: "s390x", sha256: checksum, size: ByteCount(1))
            document = ["metadata": ["name": .string(spec.name)], "spec": spec.encoded]
        }
        for _ in 0..<12 {
            do {
                return try registered.normalised(document)
            } catch {
                // Most rules are about fields that do not fit together, so the field of the problem is removed.
                let former = document
                for problem in error.problems {
                    document = Self.removing(problem.path.steps[...], from: document) ?? document
                }
                guard document != former else { return nil }
            }
        }
        return nil
    }

    /// Gives a notifier exactly one receiver, at a closed port.
    private mutating func chooseReceiver(of document: inout Value) {
        var spec = document["spec"]?.members ?? Value.Members()
        // PagerDuty has a default URL, which no test may contact.
        for name in ["alertmanager", "webhook", "email", "pagerDuty"] + ChatService.allCases.map(\.rawValue) {
            spec[name] = nil
        }
        switch Int.random(in: 0..<3, using: &random) {
        case 0: spec["alertmanager"] = ["urls": [.string("http://127.0.0.1:\(port)")]]
        case 1: spec["webhook"] = ["url": .string("http://127.0.0.1:\(port)")]
        default:
            spec["email"] = [
                "server": .string("smtp://127.0.0.1:\(port)"), "from": "a@example.com", "to": ["b@example.com"],
            ]
        }
        document["spec"] = .object(spec)
    }

    private mutating func metadata(of kind: Kind, _ number: Int) -> Value {
        var metadata: Value = ["name": .string("\(kind.singular)-\(number)")]
        if chance(40) { metadata["labels"] = ["team": .string(word()), "example.com/tier": ""] }
        if chance(40) { metadata["annotations"] = ["example.com/note": .string(anyText())] }
        if chance(10) { metadata["finalizers"] = ["example.com/hold"] }
        return metadata
    }

    private static func removing(_ path: ArraySlice<FieldPath.Step>, from value: Value) -> Value? {
        guard let step = path.first else { return nil }
        switch step {
        case .member(let name):
            guard var members = value.members, let inner = members[name] else { return nil }
            members[name] = removing(path.dropFirst(), from: inner)
            return .object(members)
        case .element(let index):
            guard var elements = value.array, elements.indices.contains(index) else { return nil }
            if let rest = removing(path.dropFirst(), from: elements[index]) {
                elements[index] = rest
            } else {
                elements.remove(at: index)
            }
            return .array(elements)
        }
    }

    // MARK: Values

    private mutating func value(_ schema: Schema, _ name: String, depth: Int) -> Value {
        if let fixed = fixed(name) { return fixed }
        switch schema.shape {
        case .string(let words, let format):
            if let word = words.randomElement(using: &random) { return .string(word) }
            if format == "date-time" {
                return .string(
                    Timestamp(secondsSinceEpoch: Int64.random(in: 0...4_000_000_000, using: &random)).description)
            }
            if let example = schema.example { return .string(chance(50) ? example : quantity(like: example)) }
            return .string(chance(70) ? word() : anyText())
        case .integer:
            let (least, most) = (schema.minimum ?? -1_000, schema.maximum ?? 1 << 40)
            return .integer(
                [least, most, Int64.random(in: least...most, using: &random)].randomElement(using: &random) ?? 1)
        case .number: return .double(Double.random(in: 0...100, using: &random))
        case .boolean: return .bool(chance(50))
        case .array(let element):
            return .array(
                (0..<Int.random(in: 1...3, using: &random)).map { _ in value(element, name, depth: depth + 1) })
        case .map(let element):
            var members = Value.Members()
            for _ in 0..<Int.random(in: 1...3, using: &random) {
                members[word()] = value(element, "", depth: depth + 1)
            }
            return .object(members)
        case .object(let fields):
            var members = Value.Members()
            for field in fields where field.isRequired || chance(depth < 2 ? 45 : 30) {
                // An unknown field could name a machine.
                guard !Self.namesMachine(field.name) || fixed(field.name) != nil else { continue }
                members[field.name] = value(field.schema, field.name, depth: depth + 1)
            }
            return .object(members)
        case .any: return chance(50) ? .string(anyText()) : ["a": [1, nil, true]]
        }
    }

    private static func namesMachine(_ field: String) -> Bool {
        ["proxy", "host", "server", "address", "url", "endpoint"].contains { field.lowercased().contains($0) }
    }

    /// Returns the value of a field that must not name anything outside the test, or that must name another record.
    private mutating func fixed(_ field: String) -> Value? {
        let closed = Value.string("http\(chance(30) ? "s" : "")://127.0.0.1:\(port)")
        func reference(_ kind: Kind, _ random: inout SeededRandom) -> Value {
            ["name": .string("\(kind.singular)-\(Int.random(in: 0...latest, using: &random))")]
        }
        switch field {
        case "endpoints", "metricsURLs": return [closed]
        case "endpointMap": return [["advertised": closed, "reachable": closed]]
        case "serverName": return "localhost"
        case "version", "downgradeFrom":
            return .string(["3.4.99", "3.5.99", "3.6.99"].randomElement(using: &random) ?? "3.4.99")
        case "path": return .string("\(directory)/\(word())")
        case "schedule": return .string(["0 3 * * *", "*/5 * * * *", "0 0 29 2 *"].randomElement(using: &random) ?? "")
        case "s3":
            return [
                "endpoint": .string("http://127.0.0.1:\(port)"), "bucket": "bucket", "prefix": .string(word()),
                "credentialsSecretRef": reference(Secret.kind, &random),
            ]
        case "clusterRef", "sourceRef": return reference(EtcdCluster.kind, &random)
        case "pool": return reference(EtcdHostPool.kind, &random)["name"]
        case "gatewayRef": return reference(EtcdGateway.kind, &random)
        case "destinationRef": return ["name": .string("moved-\(latest)")]
        case "backupRef": return reference(EtcdBackup.kind, &random)
        case "migrationRef": return reference(EtcdMigration.kind, &random)
        case "secretRef", "authSecretRef", "caSecretRef", "credentialsSecretRef", "keySecretRef":
            return reference(Secret.kind, &random)
        case "data": return secretData()
        case "digest": return .string(hexadecimal())
        case "verbs": return ["get", "list"]
        case "resources": return ["etcdclusters"]
        default: return nil
        }
    }

    /// The values of a Secret under the names that clusters and storages read.
    private mutating func secretData() -> Value {
        var members = Value.Members()
        for name in ["ca.crt", "tls.crt", "tls.key", "username", "password", "accessKeyID", "secretAccessKey", "key"]
        where chance(60) {
            let text = [
                EncryptedKey.pem, anyText(), word(), "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n",
            ]
            members[name] = .string(Base64.encode(Array((text.randomElement(using: &random) ?? "").utf8)))
        }
        return .object(members)
    }

    private mutating func quantity(like example: String) -> String {
        "\(Int.random(in: 1...5_000, using: &random))\(example.drop { $0.isNumber })"
    }

    private mutating func hexadecimal() -> String {
        String((0..<64).map { _ in "0123456789abcdef".randomElement(using: &random) ?? "0" })
    }

    private mutating func word() -> String {
        String(
            (0..<Int.random(in: 1...12, using: &random)).map { _ in
                "abcdefghijklmnopqrstuvwxyz".randomElement(using: &random) ?? "a"
            })
    }

    private mutating func anyText() -> String {
        let texts = [
            "", " ", "ß€\u{1F600}", "a\nb\tc", "\"'\\`$(x)", String(repeating: "long ", count: 500), "-1", "null",
            "%s%n",
            "\u{202E}abc", "../../etc",
        ]
        return texts.randomElement(using: &random) ?? ""
    }

    private mutating func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }
}
