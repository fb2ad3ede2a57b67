import EtcdSettings
import Manifests
import Model
import NodeReading

/// A Pod that runs etcd: its flags, and the Secrets and ConfigMaps behind its files and variables.
struct EtcdPod: Sendable {
    /// The value of an environment variable.
    struct Variable: Sendable {
        /// The text; nil if its source was not read.
        var text: String?
        var source: PodSources.Key?
    }

    /// A Secret or a ConfigMap in a volume; without `items`, each key is a file.
    private struct Projection {
        let source: PodSources.Name
        let items: [Value]?
    }

    let name: String
    /// The flags of etcd without their dashes, from the variables, the command line and the configuration file.
    private(set) var flags: [String: String] = [:]
    private(set) var variables: [String: Variable] = [:]
    private let document: Value
    private let container: Value

    /// Reads a Pod with the objects that are known so far; nil if it runs no etcd member.
    init?(_ document: Value, sources: PodSources) {
        let containers = document[path: "spec", "containers"]?.array ?? []
        // The Jobs of a chart use the image and the labels of its members.
        let isJob = document[path: "metadata", "ownerReferences"]?.array?.contains { $0["kind"] == "Job" } ?? false
        guard !isJob, !["Succeeded", "Failed"].contains(document[path: "status", "phase"]),
            let container = containers.first(where: { $0["name"] == "etcd" }) ?? containers.first(where: Self.runsEtcd)
        else { return nil }
        (self.document, self.container) = (document, container)
        name = document[path: "metadata", "name"]?.string ?? ""
        readVariables(sources)
        flags =
            EtcdStart(
                commandLine: [""] + Self.words(of: container).map(expanded),
                variables: variables.compactMapValues(\.text)
            ).flags.values
        flags.merge(configuration(sources)) { $1 }
    }

    /// The name under a headless Service, `HOSTNAME.SUBDOMAIN`, if the Pod has one.
    var address: String? {
        guard let host = document[path: "spec", "hostname"]?.string,
            let subdomain = document[path: "spec", "subdomain"]?.string
        else { return nil }
        return "\(host).\(subdomain)"
    }

    /// The number of a port that is given by its number or by its name in the container.
    func port(_ text: String) -> Int? {
        Int(text)
            ?? container["ports"]?.array?.first { $0["name"]?.string == text }?["containerPort"]?.integer.map(Int.init)
    }

    /// The Secrets and ConfigMaps that the container of etcd mounts.
    var mounted: [PodSources.Name] {
        (container["volumeMounts"]?.array ?? []).flatMap { projections(of: $0["name"]) }.map(\.source)
    }

    /// The objects that can change the flags.
    var settings: [PodSources.Name] {
        let whole = (container["envFrom"]?.array ?? []).compactMap { Self.source(of: $0, "Ref")?.name }
        return whole + variables.filter { $0.key.hasPrefix("ETCD_") }.compactMap(\.value.source?.source) + configMaps
    }

    /// The value behind a file of the container; nil if the file is not from a Secret or a ConfigMap.
    func file(_ path: String?, in sources: PodSources) -> PodSources.Key? {
        guard let steps = path?.split(separator: "/") else { return nil }
        let mounts = (container["volumeMounts"]?.array ?? []).map {
            (mount: $0, steps: ($0["mountPath"]?.string ?? "").split(separator: "/"))
        }
        guard let found = mounts.filter({ steps.starts(with: $0.steps) }).max(by: { $0.steps.count < $1.steps.count })
        else { return nil }
        let inner = (found.mount["subPath"]?.string ?? "").split(separator: "/") + steps.dropFirst(found.steps.count)
        let file = inner.joined(separator: "/")
        let keys = projections(of: found.mount["name"]).compactMap { projection -> PodSources.Key? in
            let key = projection.items.map { $0.first { $0["path"]?.string == file }?["key"]?.string } ?? file
            return key.map { PodSources.Key(source: projection.source, key: $0) }
        }
        return keys.first { sources[$0] != nil } ?? keys.first
    }

