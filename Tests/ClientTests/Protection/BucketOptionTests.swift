import Archive
import Model
import Testing
import Transport

@testable import Client

/// The region and the style that each way of naming a bucket gets; no request is sent.
struct BucketOptionTests {
    /// The settings of a command that reads the bucket itself, of `import --to`, and of `--s3-bucket`.
    private func settings(_ endpoint: String, _ more: [String] = [], _ variables: [String: String] = [:]) throws -> [(
        region: String, usesPathStyle: Bool
    )] {
        let words = ["--s3-endpoint", endpoint] + more
        let session = TestSession(environment: variables.merging(["HOME": "/nowhere"]) { $1 }).session()
        let reading = try #require(
            try CommandParser<SnapshotExportCommand>.parse(["s3://vault", "a.db"] + words, environment: variables))
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        var found: [(region: String, usesPathStyle: Bool)] = []
        if case .s3(let place) = try reading.command.source.access.tree(at: "s3://vault", engine, in: session).place([])
        {
            found.append((place.region, place.usesPathStyle))
        }
        var options = try #require(
            try CommandParser<ImportCommand>.parse(["prod", "--to", "s3://vault"] + words, environment: variables)
        ).command.protection
        let destination = try BackupDestination(
            "s3://vault", options, for: ObjectMeta(name: "prod"), former: nil, in: session)
        options.storage.bucket = "vault"
        let specs = [destination.storage, options.storage.spec(in: variables)].compactMap(\.s3)
        try #require(found.count + specs.count == 3)
        return found + specs.map { ($0.region, $0.pathStyle) }
    }

    @Test(
        "The option comes before AWS_REGION, and that before AWS_DEFAULT_REGION",
        arguments: [
            ("", "", "", "us-east-1"), ("", "", "c", "c"), ("", "b", "c", "b"), ("a", "b", "c", "a"),
        ])
    func region(option: String, region: String, fallback: String, expected: String) throws {
        let variables = ["AWS_REGION": region, "AWS_DEFAULT_REGION": fallback]
        let found = try settings("https://s3.example.com", option.isEmpty ? [] : ["--s3-region", option], variables)
        #expect(found.allSatisfy { $0.region == expected }, "\(found)")
    }

    @Test(
        "The endpoint decides the style unless the option is given",
        arguments: [
            ("s3.example.com", "", true), ("s3.example.com", "--s3-host-style", false),
            ("oss-cn-hangzhou.aliyuncs.com", "", false), ("cos.ap-nanjing.myqcloud.com", "", false),
            ("cos.ap-nanjing.myqcloud.com", "--s3-host-style=false", true),
        ])
    func style(host: String, option: String, usesPathStyle: Bool) throws {
        let found = try settings("https://\(host)", option.isEmpty ? [] : [option])
        #expect(found.allSatisfy { $0.usesPathStyle == usesPathStyle }, "\(found)")
    }
}
