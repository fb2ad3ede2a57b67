import Archive
import Glibc
import Model
import TestSupport
import Testing

@testable import Client

struct ImportProtectionTests {
    private static let prod = ObjectMeta(name: "prod", namespace: "default")
    private static let login = [
        "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_ENDPOINT_URL": "https://s3.example.com",
    ]

    private func key(_ stored: Secret?, _ saved: Secret?) throws -> ImportKey {
        try ImportKey(
            Self.prod, stored: stored, saved: saved?.data, in: "keys.yaml", at: Timestamp(secondsSinceEpoch: 9))
    }

    private func destination(
        _ location: String, after former: BackupStorageSpec? = nil, _ variables: [String: String] = login
    ) throws -> BackupDestination {
        let session = TestSession(environment: variables.merging(["HOME": "/nowhere"]) { $1 }).session()
        return try BackupDestination(location, ProtectionOptions(), for: Self.prod, former: former, in: session)
    }

    @Test("A key is made only if neither the file nor the controller has one, and a useless file is refused")
    func keys() throws {
        let first = try key(nil, nil)
        #expect(first.createsFile && first.createsSecret)
        let cases: [(Secret?, Secret?)] = [(first.secret, nil), (nil, first.secret), (first.secret, first.secret)]
        for (stored, saved) in cases {
            let next = try key(stored, saved)
            #expect(next.secret.data == first.secret.data)
            #expect(next.createsFile == (saved == nil) && next.createsSecret == (stored == nil))
        }
        var (rotated, masked) = (first.secret, first.secret)
        try BackupKeyFile.addKey("second", to: &rotated, at: .now)
        let namesake = try key(nil, nil).secret
        for stored in [rotated, namesake] { #expect(throws: CommandFailure.self) { try key(stored, first.secret) } }
        masked.data = masked.data.mapValues { _ in Base64.encode(Array(Secret.mask.utf8)) }
        #expect(try !key(masked, nil).createsFile)
    }

    @Test("The controller's backup keeps the approved key, whatever is written into the Secret")
    func approval() throws {
        var (secret, place) = (try key(nil, nil).secret, SelfBackupPlace())
        let first = try BackupKeyring(secret)
        try place.approve(first)
        try BackupKeyFile.addKey("planted", to: &secret, at: .now)
        #expect(try place.approved(among: try BackupKeyring(secret)) == first)
        let namesake = try BackupKeyring(try key(nil, nil).secret)
        #expect(throws: ArchiveError.self) { try place.approved(among: namesake) }
    }

    @Test("A key file is private, and neither it nor the target of a link is ever written again")
    func file() async throws {
        let directory = try TemporaryDirectory("keys")
        let (session, path) = (TestSession(in: directory.path), directory.file("keys.yaml"))
        #expect(await session.run("backup key new --key-file keys.yaml") == .success)
        let first = readTextFile(path)
        var status = stat()
        stat(path, &status)
        #expect(status.st_mode & 0o777 == 0o600 && session.output.isEmpty)
        symlink(path, directory.file("link"))
        for line in ["--key-file keys.yaml", "--key-file link", "--id k2 --add-to keys.yaml --key-file keys.yaml"] {
            #expect(await session.run("backup key new \(line)") == .failure)
        }
        #expect(readTextFile(path) == first)
        mkdir(directory.file("key"), 0o700)
        let planned = BackupKeyFile(path: directory.file("key/../keys-2.yaml"))
        #expect(planned.isInside(directory.path) && !planned.isInside(directory.file("key")))
        #expect(try BackupKeyFile(path: path).read(in: session.session())?.count == 2)
    }

    @Test("Each bucket has its own Secret, and keeps its lock and the credentials that a user has chosen")
    func storages() throws {
        #expect(try destination("/mnt//backups/").storage.path == "/mnt/backups")
        #expect(try destination("rclone:far:fleet/").storage.location == "rclone:far/fleet")
        let first = try destination("s3://vault/fleet/")
        #expect(first.storage.location == "https://s3.example.com/vault/fleet")
        #expect(first.secrets.first?.text("secretAccessKey") == "secret")
        let other = try destination("s3://other", after: first.storage)
        #expect(other.storage.s3?.credentialsSecretRef != first.storage.s3?.credentialsSecretRef)
        var edited = first.storage
        edited.s3?.lock = S3Lock()
        #expect(try destination("s3://vault/fleet", after: edited, [:]).storage == edited)
        #expect(try destination("s3://vault/fleet", after: edited).secrets.count == 1)
        for chosen in [nil, LocalReference(name: "mine")] {
            edited.s3?.credentialsSecretRef = chosen
            let again = try destination("s3://vault/fleet", after: edited)
            #expect(again.storage == edited && again.secrets.isEmpty)
        }
        #expect(try destination("s3://vault", Self.login.merging(["AWS_SESSION_TOKEN": "t"]) { $1 }).secrets.isEmpty)
        #expect(throws: CommandFailure.self) { try destination("s3://vault", [:]) }
    }

    @Test("Maintenance is off unless it is asked for, and keeps the rules that the record has")
    func maintenance() {
        var options = ProtectionOptions()
        #expect(options.maintenance(changing: nil, given: ["to"]) == nil)
        options.defragments = true
        var rules = options.maintenance(changing: nil, given: ["defragment"])
        #expect(rules?.defragmentation != nil && rules?.compaction == nil)
        rules?.defragmentation?.freePercent = 20
        #expect(options.maintenance(changing: rules, given: ["defragment"]) == rules)
        #expect(ProtectionOptions().maintenance(changing: rules, given: []) == rules)
        #expect(ProtectionOptions().maintenance(changing: rules, given: ["defragment"]) == nil)
    }

    @Test(
        "A place that cannot be meant is refused",
        arguments: ["--to vault", "--to s3:/vault", "--to /mnt --s3-region x", "--to s3://a --s3-bucket b"])
    func refusals(line: String) async {
        let session = TestSession()
        #expect(await session.run("import prod --kubeadm --root /nowhere \(line)") == .usage)
        #expect(session.errors.contains("--to"))
    }
}
