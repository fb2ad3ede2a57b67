public import Etcd
public import Model
import Synchronization
public import Transport

/// Finds the members of clusters, and keeps one client for each, so that many probes share a connection.
public final class MemberFinder: Sendable {
    /// The members of a cluster, as they were found.
    public struct Membership: Sendable {
        /// The members, by name.
        public var members: [DialledMember]
        /// The members of `spec.learners` in the list; `members` does not contain them.
        public var learners: [DialledMember] = []
        /// Why the list may be incomplete; nil if it is complete.
        public var problem: EvidenceFailure?
        /// The endpoints that belong to another cluster.
        public var strangers: [ForeignEndpoint] = []
        /// The members known in advance that are no longer in the member list.
        public var removed: [String] = []
        /// Whether no endpoint answers for the cluster or belongs to a member, so that only the last members led to it.
        public var areEndpointsOutdated: Bool = false
        /// An endpoint, and after it those that have its cluster ID and are separate clusters; none if there is no such one.
        public var separate: [String] = []
        /// The endpoints that neither answer nor belong to a member.
        public var unused: [String] = []
        /// The cluster whose member list this is; nil without a list.
        var clusterID: ClusterID?
    }

    private struct ClientKey: Hashable {
        let url: String
        let tls: TLSOptions?
        let credentials: EtcdCredentials?
        /// Another cluster at the same address does not know the token of the former one.
        let clusterID: ClusterID?
        /// A member of `spec.learners` gets its tokens from the others, and outlives their moves.
        let issuers: [String]

        init(_ url: String, of target: ClusterTarget) {
            issuers = target.learners.contains { $0.endpoint == url } ? target.urls : []
            (self.url, tls, credentials, clusterID) = (url, target.tls, target.credentials, target.expectedClusterID)
        }
    }

    private struct KnownList {
        let target: ClusterTarget
        let list: [EtcdMember]
        let clusterID: ClusterID?
        var foundAt: ContinuousClock.Instant
        /// Whether an endpoint gave the list, and not only one of the last members.
        let isFromEndpoint: Bool
        /// The endpoints that did not answer.
        let silent: [String]
        /// The members with their clients, once they were needed.
        var dialled: Membership?

        /// Whether a member is about to start or to join.
        var isChanging: Bool {
            target.knownMembers.isEmpty && list.contains { $0.clientURLs.isEmpty }
                || target.awaitsNodes && !silent.isEmpty
        }

        /// The list, marked as old, so that it is read again next time.
        func outdated(by age: Duration) -> KnownList {
            var list = self
            list.foundAt -= age
            return list
        }
    }

    private struct State {
        var clients: [ClientKey: EtcdClient] = [:]
        var lists: [String: KnownList] = [:]
        /// What the last probe has seen of each cluster whose members others change.
        var courses: [String: LogCourse] = [:]
        /// The clients that were last needed for each cluster.
        var used: [String: [ClientKey]] = [:]
        /// The clients that were made since the last member list, by the name in their target.
        var made: [String: Set<ClientKey>] = [:]
    }

    let engine: HTTPEngine
    let holds: HoldLedger = HoldLedger()
    package let snapshots: SnapshotRegister
    private let state = Mutex(State())
    /// Member lists change rarely, and reading one costs a request.
    private let listLifetime: Duration

    /// Creates a finder; member lists are read again after `listLifetime`.
    public init(engine: HTTPEngine, listLifetime: Duration = .seconds(30), snapshotsAtOnce: Int = 4) {
        self.engine = engine
        snapshots = SnapshotRegister(limit: snapshotsAtOnce)
        self.listLifetime = listLifetime
    }

    public func client(for url: String, of target: ClusterTarget) throws(EndpointError) -> EtcdClient {
        let isOwn = (target.knownMembers + target.learners).contains { $0.endpoint == url }
        guard isOwn || !target.barred.contains(url) else {
            throw .barred(url)
        }
        var client = try sharedClient(for: url, of: target)
        client.snapshots = SnapshotAccess(snapshots)
        client.isBarred = target.barred.containsCluster
        client.noteHold = { [holds, name = target.name] in holds.add($0, at: url, of: name) }
        client.leaseLists = holds.leaseLists(at: url, of: target.name, limit: target.holdLimit)
        return client
    }

