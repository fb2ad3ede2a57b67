import Testing

@testable import LogAnalysis

struct RequestVerbTests {
    @Test(arguments: [
        ("/etcdserverpb.KV/Range", "Get"), ("/etcdserverpb.KV/DeleteRange", "Delete"),
        (#"\/etcdserverpb.KV\/Txn"#, "Txn"), ("/etcdserverpb.Maintenance/HashKV", "Hash"),
        ("/etcdserverpb.Maintenance/Status", "Status"), ("/etcdserverpb.Auth/Authenticate", "Authenticate"),
        ("/etcdserverpb.Auth/AuthStatus", "Auth"), ("/etcdserverpb.Auth/OfALaterRelease", "Auth"),
        ("/etcdserverpb.Cluster/MemberList", "Other"), ("Put", "Other"),
    ])
    func aMethodIsKnownByTheEndOfItsPath(path: String, name: String) {
        let verb = Array(path.utf8).withUnsafeBytes { Bytes($0).map { RequestVerb(method: $0) } }
        #expect(verb?.name == name)
    }
}
