import Model

extension MemberSpec {
    /// The arguments of etcd, without the name of the program.
    ///
    /// Every flag has the form `--name=value`; Go accepts this form for switches too. The log has the JSON format and
    /// goes to standard error. By default, etcd 3.4 would write it to the journal under systemd.
    ///
    /// - Parameter directory: the home of the member.
    /// - Returns: the arguments.
    /// - Throws: `invalidSpec` or `reservedFlag`.
    func arguments(in directory: MemberDirectory) throws(NodeError) -> [String] {
        try validate()
        var flags = [
            ("name", identity.member), ("data-dir", directory.dataPath),
            ("listen-client-urls", Self.listening(at: [clientURL, otherClientURL])),
            ("advertise-client-urls", clientURL),
            ("listen-peer-urls", Self.listening(at: [peerURL, otherPeerURL])),
            ("initial-advertise-peer-urls", peerURL),
            ("initial-cluster", initialCluster.map { "\($0.name)=\($0.url)" }.joined(separator: ",")),
            ("initial-cluster-token", identity.incarnation), ("initial-cluster-state", initialState.rawValue),
            ("logger", "zap"), ("log-outputs", "stderr"),
        ]
        if let log = MemberStorage(home: directory).separateLog { flags.append(("wal-dir", log)) }
        if let quotaBytes { flags.append(("quota-backend-bytes", "\(quotaBytes)")) }
        flags += certificates?.flags(in: directory) ?? []
        // The profile of the goroutines shows how many clients still connect in the old way.
        if otherClientURL != nil { flags.append(("enable-pprof", "true")) }
        flags += extraArguments.filter { otherClientURL == nil || $0.key != "enable-pprof" }
            .sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        return flags.map { "--\($0.0)=\($0.1)" }
    }

    private static func listening(at urls: [String?]) -> String {
        urls.compactMap(\.self).map(ListeningAddress.of(url:)).joined(separator: ",")
    }

    /// The arguments that users choose, without the place, the log and the membership of the member.
    ///
    /// Of the addresses for clients, only their number and whether they use TLS are included.
    static func settings(in arguments: some Sequence<String>) -> Set<String> {
        let placing = [
            "--name=", "--data-dir=", "--wal-dir=", "--listen-", "--advertise-", "--initial-", "--logger=",
            "--log-outputs=",
        ]
        var settings: Set<String> = []
        for argument in arguments {
            if !placing.contains(where: { argument.hasPrefix($0) }) { settings.insert(argument) }
            guard argument.hasPrefix("--listen-client-urls=") else { continue }
            settings.formUnion(["http://", "https://"].filter { argument.contains($0) })
        }
        return settings
    }

    /// Checks the additional arguments of a record before a member is started.
    ///
    /// - Throws: `reservedFlag` with the reason, or `invalidSpec` if a name or value is not valid.
    public static func validate(extraArguments: [String: String], member: String) throws(NodeError) {
        for (flag, value) in extraArguments.sorted(by: { $0.key < $1.key }) {
            if let reason = reservation(of: flag) {
                throw .reservedFlag(member: member, flag: flag, reason: reason)
            }
            guard isFlagName(flag) else {
                throw .invalidSpec(
                    member: member,
                    problem: "\"\(flag)\" is not a valid flag name; use lower case without leading dashes")
            }
            guard isPlain(value) else {
                throw .invalidSpec(member: member, problem: "the value of --\(flag) contains a control character")
            }
        }
    }

    private func validate() throws(NodeError) {
        let member = identity.description
        func refuse(_ problem: String) -> NodeError { .invalidSpec(member: member, problem: problem) }
        guard !identity.member.isEmpty, isNameLike(identity.member) else {
            throw refuse("the name \"\(identity.member)\" must consist of letters, digits, '-', '_' and '.'")
        }
        guard !identity.incarnation.isEmpty, !identity.clusterUID.isEmpty, Self.isPlain(identity.incarnation) else {
            throw refuse("the cluster has no uid or no incarnation")
        }
        let own = [clientURL, peerURL] + [otherClientURL, otherPeerURL].compactMap(\.self)
        if certificates == nil, let url = own.first(where: { $0.hasPrefix("https://") }) {
            throw refuse("it has no certificate for \(url)")
        }
        for url in own + initialCluster.map(\.url) {
            guard url.hasPrefix("http://") || url.hasPrefix("https://"), Self.isPlain(url), !url.contains(",") else {
                throw refuse("\"\(url)\" is not a single http or https URL")
            }
        }
        guard clientURL != peerURL else { throw refuse("the client URL and the peer URL are both \(clientURL)") }
        guard initialCluster.contains(Peer(name: identity.member, url: peerURL)) else {
            throw refuse("the initial cluster does not contain the member with the peer URL \(peerURL)")
        }
        guard Set(initialCluster.map(\.name)).count == initialCluster.count,
            Set(initialCluster.map(\.url)).count == initialCluster.count
        else { throw refuse("the initial cluster contains a name or a peer URL twice") }
        if let quotaBytes, quotaBytes <= 0 { throw refuse("the quota of \(quotaBytes) bytes is not positive") }
        if let problem = walPath.flatMap(ClusterStorage.objection(toPath:)) { throw refuse("walPath: \(problem)") }
        try Self.validate(extraArguments: extraArguments, member: member)
    }

    private func isNameLike(_ text: String) -> Bool {
        text.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."):
                true
            default: false
            }
        }
    }

    private static func isFlagName(_ text: String) -> Bool {
        guard let first = text.utf8.first, (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(first) else { return false }
        return text.utf8.allSatisfy { byte in
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || byte == UInt8(ascii: "-")
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
        }
    }

    private static func isPlain(_ text: String) -> Bool {
        text.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0x7f }
    }
}