    /// How long the clients of this finder have held the members of all clusters that have a record.
    public var heldTimes: [(cluster: String, member: String, time: HeldTime)] {
        var all: [(cluster: String, member: String, time: HeldTime)] = []
        for (name, known) in state.withLock({ $0.lists }) where name == known.target.name {
            for member in (known.dialled ?? membership(known)).members {
                all.append((name, member.name, holds.time(at: member.endpoint, of: name)))
            }
        }
        return all
    }

    private func sharedClient(for url: String, of target: ClusterTarget) throws(EndpointError) -> EtcdClient {
        let key = ClientKey(url, of: target)
        if let known = state.withLock({ $0.clients[key] }) { return known }
        let endpoint = try Endpoint(url: url, tls: target.tls(for: url))
        let others = target.credentials == nil ? [] : target.urls.filter { $0 != url }
        let client = EtcdClient(
            engine: engine, endpoint: endpoint, credentials: target.credentials,
            others: others.compactMap { try? Endpoint(url: $0, tls: target.tls(for: $0)) }, sharesConnection: true)
        return state.withLock { state in
            if let known = state.clients[key] { return known }
            state.clients[key] = client
            state.made[target.name, default: []].insert(key)
            return client
        }
    }

    /// The members of a cluster, from member lists that are at most `listLifetime` old.
    ///
    /// Every endpoint is asked, so that the result does not depend on which one answers first. The members are those
    /// that any endpoint of the cluster lists; endpoints of other clusters are reported. An endpoint that does not
    /// answer costs `timeout`.
    ///
    /// - Parameters:
    ///   - target: How to reach the cluster.
    ///   - name: The name under which the member list is stored.
    ///   - timeout: The time limit for each endpoint.
    /// - Returns: The members, why the list may be incomplete, and the endpoints of other clusters.
    public func members(of target: ClusterTarget, named name: String, timeout: Duration) async -> Membership {
        await members(of: target, named: name, timeout: timeout, followsChanges: false)
    }

    /// The same; a probe `followsChanges`, and reads a list again that is about to change.
    ///
    /// Other work need not wait for that.
    func members(of target: ClusterTarget, named name: String, timeout: Duration, followsChanges: Bool) async
        -> Membership
    {
        let now = ContinuousClock.now
        let known = state.withLock { $0.lists[name] }
        if let known, known.target == target, now - known.foundAt < listLifetime, !followsChanges || !known.isChanging {
            if let dialled = known.dialled { return dialled }
            let dialled: Membership = membership(known)
            state.withLock { if $0.lists[name]?.foundAt == known.foundAt { $0.lists[name]?.dialled = dialled } }
            return dialled
        }
        let (given, failure) = await askForLists(at: target.urls, target, timeout: timeout)
        let lists = given.clusterID == nil ? await askLastMembers(after: given, target, timeout: timeout / 2) : given
        guard lists.clusterID == nil else {
            let own: [MemberLists.Answer] = lists.answers.filter { $0.clusterID == lists.clusterID }
            let separate: [String] = await SeparateClusters.endpoints(among: own, timeout: timeout / 2) {
                try? client(for: $0, of: target)
            }
            // One ID must not stand for the members of several clusters in turn.
            let single: MemberLists = MemberLists(
                answers: lists.answers.filter { !separate.contains($0.endpoint) || $0.memberID != own.first?.memberID },
                silent: lists.silent, expected: lists.expected)
            let list = await locate(single, of: target, timeout: timeout)
            let found = KnownList(
                target: target, list: list, clusterID: lists.clusterID, foundAt: now,
                isFromEndpoint: given.clusterID != nil, silent: given.silent)
            // Lists that disagree are read again at the next observation.
            state.withLock {
                $0.lists[name] = lists.isSettled && separate.isEmpty ? found : found.outdated(by: listLifetime)
            }
            closeAbandoned(named: name, for: target, found.list)
            var result = membership(found)
            state.withLock { [result] in if $0.lists[name]?.foundAt == now { $0.lists[name]?.dialled = result } }
            result.problem = lists.problem
            result.separate = separate.isEmpty ? [] : own.prefix(1).map(\.endpoint) + separate
            // A member that now belongs to another cluster is reported by its own Status.
            result.strangers = Self.strangers(in: lists, except: result.members.map(\.endpoint))
            return result
        }
        // An etcd of another cluster at a known member's address is also reported by its own Status.
        let strangers = Self.strangers(in: lists, except: target.knownMembers.map(\.endpoint))
        // Without an answer, the old list is still the best one.
        if let known, known.target == target, lists.answers.isEmpty || known.clusterID == target.expectedClusterID {
            var result = membership(known)
            result.strangers = strangers
            return result
        }
        var reduced = target
        if target.expectedClusterID != nil, !lists.silent.isEmpty {
            reduced.endpoints.removeAll { !lists.silent.contains($0) }
        }
        return Membership(members: dial([], of: reduced), problem: failure, strangers: strangers)
    }

