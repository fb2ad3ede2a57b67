import Model

@testable import Plans

/// The facts and effects of ``UserStep`` with the job `UserWork`, for the user root.
final class UserModel {
    /// What `UserBook` has about root.
    struct Book {
        /// Stands for a fingerprint while a change in etcd may have been interrupted.
        static let unknown = "unknown"

        var rootPassword: String
        var applied = ""
        var formerPasswords: [String] = []

        var possiblePasswords: [String] {
            [rootPassword] + (["", Self.unknown].contains(applied) ? formerPasswords : [])
        }
    }

    fileprivate static let job = "users"

    /// The incarnations of which a warning has said that they keep their former passwords.
    private(set) var warned: Set<String> = []
    private unowned let controller: ControllerModel

    init(_ controller: ControllerModel) { self.controller = controller }

    func isWorking(on cluster: EtcdCluster) -> Bool { controller.clusters.changes[cluster].peek(Self.job).isUnderway }

    /// Whether there is no job, and no result that a pass has yet to see.
    func isIdle(_ cluster: EtcdCluster) -> Bool {
        if case .absent = controller.clusters.changes[cluster].peek(Self.job) { true } else { false }
    }

    // MARK: The book

    func book(of cluster: EtcdCluster) -> Book? {
        guard cluster.spec.auth?.enabled ?? false || cluster.status.tls != nil,
            let texts = OwnedSecrets(of: cluster, in: controller.store)[cluster.usersSecret],
            let password = texts["password"]
        else { return nil }
        let former = (texts["former"] ?? "").split(separator: ",").map(String.init)
        return Book(rootPassword: password, applied: texts["applied"] ?? "", formerPasswords: former)
    }

    func write(_ book: Book, of cluster: EtcdCluster) {
        let former = book.formerPasswords.joined(separator: ",")
        OwnedSecrets(of: cluster, in: controller.store)
            .put(cluster.usersSecret, ["password": book.rootPassword, "applied": book.applied, "former": former])
    }

    /// A cluster in memory can start again without its users.
    private static func fingerprint(of password: String, in cluster: EtcdCluster) -> String {
        let mayBeEmpty = cluster.spec.storage.isInMemory || cluster.status.recovery?.startsEmpty == true
        return "\(password) \(mayBeEmpty ? cluster.status.incarnation : "")"
    }

    // MARK: A pass

    fileprivate func facts(of cluster: EtcdCluster) -> UserFacts {
        var facts = UserFacts()
        facts.applied = book(of: cluster)?.applied
        facts.job = controller.clusters.changes[cluster].peek(Self.job)
        facts.migrations = controller.store.migrations.all
        if isIdle(cluster), isDisabled(in: cluster) { facts.reading = .disabled }
        guard let auth = UserStep.wanted(by: cluster, facts) else { return facts }
        let name = auth.secretRef.name
        facts.passwords = UserPasswords.read(auth, from: controller.store.secrets[name].map { [name: $0] } ?? [:])
        guard case .complete(let passwords) = facts.passwords else { return facts }
        (facts.fingerprint, facts.summary) = (Self.fingerprint(of: passwords.root, in: cluster), "the users")
        return facts
    }

    /// Whether a reading like that of `UserWatch` finds that etcd no longer requires the users that were applied.
    private func isDisabled(in cluster: EtcdCluster) -> Bool {
        guard let book = book(of: cluster), !["", Book.unknown].contains(book.applied),
            UserReading.isDue(for: cluster, after: nil, at: controller.life.now)
        else { return false }
        let raft = try? login(book.possiblePasswords, to: cluster, at: cluster.plannedMembers.map(\.endpoint))
        return raft?.state.keys.users.isEnabled == false
    }

    /// Starts the job; without a password it disables authentication.
    fileprivate func start(_ password: String?, for cluster: EtcdCluster) {
        guard let book = book(of: cluster) else { return }
        controller.clusters.changes[cluster].start(Self.job, taking: .seconds(1)) { [unowned self] in
            let endpoints = cluster.plannedMembers.filter { !$0.isJoining }.map(\.endpoint)
            guard let password else { return try disable(book, in: cluster, at: endpoints) }
            return try apply(password, book, in: cluster, at: endpoints)
        }
    }

    /// Gives recovered data the present password before a client reaches it.
    func renew(in cluster: EtcdCluster, behind fence: [String: String], hasUsers: Bool) throws {
        guard cluster.spec.auth?.enabled ?? false, var book = book(of: cluster) else { return }
        book.applied = Book.unknown
        write(book, of: cluster)
        guard hasUsers, let password = controller.store.password(of: cluster) else { return }
        do {
            _ = try apply(password, book, in: cluster, at: fence.values.sorted())
            controller.life.count("recovered data gets the present password")
        } catch let problem as AccessProblem {
            warned.insert(cluster.status.incarnation)
            controller.life.note("the recovered data keeps its former passwords: \(problem)")
        }
    }

