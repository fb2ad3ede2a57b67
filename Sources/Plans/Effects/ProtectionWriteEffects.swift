import Model

/// What a change of a cluster's TLS, users or backups does.
enum ProtectionWriteEffects {
    static func tls(_ new: EtcdCluster, _ old: EtcdCluster, _ list: inout EffectList) {
        let field: String = "spec.tls"
        guard new.spec.provider == .local else {
            return list.compare(old.spec.tls, new.spec.tls, "the controller's TLS connections to the members", field)
        }
        switch (old.appliedTLS, new.appliedTLS) {
        case (nil, _?): list.add(.turnsOn, "TLS: clients need https and certificates", field, dangerous: true)
        case (_?, nil): list.add(.turnsOff, "TLS: clients need http, and nothing is encrypted", field, dangerous: true)
        case (let before, let after):
            list.compare(
                before, after, "the certificate authority: clients need new certificates", field, dangerous: true)
        }
    }

    static func users(_ new: ClusterAuth?, _ old: ClusterAuth?, _ list: inout EffectList) {
        let field: String = "spec.auth"
        guard let new, let old, new.enabled, old.enabled else {
            if new?.enabled == true {
                list.add(.turnsOn, "authentication: clients need a user", field, dangerous: true)
            } else if old?.enabled == true {
                list.add(.turnsOff, "authentication: every client can change all keys", field, dangerous: true)
            } else {
                list.compare(old, new, "the user of the controller's requests", field)
            }
            return
        }
        list.compare(old.secretRef, new.secretRef, "the password of root", "spec.auth.secretRef", dangerous: true)
        let before: [String: ClusterUser] = Dictionary(old.users.map { ($0.name, $0) }) { first, _ in first }
        let staying: Set<String> = Set(new.users.map(\.name))
        func changed<Part: Equatable>(_ part: (ClusterUser) -> Part) -> [String] {
            new.users.filter { user in before[user.name].map { part($0) != part(user) } ?? false }.map(\.name)
        }
        let users: String = "spec.auth.users"
        let removed: [String] = old.users.map(\.name).filter { !staying.contains($0) }
        list.add(.revokes, "the access of the user", named: removed, "", users, dangerous: true)
        list.add(.adds, "the user", named: new.users.map(\.name).filter { before[$0] == nil }, "", users)
        list.add(.changes, "the password of the user", named: changed { $0.secretRef }, "", users, dangerous: true)
        list.add(.changes, "the roles of the user", named: changed { Set($0.roles) }, "", users, dangerous: true)

        let roles: String = "spec.auth.roles"
        let former: [String] = old.roles.map(\.name)
        let differing: [String] = new.roles.filter { !old.roles.contains($0) }.map(\.name)
        let dropped: [String] = former.filter { name in !new.roles.contains { $0.name == name } }
        list.add(.removes, "the role", named: dropped, "", roles, dangerous: true)
        list.add(.adds, "the role", named: differing.filter { !former.contains($0) }, "", roles)
        list.add(
            .changes, "the permissions of the role", named: differing.filter { former.contains($0) }, "", roles,
            dangerous: true)
    }

    static func backups(_ new: BackupPolicy?, _ old: BackupPolicy?, _ list: inout EffectList) {
        let field: String = "spec.backup"
        guard let new, let old else { return list.protection(was: old != nil, is: new != nil, "backups", field) }
        guard new != old else { return }
        let parts: [(name: String, object: String, old: Bool, new: Bool)] = [
            ("suspend", "scheduled backups", !old.suspend, !new.suspend),
            ("log", "the change log", old.log != nil, new.log != nil),
            ("drill", "trial restores", old.drill.map { !$0.suspend } ?? false, new.drill.map { !$0.suspend } ?? false),
            ("encryption", "the encryption of backups", old.encryption != nil, new.encryption != nil),
            ("nodeFiles", "backups of the nodes' files", old.nodeFiles != nil, new.nodeFiles != nil),
        ]
        for part in parts { list.protection(was: part.old, is: part.new, part.object, "\(field).\(part.name)") }
        list.compare(old.storage, new.storage, "the storage of new backups", "\(field).storage", dangerous: true)
        let counts: [(BackupRetention) -> Int] = [\.keepLast, \.hourly, \.daily, \.weekly, \.monthly, \.yearly]
        func keepsLess(_ after: BackupRetention, than before: BackupRetention) -> Bool {
            counts.contains { $0(after) < $0(before) }
        }
        if keepsLess(new.retention, than: old.retention) {
            list.add(.deletes, "the backups beyond the lower retention", "\(field).retention", dangerous: true)
        }
        if let before = old.log?.retention, let after = new.log?.retention, after < before {
            list.add(.deletes, "recorded changes older than \(after.goText)", "\(field).log.retention", dangerous: true)
        }
        let copies: String = "\(field).copies"
        let former: [String] = old.copies.map(\.name)
        let staying: [String] = new.copies.map(\.name)
        list.add(
            .stops, "copying backups to the storage", named: former.filter { !staying.contains($0) }, "", copies,
            dangerous: true)
        list.add(.starts, "to copy backups to the storage", named: staying.filter { !former.contains($0) }, "", copies)
        let thinned: [BackupCopy] = new.copies.filter { copy in
            guard let before = old.copies.first(where: { $0.name == copy.name }), before.retention != copy.retention
            else { return false }
            return keepsLess(copy.retention ?? new.retention, than: before.retention ?? old.retention)
        }
        list.add(
            .deletes, "the backups beyond the lower retention in the storage", named: thinned.map(\.name), "", copies,
            dangerous: true)
        list.addRest(from: old.encoded, to: new.encoded, at: field)
    }
}
