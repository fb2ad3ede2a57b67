import ControllerRuntime
import Crypto
import Etcd
import Model
import Observers
import Plans
import Store
import Transport

/// Changes the users and roles in etcd, and enables or disables its authentication.
struct UserWork: Job {
    static let name: String = "users"
    private static let patience = Duration.seconds(5)

    let store: RecordStore
    let access: ClusterAccess
    let finder: MemberFinder
    let cluster: EtcdCluster
    let book: UserBook
    /// Nil disables authentication.
    let wanted: WantedUsers?

    var name: String { Self.name }
    /// A cluster may serve without a password until this job succeeds.
    var retries: Backoff { Backoff(first: .milliseconds(500), cap: .seconds(10)) }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> ChangeResult { try await perform() }

    /// Does the work outside a job.
    func perform() async throws -> ChangeResult {
        guard let wanted else {
            let client = try await login(book.possibleRootPasswords)
            if try await client.hasAuthentication() { try await client.authDisable() }
            try await OwnedSecrets(store: store, cluster: cluster).remove(cluster.usersSecret)
            return ChangeResult(message: "authentication is disabled; users and roles stay in etcd and have no effect")
        }
        let (new, message) = try await apply(wanted)
        try await new.write(for: cluster, store)
        return ChangeResult(message: message)
    }

    /// Applies users and roles, and enables authentication.
    ///
    /// - Returns: The book afterwards, and what was done.
    private func apply(_ wanted: WantedUsers) async throws -> (UserBook, String) {
        let client = try await login([book.rootPassword, wanted.rootPassword] + book.possibleRootPasswords)
        var (present, granted): ([String: Set<String>], [String: Set<EtcdPermission>]) = ([:], [:])
        // Each question is an entry in the raft log. Of those that the record lacks, the plan needs only the names.
        for user in try await client.users() {
            present[user] = user == "root" || wanted.users[user] != nil ? Set(try await client.userRoles(user)) : []
        }
        for role in try await client.roles() {
            granted[role] = wanted.roles[role] != nil ? Set(try await client.rolePermissions(role)) : []
        }
        // A role that is missing would end the change in the middle, again and again.
        let known = Set(granted.keys).union(wanted.roles.keys).union(["root"])
        for (user, roles) in wanted.users.sorted(by: { $0.key < $1.key }) {
            guard let missing = roles.subtracting(known).min() else { continue }
            throw AccessProblem(
                reason: "RoleMissing", subject: missing,
                description: "spec.auth.users: \(user) has the role \"\(missing)\", which does not "
                    + "exist; add it to spec.auth.roles")
        }
        let plan = UserPlan(wanted: wanted, book: book, users: present, roles: granted)
        let steps = try await withoutValidPasswords(plan.steps, wanted, client)
        let expected = book.expecting(steps, wanted)
        if expected != book { try await expected.write(for: cluster, store) }
        // The own password comes last, because it ends the session.
        for step in steps where step != .setPassword("root") { try await take(step, wanted, client) }
        if steps.contains(.setPassword("root")) { try await take(.setPassword("root"), wanted, client) }
        let isNew = try await !client.hasAuthentication()
        if isNew { try await client.authEnable() }
        let strangers = plan.strangers
        let left =
            strangers.isEmpty
            ? "" : "; not in the record and left unchanged: \(strangers.prefix(10).joined(separator: ", "))"
        let enabled = isNew ? "authentication is enabled; " : ""
        var new: UserBook = book.applying(wanted)
        // A new password of root has ended the session. Without the revision, the users are applied once more.
        new.authRevision = try? await UserWatch.revision(of: cluster, at: login([wanted.rootPassword]))
        return (new, "\(enabled)\(wanted.summary) match the record\(left)")
    }