    /// Adds the lists of the last members: every member at the endpoints may have been replaced, one after the other.
    ///
    /// Only answers for the record's own cluster count, because other clusters may have got these addresses.
    private func askLastMembers(after given: MemberLists, _ target: ClusterTarget, timeout: Duration) async
        -> MemberLists
    {
        let urls = target.lastMembers.map(\.endpoint).filter { !target.endpoints.contains($0) }
        guard let expected = target.expectedClusterID, !urls.isEmpty else { return given }
        let own = await askForLists(at: urls, target, timeout: timeout).0.answers.filter { $0.clusterID == expected }
        return MemberLists(answers: given.answers + own, silent: given.silent, expected: expected)
    }

    private static func strangers(in lists: MemberLists, except known: [String]) -> [ForeignEndpoint] {
        lists.strangers.filter { !known.contains($0.endpoint) }
    }

    /// Removes a cluster and closes its connections.
    public func forget(_ name: String) {
        holds.forget(name)
        let used = state.withLock { state in
            state.lists[name] = nil
            state.courses[name] = nil
            return Set(state.used.removeValue(forKey: name) ?? []).union(state.made.removeValue(forKey: name) ?? [])
        }
        close(used)
    }

    /// Closes connections that a changed record does not use any more: to former endpoints, or with a replaced
    /// certificate.
    private func closeAbandoned(named name: String, for target: ClusterTarget, _ list: [EtcdMember]) {
        let needed = keys(of: target, list)
        let old: [ClientKey] = state.withLock { state in
            // Work that read the record before any of its changes may have asked for a former client again.
            let made: Set<ClientKey> = state.made.removeValue(forKey: target.name) ?? []
            return Array(made) + (state.used.updateValue(needed, forKey: name) ?? [])
        }
        close(Set(old.filter { !needed.contains($0) }), keepingConnectionsOf: needed)
    }

    /// Clients with the same URL and certificates share their connections, whatever their users and cluster IDs are.
    private func close(_ keys: Set<ClientKey>, keepingConnectionsOf needed: [ClientKey] = []) {
        for key in keys {
            let client: EtcdClient? = state.withLock { $0.clients.removeValue(forKey: key) }
            if !needed.contains(where: { $0.url == key.url && $0.tls == key.tls }) { client?.close() }
        }
    }

    package var clientCount: Int { state.withLock { $0.clients.count } }

    private func keys(of target: ClusterTarget, _ list: [EtcdMember]) -> [ClientKey] {
        // Members that are known in advance may still advertise a former address.
        let advertised = target.knownMembers.isEmpty ? list.flatMap(\.clientURLs).map(target.reachable) : []
        let urls =
            target.endpoints + target.lastMembers.map(\.endpoint) + place(list, of: target).map(\.endpoint) + advertised
        return Set(urls).map { ClientKey($0, of: target) }
    }