    private static func runsEtcd(_ container: Value) -> Bool {
        let image = (container["image"]?.string ?? "").split(separator: "/").last?.prefix { $0 != ":" && $0 != "@" }
        return image == "etcd" || words(of: container).contains { $0.hasPrefix("--listen-client-urls") }
            || container["env"]?.array?.contains { $0["name"] == "ETCD_LISTEN_CLIENT_URLS" } == true
    }

    /// The words of the command line, and those of a script in it.
    private static func words(of container: Value) -> [String] {
        ["command", "args"].flatMap { container[$0]?.array ?? [] }.compactMap(\.string).flatMap { text in
            text.filter { !"\"'\\".contains($0) }.split(whereSeparator: \.isWhitespace).map(String.init)
        }
    }

    private static func source(of entry: Value?, _ suffix: String) -> (name: PodSources.Name, content: Value)? {
        if let secret = entry?["secret\(suffix)"], let name = (secret["name"] ?? secret["secretName"])?.string {
            return (.secret(name), secret)
        }
        guard let map = entry?["configMap\(suffix)"], let name = map["name"]?.string else { return nil }
        return (.configMap(name), map)
    }

    private func projections(of name: Value?) -> [Projection] {
        guard let volume = document[path: "spec", "volumes"]?.array?.first(where: { $0["name"] == name }) else {
            return []
        }
        return (volume[path: "projected", "sources"]?.array ?? [volume]).compactMap { Self.source(of: $0, "") }
            .map { Projection(source: $0.name, items: $0.content["items"]?.array) }
    }

    private var configMaps: [PodSources.Name] {
        let volumes = document[path: "spec", "volumes"]?.array ?? []
        return volumes.flatMap { projections(of: $0["name"]) }.map(\.source)
            .filter { !$0.isSecret && $0.name != "kube-root-ca.crt" }
    }

    /// Sets the variables in the order of the kubelet, in which each can use the earlier ones.
    private mutating func readVariables(_ sources: PodSources) {
        variables["HOSTNAME"] = Variable(text: document[path: "spec", "hostname"]?.string ?? name)
        for entry in container["envFrom"]?.array ?? [] {
            for key in Self.source(of: entry, "Ref").map({ sources.keys(of: $0.name) }) ?? [] {
                variables[(entry["prefix"]?.string ?? "") + key.key] = Variable(text: sources[key], source: key)
            }
        }
        for entry in container["env"]?.array ?? [] {
            var variable = Variable(text: entry["value"]?.string.map(expanded))
            if let (name, content) = Self.source(of: entry["valueFrom"], "KeyRef") {
                let key = PodSources.Key(source: name, key: content["key"]?.string ?? "")
                variable = Variable(text: sources[key], source: key)
            } else if let path = entry[path: "valueFrom", "fieldRef", "fieldPath"]?.string {
                variable.text = path.split(separator: ".").reduce(Optional(document)) { $0?[String($1)] }?.string
            }
            variables[entry["name"]?.string ?? ""] = variable
        }
    }

    /// Replaces `$(NAME)` as the kubelet does, and `${NAME}` as a shell does; unknown variables stay.
    private func expanded(_ text: String) -> String {
        let parts = text.split(separator: "$", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { result, part in
            let name = part.dropFirst().prefix { $0 != ")" && $0 != "}" }
            guard part.first == "(" || part.first == "{", let value = variables[String(name)]?.text else {
                return "\(result)$\(part)"
            }
            return result + value + part.dropFirst(name.count + 2)
        }
    }

    /// The settings of etcd's configuration file, which with etcd-druid another container mounts and passes on.
    private func configuration(_ sources: PodSources) -> [String: String] {
        let named = file(flags["config-file"], in: sources).map { [$0] }
        for key in named ?? (flags["listen-client-urls"] == nil ? configMaps.flatMap(sources.keys) : []) {
            guard let bytes = sources[key].map({ Array($0.utf8) }),
                var flags = try? ConfigurationFile.flags(in: SettingsFile(key.key, bytes)).values,
                flags["listen-client-urls"] != nil
            else { continue }
            // etcd-druid has one file for all members, with a list of URLs for each.
            if let own = try? YAML.documents(bytes).first?[path: "advertise-client-urls", name]?.array {
                flags["advertise-client-urls"] = own.compactMap(\.string).joined(separator: ",")
            }
            return flags
        }
        return [:]
    }
}
