package import Model

extension MemberStatus {
    /// Plans the learner with the lowest free number, at a client port and a peer port of a host.
    ///
    /// No client connects to it, so it never accepts both ways of connecting.
    package init(learnerOf cluster: EtcdCluster, on host: String, at address: String, ports: [Int]) {
        self.init()
        let names = (0...cluster.status.learners.count).map { ClusterLearners.name($0, of: cluster.metadata.name) }
        let scheme = cluster.spec.tls == nil ? "http" : "https"
        (name, self.host) = (names.first { !cluster.status.hasLearner(named: $0) } ?? "", host)
        (endpoint, peerURL) = ("\(scheme)://\(address):\(ports[0])", "\(scheme)://\(address):\(ports[1])")
        (role, joiningFor) = (.learner, .size)
        let model = cluster.plannedMembers.oldestSettings ?? MemberSettings(of: cluster.spec)
        settings = model.forLearner(usingTLS: cluster.spec.tls != nil)
    }

    /// The learner after it has left the member list; its data stays in its home until it joins again.
    package var awaitingReturn: MemberStatus {
        var fresh = joining(for: .repair)
        (fresh.role, fresh.lag) = (.learner, LearnerLag())
        (fresh.dbSize, fresh.revision) = (dbSize, revision)
        fresh.lag?.syncedTime = lag?.syncedTime
        return fresh
    }

    /// Whether it is a learner whose home has not had a complete copy of the data yet.
    package func isIncompleteLearner(of cluster: EtcdCluster) -> Bool {
        cluster.status.hasLearner(named: name) && isJoining && lag?.syncedTime == nil
    }
}

extension MemberSettings {
    /// The settings of a learner beside voting members with these.
    ///
    /// It gets twice the quota. etcd does not defragment a learner, so its file stays as large as theirs have ever been, and
    /// its alarm NOSPACE would stop all writes.
    func forLearner(usingTLS: Bool) -> MemberSettings {
        var settings = self
        settings.quota = ByteCount(min((quota ?? .gibibytes(2)).bytes, .max / 2) * 2)
        (settings.tls, settings.trust) = usingTLS ? (.required, trust) : (.off, "")
        settings.forcesRaftSnapshot = nil
        return settings
    }
}

extension [MemberStatus] {
    /// The proven settings of the voting member with the oldest version; nil if there is none.
    var oldestSettings: MemberSettings? {
        filter { !$0.isJoining }.compactMap { $0.formerSettings ?? $0.settings }.min {
            EtcdVersion($0.version) ?? EtcdVersion(0, 0, 0) < EtcdVersion($1.version) ?? EtcdVersion(0, 0, 0)
        }
    }
}
