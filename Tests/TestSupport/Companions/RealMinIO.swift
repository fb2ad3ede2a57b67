public import Archive
import Glibc
public import Transport

/// A real MinIO on a free loopback port: an S3 server with versions, object lock and temporary credentials.
public final class RealMinIO: Sendable {
    private static let program = "\(Companions.directory)/minio/minio"

    /// Whether `scripts/fetch-companions` has installed the server.
    public static var isInstalled: Bool { access(program, X_OK) == 0 }

    public let port: Int
    public let accessKeyID = "fleet-admin"
    public let secretAccessKey = "not-a-secret"
    /// An HTTP client that ends with the server.
    public let engine = HTTPEngine(name: "minio")
    private let directory: TemporaryDirectory

    private init() throws {
        port = try FreePort.next()
        directory = try TemporaryDirectory("minio", holdsMembers: false)
    }

    /// Runs `body` with a server that is ended in all cases; `settings` are further variables of its environment.
    public static func with<Result>(
        settings: [String: String] = [:], _ body: (RealMinIO) async throws -> Result
    ) async throws -> Result {
        let server = try RealMinIO()
        let environment = [
            "MINIO_ROOT_USER": server.accessKeyID, "MINIO_ROOT_PASSWORD": server.secretAccessKey, "MINIO_UPDATE": "off",
            "MINIO_BROWSER": "off", "HOME": server.directory.path, "PATH": "/usr/bin:/bin",
        ]
        let process = try await ChildProcess.start(
            program, ["server", "--address", "127.0.0.1:\(server.port)", server.directory.file("data")],
            environment: environment.merging(settings) { $1 }, output: server.directory.file("log"))
        defer {
            process.signal(SIGKILL)
            server.engine.shutdown()
        }
        try await eventually("MinIO answers", timeout: .seconds(60), poll: .milliseconds(100)) {
            guard process.isRunning else { throw TestSupportError(server.log) }
            return try await LoopbackHTTP.get(port: server.port, path: "/minio/health/cluster").status == 200
        }
        return try await body(server)
    }

    public var url: String { "http://127.0.0.1:\(port)" }

    /// All that the server has printed.
    public var log: String { readTextFile(directory.file("log")) ?? "" }

    /// A place in a bucket, with the credentials of the administrator.
    public func place(_ bucket: String, prefix: String = "") throws -> S3Place {
        try S3Place(
            url: url, bucket: bucket, prefix: prefix,
            credentials: S3Credentials(accessKeyID: accessKeyID, secretAccessKey: secretAccessKey))
    }

    /// Makes a bucket and returns its name; `retentionDays` locks every new object for so long.
    public func makeBucket(objectLock: Bool = false, retentionDays: Int? = nil) async throws -> String {
        let name = "bucket-\(uniqueName())"
        try await createBucket(at: try place(name), engine, objectLock: objectLock, retentionDays: retentionDays)
        return name
    }

    /// The names of the objects that a plain listing shows.
    public func names(in bucket: String) async throws -> [String] {
        try await S3Listing(client: try client(bucket)).objects(below: "").map(\.name)
    }

    /// Sends a plain DELETE for every object.
    public func deleteEverything(in bucket: String) async throws {
        for name in try await names(in: bucket) { try await delete(name, in: bucket) }
    }

    public func delete(_ name: String, in bucket: String) async throws {
        try await client(bucket).send(S3Request("DELETE", name))
    }

    /// Writes other bytes over every object.
    public func overwriteEverything(in bucket: String) async throws {
        for name in try await names(in: bucket) { try await overwrite(name, in: bucket) }
    }

    public func overwrite(_ name: String, in bucket: String) async throws {
        var request = S3Request("PUT", name)
        request.setBody(Array("overwritten".utf8))
        _ = request.addMD5()
        try await client(bucket).send(request)
    }

    private func client(_ bucket: String) throws -> S3Client {
        S3Client(try place(bucket), engine: engine, options: S3Options())
    }
}
