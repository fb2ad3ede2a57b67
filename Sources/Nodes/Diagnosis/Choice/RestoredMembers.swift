package import Etcd
import Inspectors
package import Model

/// Decides which voters a restored cluster gets if its user has named none; all lists are matched by ID.
///
/// A wrong list gives a cluster without a quorum, or several clusters. So each doubt is a question to the user.
///
/// A database can be wrong: etcd 3.5.1 to 3.5.19 stores no name for a member that has joined, and only its first peer
/// URL. A restore with etcd 3.4 leaves the former members there, and a database of 3.4 does not show which ones they
/// are.
package struct RestoredMembers: Sendable {
    /// The former data on this machine.
    package struct Disk: Sendable {
        let identity: RaftIdentity
        let stored: StoredMembers
        /// Whether it has reached the revision of the restored state.
        let isCurrent: Bool

        package init(identity: RaftIdentity, stored: StoredMembers, isCurrent: Bool) {
            self.identity = identity
            self.stored = stored
            self.isCurrent = isCurrent
        }
    }

    private let backup: BackupMembers
    /// The cluster of the backup; nil for a snapshot file.
    private let source: ClusterID?
    package var disk: Disk?
    /// The voters of the record, with IDs and names; none if they are unknown.
    package var recorded: [EtcdMember] = []
    /// The cluster that the record has last seen.
    package var recordedCluster: ClusterID?
    /// The members that the files of nodes name; they have no IDs, so they only complete the list in a question.
    package var configured: [EtcdMember] = []

    package init(of backup: BackupMembers, source: ClusterID?) {
        self.backup = backup
        self.source = source
    }

    /// The voters, each with its name and its peer URLs.
    ///
    /// - Throws: `NodeFailure` that asks for `--initial-cluster`.
    package func voters() throws(NodeFailure) -> [EtcdMember] {
        if let objection = backup.objection {
            throw question("the list of members in the storage \(objection)", suggesting: ofState)
        }
        let voters: [EtcdMember] = try recorded.isEmpty ? withoutRecord() : withRecord()
        if let problem = Self.problem(with: voters) { throw question(problem, suggesting: voters) }
        return voters
    }

    /// The member of this machine: the named one, or the one with its host name, with its data or, if alone, its address.
    ///
    /// - Throws: `NodeFailure` that asks for `--member`.
    package func own(_ name: String?, among voters: [EtcdMember], host: String, isHere: (EtcdMember) -> Bool)
        throws(NodeFailure) -> String
    {
        if name == nil, !voters.contains(where: { $0.name == host }) {
            if let own = voters.first(where: { $0.id == disk?.identity.member }) { return own.name }
            // A member that the user has listed has no ID.
            let hasOtherData: Bool = witness != nil && voters.allSatisfy { $0.id != .noMember }
            if voters.count == 1, hasOtherData || !isHere(voters[0]) {
                let option: ShellCommand = "--member \(voters[0].name)"
                throw NodeFailure(
                    "the only voter is \(MemberChoice.list(voters).inert), but this machine has "
                        + "\(hasOtherData ? "the data of another member" : "another name and address"); nothing was restored\n"
                        + "if this machine takes its place, add \(option.line); otherwise name all members with --initial-cluster"
                )
            }
        }
        return try MemberChoice.own(name, among: voters.map(\.name), host: host)
    }

    /// Refuses a member whose peer URLs this machine does not advertise.
    package func require(_ own: EtcdMember, among voters: [EtcdMember], advertises urls: [String]) throws(NodeFailure) {
        guard !urls.isEmpty, !own.hasAddress(of: EtcdMember(peerURLs: urls)), Set(own.peerURLs).isDisjoint(with: urls)
        else { return }
        throw question(
            "the backup has the member \(MemberChoice.list([own]).inert), but this machine advertises "
                + urls.joined(separator: ",").inert,
            suggesting: voters.map { $0 == own ? EtcdMember(name: own.name, peerURLs: urls) : $0 })
    }

    /// The disk, if it belongs to the backup's cluster and its members are certain.
    private var witness: Disk? {
        guard let disk, !disk.stored.isInDoubt else { return nil }
        let isListed: Bool = backup.candidates.contains { $0.id == disk.identity.member }
        return source.map { $0 == disk.identity.cluster } ?? isListed ? disk : nil
    }

    /// Whether the list on the disk can be newer; without a reported list, the change log shows no change of members.
    private var isDiskLater: Bool {
        witness.map { $0.isCurrent || !backup.isReported && $0.stored.index > backup.index } ?? false
    }

    /// The voters of the state, with what the disk and the record know about the same members.
    private var ofState: [EtcdMember] {
        let onDisk: [EtcdMember] = witness?.stored.members ?? []
        let former: [MemberID] = backup.isInDoubt ? witness?.stored.leftovers.map(\.id) ?? [] : []
        // Some releases keep the first peer URL of a member in the database.
        let newer: [EtcdMember] = !backup.isReported && isDiskLater ? onDisk : []
        return backup.members.filter { !$0.isLearner && !former.contains($0.id) }.map {
            EtcdMember(id: $0.id).completed(by: newer + [$0] + onDisk + recorded)
        }
    }

    private func withoutRecord() throws(NodeFailure) -> [EtcdMember] {
        let state: [EtcdMember] = ofState
        let onDisk: [EtcdMember] = Self.voters(among: witness?.stored.members ?? [])
        if isDiskLater {
            // A member that was replaced under its name and its URLs leaves the list as it is.
            if MemberChoice.list(onDisk) == MemberChoice.list(state) { return onDisk }
            // The disk also shows which entries of a doubtful database are members.
            if backup.isInDoubt, Self.ids(onDisk) == Self.ids(Self.voters(among: backup.candidates)) { return onDisk }
            throw question(
                "the backup has the members \(shown(state)), but the data on this machine has \(shown(onDisk))",
                suggesting: onDisk)
        }
        guard backup.isInDoubt, witness == nil || Self.ids(onDisk) != Self.ids(state) else { return state }
        throw doubt(about: state)
    }

    private func withRecord() throws(NodeFailure) -> [EtcdMember] {
        let state: [EtcdMember] = ofState
        let wanted: Set<MemberID> = Self.ids(recorded)
        let isOfSource: Bool = recordedCluster == source && !wanted.isDisjoint(with: backup.candidates.map(\.id))
        // A member that has started on an erased disk can have the IDs of its former cluster, but not its raft index.
        if let disk, !isOfSource || disk.stored.index >= backup.index, Self.ids(state) != wanted || isDiskLater,
            Self.ids(Self.voters(among: disk.stored.members)) == wanted
        {
            return Self.voters(among: disk.stored.members).map { $0.completed(by: recorded) }
        }
        if Self.ids(state) == wanted { return state }
        let known: [EtcdMember] = recorded.map { $0.completed(by: backup.members + backup.leftovers) }
        if backup.isInDoubt, isOfSource, wanted.isSubset(of: backup.candidates.map(\.id)) { return known }
        // A restore gives all members new IDs.
        if !isOfSource, state.map(\.name).sorted() == recorded.map(\.name).sorted() { return state }
        throw question(
            "the backup has the members \(shown(state)), but the record has "
                + recorded.map { "\($0.label) (\($0.id))" }.sorted().listed,
            suggesting: known.map { member in
                let namesake: EtcdMember? = (configured + state).first { $0.name == member.name }
                return member.peerURLs.isEmpty ? namesake ?? member : member
            })
    }

    private func doubt(about state: [EtcdMember]) -> NodeFailure {
        guard !backup.leftovers.isEmpty else {
            return question(
                "the backup does not show whether \(shown(state)) are all members: a restore with etcd 3.4 leaves "
                    + "former ones in the database", suggesting: state)
        }
        return question(
            "the database of the backup has the voters \(shown(state)), but it also remembers "
                + MemberChoice.list(named(backup.leftovers)).inert, suggesting: state)
    }

    private static func problem(with voters: [EtcdMember]) -> String? {
        let nameless: [EtcdMember] = voters.filter { $0.name.isEmpty || $0.peerURLs.isEmpty }
        let urls: [String] = voters.flatMap(\.peerURLs)
        if voters.isEmpty { return "the backup names no voting member" }
        if !voters.allSatisfy(\.isWellFormed) { return "the backup has a member whose name or URL is not valid" }
        if !nameless.isEmpty {
            let places: [String] = nameless.map { $0.peerURLs.first?.inert ?? $0.label }
            return
                "the backup has no name for the \(places.count == 1 ? "voter" : "voters") at \(places.sorted().listed)"
        }
        let isUnique: Bool = Set(voters.map(\.name)).count == voters.count && Set(urls).count == urls.count
        return isUnique ? nil : "the backup has several voters with one name or one peer URL"
    }

    private func question(_ problem: String, suggesting voters: [EtcdMember]) -> NodeFailure {
        let members: [EtcdMember] = Array(Set(named(voters.isEmpty ? [EtcdMember()] : voters)))
        let option: ShellCommand = "--initial-cluster \(MemberChoice.list(members))"
        let isOpen: Bool = members.contains { $0.name.hasPrefix(Self.noName) || $0.peerURLs == [Self.noURL] }
        return NodeFailure(
            "\(problem); nothing was restored\n"
                + (isOpen ? "replace the words in capitals, and " : "check this list, and ")
                + "run the command on each member with \(option)")
    }

    private static let noName: String = "NAME"
    private static let noURL: String = "PEER-URL"

    /// Fills each gap from the files of the nodes, or with a word in capitals; a value that is not valid is a gap.
    private func named(_ members: [EtcdMember]) -> [EtcdMember] {
        members.sorted { $0.peerURLs.lexicographicallyPrecedes($1.peerURLs) }.enumerated().map { place, member in
            let found: String? = configured.first { Self.hasName($0) && $0.hasAddress(of: member) }?.name
            let hasURLs: Bool = !member.peerURLs.isEmpty && EtcdMember(peerURLs: member.peerURLs).isWellFormed
            return EtcdMember(
                name: Self.hasName(member) ? member.name : found ?? "\(Self.noName)\(place + 1)",
                peerURLs: hasURLs ? member.peerURLs : [Self.noURL])
        }
    }

    private func shown(_ members: [EtcdMember]) -> String {
        members.map { $0.name.isEmpty ? $0.label : "\($0.label) (\($0.id))" }.sorted().listed
    }

    private static func hasName(_ member: EtcdMember) -> Bool { !member.name.isEmpty && EtcdMember.isName(member.name) }
    private static func voters(among members: [EtcdMember]) -> [EtcdMember] { members.filter { !$0.isLearner } }
    private static func ids(_ members: [EtcdMember]) -> Set<MemberID> { Set(members.map(\.id)) }
}
