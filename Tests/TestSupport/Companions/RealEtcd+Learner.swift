extension RealEtcd {
    /// Lets a further member join as kubeadm does, as a learner that is promoted, and ends it after `body`.
    ///
    /// `body` gets its ID and its peer URL. The cluster must have no TLS.
    public func withPromotedLearner(named name: String, _ body: (String, String) async throws -> Void) async throws {
        try await withLearner(named: name) { id, peerURL in
            try await eventually("\(name) is promoted", timeout: .seconds(60)) {
                (try? await etcdctl("member", "promote", id)) != nil
            }
            try await body(id, peerURL)
        }
    }

    /// The same for a member that stays a learner.
    public func withLearner(named name: String, _ body: (String, String) async throws -> Void) async throws {
        let urls: [String] = try FreePort.next(2).map { "http://127.0.0.1:\($0)" }
        let added: String = try await etcdctl("member", "add", name, "--learner", "--peer-urls", urls[1])
        let id: String = String(added.split(separator: " ").dropFirst().first ?? "")
        let peers: [String] = members.map { "\($0.name)=\($0.peerURL)" } + ["\(name)=\(urls[1])"]
        let process: ChildProcess = try await ChildProcess.start(
            "\(members[0].binaryDirectory)/etcd",
            [
                "--name", name, "--data-dir", "\(scratchDirectory)/\(name)", "--listen-client-urls", urls[0],
                "--advertise-client-urls", urls[0], "--listen-peer-urls", urls[1], "--initial-advertise-peer-urls",
                urls[1], "--initial-cluster", peers.joined(separator: ","), "--initial-cluster-state", "existing",
            ], environment: ["ETCD_UNSAFE_NO_FSYNC": "true"], output: "\(scratchDirectory)/\(name).log")
        do {
            try await eventually("\(name) has started", timeout: .seconds(60)) {
                try await etcdctl("member", "list").contains(urls[0])
            }
            try await body(id, urls[1])
        } catch {
            try? await process.end()  // Report the error of the body.
            throw error
        }
        try await process.end()
    }
}