    /// Removes the member list of a cluster, so that the next call reads it again.
    public func refresh(_ name: String) {
        state.withLock { $0.lists[name] = nil }
    }

    /// Takes what a probe has seen; true if the members may have changed, so that the next call reads their list again.
    func note(_ course: LogCourse, named name: String) -> Bool {
        state.withLock { state in
            guard let former = state.courses.updateValue(course, forKey: name), former != course else { return false }
            state.lists[name] = state.lists[name]?.outdated(by: listLifetime)
            return true
        }
    }

    /// The member lists of all endpoints; if none answers, the first failure.
    private func askForLists(
        at urls: [String], _ target: ClusterTarget, timeout: Duration
    ) async -> (MemberLists, EvidenceFailure?) {
        let results: [Result<EtcdMemberList, EvidenceFailure>] = await urls.atOnce {
            await self.askForList($0, target, timeout: timeout)
        }
        var (answers, silent, failure): ([MemberLists.Answer], [String], EvidenceFailure?) = ([], [], nil)
        for (index, result) in results.enumerated() {
            switch result {
            case .success(let list):
                answers.append(
                    MemberLists.Answer(
                        endpoint: urls[index], clusterID: list.header.clusterID, memberID: list.header.memberID,
                        raftTerm: list.header.raftTerm, members: list.members))
            case .failure(let reason):
                silent.append(urls[index])
                failure = failure ?? reason
            }
        }
        if urls.isEmpty { failure = EvidenceFailure(.other, "no endpoint is known") }
        let lists = MemberLists(answers: answers, silent: silent, expected: target.expectedClusterID)
        return (lists, answers.isEmpty ? failure : nil)
    }

    private func askForList(
        _ url: String, _ target: ClusterTarget, timeout: Duration
    ) async -> Result<EtcdMemberList, EvidenceFailure> {
        do throws(EndpointError) {
            let client = try client(for: url, of: target)
            let answer = await EvidenceFailure.catching { () async throws(EtcdError) in
                try await client.memberList(linearizable: false, timeout: timeout)
            }
            // `etcd grpc-proxy` lists itself instead of the members, without any ID.
            if case .success(let list) = answer, list.header.clusterID == 0, list.members.allSatisfy({ $0.id == 0 }) {
                return .failure(
                    EvidenceFailure(
                        .other,
                        "\(url) is an etcd grpc-proxy, which hides the members; use the client URLs of the members"))
            }
            return answer
        } catch {
            return .failure(EvidenceFailure(.other, error.description))
        }
    }

    /// The members, each with its best client URL first.
    ///
    /// A member may advertise several URLs, and the first one may lead nowhere or to another member.
    private func locate(_ lists: MemberLists, of target: ClusterTarget, timeout: Duration) async -> [EtcdMember] {
        let known = Set(target.knownMembers.map(\.name))
        let ambiguous = lists.ambiguous.filter { !known.contains($0.name) }
        // The members that Lodestone runs have the names of their record.
        var list = known.isEmpty ? lists.distinctMembers : lists.members
        guard !ambiguous.isEmpty else { return list }
        return await withTaskGroup(of: (MemberID, String?).self) { group in
            for member in ambiguous {
                group.addTask { (member.id, await self.address(of: member, lists, target, timeout: timeout)) }
            }
            for await (id, url) in group {
                guard let url, let index = list.firstIndex(where: { $0.id == id }) else { continue }
                list[index].clientURLs.removeAll { $0 == url }
                list[index].clientURLs.insert(url, at: 0)
            }
            return list
        }
    }