    /// Leaves out the passwords that are only unconfirmed and that etcd accepts, because setting one ends its tokens.
    private func withoutValidPasswords(
        _ steps: [UserPlan.Step], _ wanted: WantedUsers, _ client: EtcdClient
    ) async throws(EtcdError) -> [UserPlan.Step] {
        var needed: [UserPlan.Step] = []
        for step in steps {
            if case .setPassword(let user) = step,
                user == "root" ? book.rootPassword == wanted.rootPassword : book.users[user] == UserBook.unconfirmed,
                let password = user == "root" ? wanted.rootPassword : wanted.passwords[user] ?? nil,
                try await EtcdCredentials(user: user, password: password).areValid(at: client)
            {
                continue
            }
            needed.append(step)
        }
        return needed
    }

    /// A client that may change users.
    ///
    /// After an interrupted change, the old or the new password may be valid. If a person changed it in etcd, a certificate
    /// of root still opens a cluster with TLS.
    private func login(_ passwords: [String]) async throws -> EtcdClient {
        var target = try await access.target(for: cluster)
        var failure: any Error = AccessProblem(reason: "NoMember", description: "the cluster has no member")
        var ways: [EtcdCredentials?] = []
        for password in passwords where !ways.contains(where: { $0?.password == password }) {
            ways.append(EtcdCredentials(user: "root", password: password))
        }
        let certificate = try await rootCertificate()
        if certificate != nil { ways.append(nil) }
        for way in ways {
            target.credentials = way
            if way == nil, let certificate {
                target.tls?.clientCertificate = certificate.certificatePEM
                target.tls?.clientKey = certificate.privateKeyPEM
            }
            for member in cluster.plannedMembers where !member.isJoining {
                let client = try finder.client(for: member.endpoint, of: target)
                do throws(EtcdError) {
                    _ = try await client.users(timeout: Self.patience)
                    return client
                } catch {
                    failure = error
                    if [.wrongPassword, .unauthenticated, .permissionDenied].contains(error.code) { break }
                }
            }
        }
        if let error = failure as? EtcdError, error.code == .wrongPassword, let auth = cluster.spec.auth {
            throw AccessProblem(
                reason: "RootPasswordUnknown",
                description: auth.enabled
                    ? "neither the last password of root nor that in Secret \"\(auth.secretRef.name)\" is valid; "
                        + "write the present one into the Secret"
                    : "the last password of root is not valid; write the present one into Secret "
                        + "\"\(auth.secretRef.name)\", and set spec.auth.enabled to true until the users are applied")
        }
        throw failure
    }

    private func rootCertificate() async throws -> IssuedCertificate? {
        guard cluster.plannedMembers.allSatisfy({ $0.endpoint.hasPrefix("https://") }) else { return nil }
        let secret = try await OwnedSecrets(store: store, cluster: cluster).find(cluster.authoritySecret)
        guard let own = secret.flatMap({ CertificateBook($0).authority }) else { return nil }
        return try CertificateAuthority(certificatePEM: own.certificatePEM, privateKeyPEM: own.privateKeyPEM)
            .issueClientCertificate(commonName: "root", lifetime: .seconds(600))
    }

    private func take(_ step: UserPlan.Step, _ wanted: WantedUsers, _ client: EtcdClient) async throws(EtcdError) {
        func password(_ user: String) -> String? {
            user == "root" ? wanted.rootPassword : wanted.passwords[user] ?? nil
        }
        switch step {
        case .addRole(let role): try await client.roleAdd(role)
        case .grant(let permission, let role): try await client.roleGrantPermission(role, permission)
        case .revoke(let range, let role): try await client.roleRevokePermission(role, on: range)
        case .deleteRole(let role): try await client.roleDelete(role)
        case .addUser(let user): try await client.userAdd(user, password: password(user))
        case .setPassword(let user): try await client.userChangePassword(user, password: password(user) ?? "")
        case .give(let role, let user): try await client.userGrantRole(user, role: role)
        case .take(let role, let user): try await client.userRevokeRole(user, role: role)
        case .deleteUser(let user): try await client.userDelete(user)
        }
    }
}
