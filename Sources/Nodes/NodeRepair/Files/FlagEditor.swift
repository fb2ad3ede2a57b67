package import Diagnosis
import Inspectors
package import Etcd
import Manifests
package import Model
package import NodeReading
import System

/// Changes flags of a member in the files that set them, and leaves the rest of these files as it is.
package struct FlagEditor {
    package let node: NodeDescription
    package let files: NodeFiles

    package init(node: NodeDescription, files: NodeFiles) {
        self.node = node
        self.files = files
    }

    /// Whether a value needs no quotes in any of the files.
    package static func isPlain(_ value: String) -> Bool {
        value.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:/=,[]".contains($0)) }
    }

    /// The flags with which a member without data joins these members, and never starts a cluster of its own.
    package func joining(_ members: [EtcdMember]) -> [String: String] {
        let named: [EtcdMember] = members.map {
            EtcdMember(name: $0.hasAddress(of: node.member) ? node.member.name : $0.label, peerURLs: $0.peerURLs)
        }
        var flags: [String: String] = [
            "initial-cluster": MemberChoice.list(named), "initial-cluster-state": "existing",
        ]
        for name in ["discovery", "discovery-srv", "discovery-token", "discovery-endpoints"]
        where node.flags[name] != nil { flags[name] = "" }
        flags["initial-advertise-peer-urls"] = node.member.peerURLs.joined(separator: ",")
        if node.flags["force-new-cluster"] != nil { flags["force-new-cluster"] = "false" }
        return flags
    }

    /// The new contents by path; they are read back as etcd would read them.
    ///
    /// - Throws: `NodeFailure` if the flags cannot be set.
    package func edited(_ flags: [String: String]) throws(NodeFailure) -> [String: [UInt8]] {
        var texts: [String: String] = [:]
        for file in node.configurationFile.map({ [$0] }) ?? node.settingsFiles {
            texts[file] = String(decoding: SavedText.utf8(try files.bytes(file) ?? []), as: UTF8.self)
        }
        let former: [String: String] = texts
        for (flag, value) in flags.sorted(by: { $0.key < $1.key }) where node.flags[flag] != value {
            set(flag, to: value, in: &texts)
        }
        for attempt in [texts.filter { former[$0.key] != $0.value }, try rewritten(flags)]
        where flags.values.allSatisfy(Self.isPlain) {
            let contents: [String: [UInt8]] = attempt.mapValues { Array($0.utf8) }
            let found: [String: String]? = try? NodeReader(files: files.overlaid(with: contents)).read(
                node.distribution ?? ""
            ).flags
            if let found, flags.allSatisfy({ found[$0.key] ?? ($0.value == "false" ? "false" : "") == $0.value }) {
                return contents
            }
        }
        let wanted: [String] = flags.map { "--\($0.key)=\($0.value)" }.sorted()
        throw NodeFailure(
            "cannot set \(wanted.listed.inert) in \(node.file.inert); write these flags there with plain values, and run the command again"
        )
    }

    /// Sets the flags; each file is kept once as a hidden one with the time.
    package func write(_ flags: [String: String], at time: Timestamp) throws {
        for (path, bytes) in try edited(flags) {
            let kept: String = FormerFile.name(of: FormerFile.hidden(path), at: time)
            if !FormerFile.exists(kept), let former = try files.bytes(path) {
                try OutputFile.writePrivate(kept, former)
            }
            try Files<FileError>.makeDirectory(File.parent(path))
            try OutputFile.replace(path, with: bytes)
        }
    }

    private static func variable(_ flag: String) -> String { "ETCD_" + flag.uppercased().replacing("-", with: "_") }

    private func set(_ flag: String, to value: String, in texts: inout [String: String]) {
        var isSet: Bool = false
        for (file, text) in texts {
            texts[file] = Self.lines(text).map { line in
                let new: String? =
                    node.configurationFile == nil
                    ? Self.setting(flag, to: value, in: line)
                    : line.hasPrefix("\(flag):") ? Self.entry(flag, value) : nil
                isSet = isSet || new != nil
                return new ?? line
            }.joined(separator: "\n")
        }
        guard !isSet else { return }
        func append(_ line: String, to file: String) {
            let text: String = texts[file] ?? "[Service]"
            texts[file] = text + (text.last?.isNewline == true ? "" : "\n") + line + "\n"
        }
        if let file = node.configurationFile { return append(Self.entry(flag, value), to: file) }
        if case .service(let unit, _, _) = node.starter {
            let assignment: String = "\(Self.variable(flag))=\(value)"
            if let file = node.settingsFiles.last, !file.contains("/systemd/system/") {
                return append(assignment, to: file)
            }
            return append(
                "Environment=\(assignment)", to: files.path("\(EtcdUnit.directories[0])/\(unit).d/lodestone.conf"))
        }
        var lines: [String] = Self.lines(texts[node.file] ?? "")
        // etcd refuses a flag beside its variable.
        guard node.flags[flag] == nil, let index = lines.firstIndex(where: { $0.trimmed.hasPrefix("- --data-dir=") })
        else { return }
        lines.insert(lines[index].prefix { $0 == " " } + "- --\(flag)=\(value)", at: index + 1)
        texts[node.file] = lines.joined(separator: "\n")
    }

    private static func entry(_ flag: String, _ value: String) -> String {
        "\(flag): \(value == "false" ? value : "'\(value)'")"
    }

    private static func lines(_ text: String) -> [String] {
        text.utf8.split(separator: 10, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The line with another value for a flag or its variable; nil if it has neither.
    private static func setting(_ flag: String, to value: String, in line: String) -> String? {
        guard !line.trimmed.hasPrefix("#") else { return nil }
        func isEnd(_ letter: Character) -> Bool { letter.isWhitespace || "\"'\\".contains(letter) }
        for name in ["--\(flag)", variable(flag)] {
            for place in line.ranges(of: name).reversed() {
                var rest: Substring = line[place.upperBound...]
                let next: Substring = rest.drop { $0 == " " }
                if next.first == "=" {
                    rest = next.count == rest.count ? next.dropFirst() : next.dropFirst().drop { $0 == " " }
                } else if !name.hasPrefix("-") || !isEnd(rest.first ?? " ") {
                    continue
                } else if value != "false" {
                    // The value may stand in the next line.
                    guard rest.first == " ", next.first ?? "\\" != "\\" else { continue }
                    rest = next
                }
                if let quote = rest.first, "\"'".contains(quote), line[..<place.lowerBound].last != quote,
                    let end = rest.dropFirst().firstIndex(of: quote)
                {
                    rest = rest[end...].dropFirst()
                }
                return "\(line[..<place.upperBound])=\(value)\(rest.drop { !isEnd($0) })"
            }
        }
        return nil
    }

    /// The whole document in a new layout, for JSON and for YAML that is not written line by line.
    private func rewritten(_ flags: [String: String]) throws(NodeFailure) -> [String: String] {
        let file: String = node.configurationFile ?? node.file
        guard node.configurationFile != nil || node.starter == .staticPod, var document = try files.document(file)
        else { return [:] }
        var containers: [Value] = document[path: "spec", "containers"]?.array ?? []
        guard let index = containers.firstIndex(where: { $0["name"] == "etcd" }) ?? containers.indices.first else {
            for (flag, value) in flags { document[flag] = value == "false" ? false : .string(value) }
            return [file: document.yaml]
        }
        let (container, names): (Value, [String]) = (containers[index], flags.keys.map(Self.variable))
        let list: String = container["args"] == nil ? "command" : "args"
        // Of a repeated flag, the last one counts.
        containers[index][list] = .array(
            (container[list]?.array ?? []) + flags.map { "--\($0.key)=\($0.value)" }.sorted().map(Value.string))
        containers[index]["env"] = container["env"]?.array.map {
            .array($0.filter { !names.contains($0["name"]?.string ?? "") })
        }
        document["spec"]?["containers"] = .array(containers)
        return [file: document.yaml]
    }
}
