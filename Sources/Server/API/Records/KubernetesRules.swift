import Model

/// The rules of Kubernetes for names, labels, annotations and Secrets that the model does not check.
///
/// They are rules for writing, not for reading: a stored record that breaks them stays readable, and its other fields
/// can be changed.
enum KubernetesRules {
    /// The largest total size of annotations in bytes.
    private static let annotationLimit = 256 << 10
    private static let keyRule =
        "use at most 63 letters, digits, '-', '_' and '.', begin and end with a letter or digit, and put at most a "
        + "domain and '/' before them"

    static func problems(in document: Value, _ kind: Kind) -> [FieldProblem] {
        let metadata = document["metadata"] ?? [:]
        var problems = labels(metadata["labels"]?.members ?? [:]) + annotations(metadata["annotations"]?.members ?? [:])
        if kind == Namespace.kind, let name = metadata["name"]?.string, name.utf8.count > 63 || name.contains(".") {
            problems.append(
                FieldProblem(
                    "metadata.name", .invalid,
                    "\"\(name)\" is not a valid name of a namespace: use at most 63 lower-case letters, digits and '-'")
            )
        }
        if kind == Secret.kind { problems += secret(document) }
        return problems
    }

    private static func labels(_ labels: Value.Members) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        for (key, value) in labels {
            let path = FieldPath("metadata.labels").appending(key)
            if !isQualifiedName(key) {
                problems.append(FieldProblem(path, .invalid, "\"\(key)\" is not a valid label name: \(keyRule)"))
            }
            let text = value.string ?? ""
            if !text.isEmpty, !isWord(text) {
                problems.append(
                    FieldProblem(
                        path, .invalid,
                        "\"\(text)\" is not a valid label value: use at most 63 letters, digits, '-', '_' and '.', and "
                            + "begin and end with a letter or digit"))
            }
        }
        return problems
    }

    private static func annotations(_ annotations: Value.Members) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        var size = 0
        for (key, value) in annotations {
            size += key.utf8.count + (value.string?.utf8.count ?? 0)
            // Kubernetes accepts upper-case letters in the domain of an annotation, but not of a label.
            if !isQualifiedName(key.lowercased()) {
                problems.append(
                    FieldProblem(
                        FieldPath("metadata.annotations").appending(key), .invalid,
                        "\"\(key)\" is not a valid annotation name: \(keyRule)"))
            }
        }
        if size > annotationLimit {
            problems.append(
                FieldProblem(
                    "metadata.annotations", .invalid,
                    "all annotations together must have at most \(annotationLimit) bytes"))
        }
        return problems
    }

    /// Whether a text is a name of at most 63 characters, optionally after a DNS subdomain and a slash.
    static func isQualifiedName(_ key: String) -> Bool {
        let parts = key.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
        guard let name = parts.last, parts.count <= 2, isWord(name) else { return false }
        return parts.count == 1 || ObjectMeta.isSubdomain(String(parts[0]))
    }

    private static func isWord(_ text: some StringProtocol) -> Bool {
        let bytes = Array(text.utf8)
        guard let first = bytes.first, let last = bytes.last, bytes.count <= 63 else { return false }
        return isLetterOrDigit(first) && isLetterOrDigit(last)
            && bytes.allSatisfy { isLetterOrDigit($0) || "-_.".utf8.contains($0) }
    }

    private static func isLetterOrDigit(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"):
            true
        default: false
        }
    }

    // MARK: Secrets

    /// The values that a type of Secret needs: all of them, or at least one.
    private static let needs: [String: (keys: [String], all: Bool)] = [
        "kubernetes.io/tls": (["tls.crt", "tls.key"], true), "kubernetes.io/ssh-auth": (["ssh-privatekey"], true),
        "kubernetes.io/basic-auth": (["username", "password"], false),
        "kubernetes.io/dockercfg": ([".dockercfg"], true),
        "kubernetes.io/dockerconfigjson": ([".dockerconfigjson"], true),
    ]
    private static let account = "kubernetes.io/service-account.name"

    private static func secret(_ document: Value) -> [FieldProblem] {
        let data = document["data"]?.members ?? [:]
        var problems: [FieldProblem] = []
        for key in data.keys where !isFileName(key) {
            problems.append(
                FieldProblem(
                    FieldPath("data").appending(key), .invalid,
                    "\"\(key)\" is not a valid name of a value: use at most 253 letters, digits, '-', '_' and '.', and "
                        + "do not begin with \"..\""))
        }
        let type = document["type"]?.string ?? ""
        if let (keys, all) = needs[type] {
            let missing = keys.filter { data[$0] == nil }
            if all ? !missing.isEmpty : missing.count == keys.count {
                for key in missing {
                    problems.append(
                        FieldProblem(
                            FieldPath("data").appending(key), .required, "must be given in a Secret of type \(type)"))
                }
            }
            for key in keys where key.hasPrefix(".docker") {
                // An unreadable value is reported by the model, and a masked one is not JSON, but not new either.
                guard let bytes = data[key]?.string.flatMap({ Base64.decode($0) }) else { continue }
                if (try? Value(json: bytes)) == nil {
                    problems.append(FieldProblem(FieldPath("data").appending(key), .invalid, "must be JSON"))
                }
            }
        }
        if type == "kubernetes.io/service-account-token",
            document[path: "metadata", "annotations", account]?.isVacant ?? true
        {
            problems.append(
                FieldProblem(
                    FieldPath("metadata.annotations").appending(account), .required,
                    "must be given in a Secret of type \(type)"))
        }
        return problems
    }

    /// Whether a key of a Secret can be the name of a file, because containers get Secrets as files.
    private static func isFileName(_ key: String) -> Bool {
        (1...253).contains(key.utf8.count) && key != "." && !key.hasPrefix("..")
            && key.utf8.allSatisfy { isLetterOrDigit($0) || "-_.".utf8.contains($0) }
    }
}