    private func address(
        of member: EtcdMember, _ lists: MemberLists, _ target: ClusterTarget, timeout: Duration
    ) async -> String? {
        let (given, exclusive) = (lists.endpoint(of: member), lists.exclusiveURLs(of: member))
        // The only endpoint of a record, and one that several members advertise, may be a load balancer.
        if let given, exclusive.contains(given) || target.endpoints.count > 1 && !member.clientURLs.contains(given) {
            return given
        }
        // URLs that the record maps or names are known to be reachable.
        let named = member.clientURLs.filter { target.endpoints.contains(target.reachable($0)) }
        let all = named + member.clientURLs.filter { !named.contains($0) }
        let urls = all.filter(exclusive.contains) + (given == nil ? all.filter { !exclusive.contains($0) } : [])
        var answers: [(url: String, respondent: MemberURLChoice.Respondent)] = []
        for url in urls {
            guard let client = try? client(for: target.reachable(url), of: target) else { continue }
            let respondent = await MemberURLChoice.respondent(at: client, timeout: timeout / urls.count)
            answers.append((url, respondent))
            if respondent == .member(member.id) { break }
        }
        if let given { answers.append((given, .member(member.id))) }
        return MemberURLChoice.choose(for: member.id, from: answers)
    }

    private func membership(_ known: KnownList) -> Membership {
        let all = dial(known.list, of: known.target)
        // One that a person has given a vote counts for the quorum.
        func isLasting(_ member: DialledMember) -> Bool {
            member.isLearner && known.target.learners.contains { member.peerURLs.contains($0.peerURL) }
        }
        let members = all.filter { !isLasting($0) }
        let removed = known.target.knownMembers.filter { old in
            !known.list.isEmpty && !members.contains { $0.name == old.name || $0.endpoint == old.endpoint }
        }
        return Membership(
            members: members, learners: all.filter(isLasting), problem: nil, removed: removed.map(\.name),
            areEndpointsOutdated: !known.isFromEndpoint
                && !all.contains { known.target.endpoints.contains($0.endpoint) },
            unused: known.silent.filter { url in
                known.target.endpoints.contains(url) && !all.contains { $0.endpoint == url }
            },
            clusterID: known.clusterID)
    }

    private func dial(_ list: [EtcdMember], of target: ClusterTarget) -> [DialledMember] {
        var members = place(list, of: target)
        for index in members.indices {
            members[index].client = try? client(for: members[index].endpoint, of: target)
        }
        return members
    }

    /// The members with their URLs, still without clients.
    private func place(_ list: [EtcdMember], of target: ClusterTarget) -> [DialledMember] {
        var members = list.map { member -> DialledMember in
            let preferred = member.clientURLs.first.map { target.reachable($0) }
            // A member that was added but never started has neither a name nor a client URL.
            let known =
                target.knownMembers.first {
                    $0.name == member.name || $0.endpoint == preferred || member.peerURLs.contains($0.peerURL)
                } ?? target.learners.first { member.peerURLs.contains($0.peerURL) }
            let url = known?.endpoint ?? preferred ?? ""
            let name = member.name.isEmpty ? (known?.name ?? (url.isEmpty ? member.id.text : url)) : member.name
            return DialledMember(
                name: name, id: member.id, isLearner: member.isLearner, endpoint: url, peerURLs: member.peerURLs)
        }
        // A member that is not in the list was removed and does not count for the quorum.
        if members.isEmpty {
            members = target.expectedMembers.map {
                DialledMember(name: $0.name, id: nil, isLearner: false, endpoint: $0.endpoint, peerURLs: [])
            }
        }
        if members.isEmpty {
            members = target.endpoints.map {
                DialledMember(name: $0, id: nil, isLearner: false, endpoint: $0, peerURLs: [])
            }
        }
        return members.sorted { $0.name < $1.name }
    }
}

extension ClusterTarget {
    /// All given URLs: the endpoints and those of the members known in advance.
    fileprivate var urls: [String] {
        var urls: [String] = []
        for url in endpoints + knownMembers.map(\.endpoint) where !urls.contains(url) { urls.append(url) }
        return urls
    }

    /// The members that are probed while no member list is known.
    fileprivate var expectedMembers: [KnownMember] { knownMembers + (isEdited ? [] : lastMembers) }

    /// The certificates for a URL; nil without TLS.
    fileprivate func tls(for url: String) -> TLSOptions? { url.hasPrefix("https://") ? tls ?? TLSOptions() : nil }
}