    // MARK: The job

    private func apply(_ password: String, _ book: Book, in cluster: EtcdCluster, at endpoints: [String]) throws
        -> ChangeResult
    {
        var book = book
        let raft = try login([password] + book.possiblePasswords, to: cluster, at: endpoints)
        let present = raft.state.keys.users.rootPassword
        let isUnconfirmed = ["", Book.unknown].contains(book.applied) && present != password
        if present == nil || isUnconfirmed || book.rootPassword != password {
            if !book.applied.isEmpty { book.applied = Book.unknown }
            if !book.possiblePasswords.contains(password) { book.formerPasswords.insert(password, at: 0) }
            write(book, of: cluster)
            try controller.answer()
            raft.commit { $0.keys.users.rootPassword = password }
            controller.life.count("root gets a password", "root of \(raft.cluster) gets \(password)")
            try controller.answer()
        }
        if !raft.state.keys.users.isEnabled {
            raft.commit { $0.keys.users.isEnabled = true }
            controller.life.count("authentication is enabled", "\(raft.cluster) requires a user")
            try controller.answer()
        }
        book.formerPasswords = ([book.rootPassword] + book.formerPasswords).filter { $0 != password }
        (book.rootPassword, book.applied) = (password, Self.fingerprint(of: password, in: cluster))
        write(book, of: cluster)
        return ChangeResult(message: "the users match the record")
    }

    private func disable(_ book: Book, in cluster: EtcdCluster, at endpoints: [String]) throws -> ChangeResult {
        let raft = try login(book.possiblePasswords, to: cluster, at: endpoints)
        raft.commit { $0.keys.users.isEnabled = false }
        controller.life.count("authentication is disabled", "\(raft.cluster) requires no user")
        try controller.answer()
        OwnedSecrets(of: cluster, in: controller.store).remove(cluster.usersSecret)
        return ChangeResult(message: "authentication is disabled")
    }

    /// A certificate of root opens a cluster with TLS whatever its password is.
    private func login(_ passwords: [String], to cluster: EtcdCluster, at endpoints: [String]) throws -> Raft {
        guard let raft = endpoints.compactMap(controller.world.listener).first(where: \.serves)?.data?.raft else {
            throw ModelError("no member serves")
        }
        let hasCertificate =
            endpoints.allSatisfy { $0.hasPrefix("https://") } && controller.certificates.book(of: cluster) != nil
        guard hasCertificate || passwords.contains(where: raft.state.keys.users.accept) else {
            throw AccessProblem(reason: "RootPasswordUnknown", description: "no known password of root is valid")
        }
        return raft
    }
}

extension UserStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> UserFacts {
        controller.users.facts(of: cluster)
    }

    static func perform(
        _ effect: UserEffect, for cluster: EtcdCluster, noting facts: inout UserFacts, _ controller: ControllerModel
    ) {
        switch effect {
        case .collect: _ = controller.clusters.changes[cluster].collect(UserModel.job)
        case .readAgain: facts = controller.users.facts(of: cluster)
        case .createPassword(let missing):
            controller.store.set(password: "made-\(controller.life.serialNumber())", in: missing.secret)
            controller.life.count("a password is made")
        case .beginBook(let password): controller.users.write(UserModel.Book(rootPassword: password), of: cluster)
        case .apply(let passwords): controller.users.start(passwords.root, for: cluster)
        case .distrust:
            guard var book = controller.users.book(of: cluster) else { return }
            book.applied = UserModel.Book.unknown
            controller.users.write(book, of: cluster)
        case .disable: controller.users.start(nil, for: cluster)
        case .forgetObservations: controller.clusters.observer(of: cluster).forgetObservation()
        }
    }
}

extension RecordStore {
    /// The password in the Secret that `spec.auth` names.
    func password(of cluster: EtcdCluster) -> String? {
        cluster.spec.auth.flatMap { secrets[$0.secretRef.name]?.line("password") }
    }

    /// Creates or changes a Secret of a user.
    func set(password: String, in name: String) {
        var secret = Secret()
        secret.metadata = ObjectMeta(name: name)
        secret.stringData = ["username": "root", "password": password]
        secret.applyDefaults()
        if secrets.create(secret) == nil { secrets.edit(name) { $0.data = secret.data } }
    }
}
