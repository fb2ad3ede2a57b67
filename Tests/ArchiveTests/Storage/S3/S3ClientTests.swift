import Model
import TestSupport
import Testing
import Transport

@testable import Archive

/// Requests to servers that answer as clouds and company proxies do.
@Suite(.timeLimit(.minutes(5)))
struct S3ClientTests {
    private func client(_ url: String, token: String? = nil, proxy: Endpoint.Proxy = .never) throws -> S3Client {
        var options = S3Options()
        options.firstWait = .milliseconds(1)
        options.attempts = 3
        let credentials = S3Credentials(accessKeyID: "ASIA", secretAccessKey: "s", sessionToken: token)
        return S3Client(
            try S3Place(url: url, bucket: "etcd", credentials: credentials, proxy: proxy), engine: HTTPEngine(),
            options: options)
    }

    @Test("An error in an answer with status 200 is retried, as the completion of an upload needs it")
    func lateError() async throws {
        let busy = "<Error><Code>InternalError</Code><Message>We encountered an internal error.</Message></Error>"
        let done = "<CompleteMultipartUploadResult><ETag>x</ETag></CompleteMultipartUploadResult>"
        let requests = try await received([.text(busy), .text(done)]) { url in
            let answer = try await client(url).document(S3Request("POST", "a", query: ["uploadId": "1"]))
            #expect(answer["ETag"] == "x")
        }
        #expect(requests.count == 2)
        let refused = "<Error><Code>InvalidPart</Code><Message>One part is missing.</Message></Error>"
        let others = try await received([.text(refused)]) { url in
            let failure = await #expect(throws: S3Failure.self) {
                try await client(url).document(S3Request("POST", "a"))
            }
            #expect(failure?.code == "InvalidPart" && failure?.isTransient == false)
        }
        #expect(others.count == 1)
    }

    @Test("No retry comes before the time in Retry-After")
    func shortPause() async throws {
        let start = ContinuousClock.now
        let busy = HTTPServerResponse(status: 503, headers: [HTTPServerField("Retry-After", "1")])
        let requests = try await received([busy, .text("")]) { url in
            _ = try await client(url).send(S3Request("GET", "a"))
        }
        #expect(requests.count == 2 && ContinuousClock.now - start >= .seconds(1))
    }

    @Test(
        "A long pause ends the request, and its error has the pause for the next attempt",
        arguments: [("120", 120), ("99999999999", 3600), ("Sat, 21 Nov 2150 17:09:43 GMT", 3600)])
    func longPause(header: String, seconds: Int) async throws {
        let busy = HTTPServerResponse(status: 429, headers: [HTTPServerField("Retry-After", header)])
        let requests = try await received([busy]) { url in
            let client = try self.client(url)
            let failure = await #expect(throws: S3Failure.self) { try await client.send(S3Request("GET", "a")) }
            #expect(failure?.archiveError("a", in: client.place).retryAfter == .seconds(seconds))
        }
        #expect(requests.count == 1)
    }

    @Test("The lock of a bucket of Cloudflare R2 is a lock")
    func bucketLock() async throws {
        let locked = "<Error><Code>ObjectLockedByBucketPolicy</Code><Message>The object is locked.</Message></Error>"
        let requests = try await received([.text(locked, status: 409)]) { url in
            let client = try self.client(url)
            let failure = await #expect(throws: S3Failure.self) { try await client.send(S3Request("DELETE", "a")) }
            #expect(failure?.archiveError("a", in: client.place).code == .locked)
        }
        #expect(requests.count == 1)
    }

    @Test(
        "A server that refuses the bucket in the path gets the setting as the remedy, also after HEAD",
        arguments: ["SecondLevelDomainForbidden", "PathStyleDomainForbidden", "VirtualHostDomainRequired"])
    func pathStyle(code: String) async throws {
        _ = try await received([.text("<Error><Code>\(code)</Code></Error>", status: 403)]) { url in
            let client = try self.client(url)
            let failure = try #require(await #expect(throws: S3Failure.self) { _ = try await client.head("a") })
            var place = client.place
            let ofRecord = failure.archiveError("a", in: place)
            #expect(ofRecord.code == .misconfigured && ofRecord.remedy.contains("s3.pathStyle: false"))
            place.styleSetting = .option
            let ofCommand = failure.archiveError("a", in: place)
            #expect(ofCommand.remedy.contains("--s3-host-style") && !ofCommand.remedy.contains("pathStyle"))
            #expect(StyleSetting.namingOption(in: ofRecord.description) == ofCommand.description)
        }
    }

    @Test("The session token of temporary credentials is sent and signed with every request")
    func sessionToken() async throws {
        let requests = try await received([.text("")]) { url in
            _ = try await client(url, token: "temporary").send(S3Request("GET", "a"))
        }
        #expect(requests.first?.header("x-amz-security-token") == "temporary")
        #expect(requests.first?.header("authorization")?.contains(";x-amz-security-token") == true)
    }

    @Test("A proxy receives the requests, and its refusal is named")
    func proxy() async throws {
        let requests = try await received([.text("proxied")]) { url in
            let answer = try await client("http://storage.invalid", proxy: .at(url)).send(S3Request("GET", "a"))
            #expect(answer.body == Array("proxied\n".utf8))
        }
        #expect(requests.first?.header("host") == "storage.invalid")
        _ = try await received([.text("no", status: 403)]) { url in
            let failure = await #expect(throws: S3Failure.self) {
                try await client("https://storage.invalid", proxy: .at(url)).send(S3Request("GET", "a"))
            }
            let place = try S3Place(
                url: "https://storage.invalid", bucket: "etcd",
                credentials: S3Credentials(accessKeyID: "a", secretAccessKey: "b"))
            let sentence = failure?.archiveError("x", in: place).description ?? ""
            #expect(sentence.contains("the proxy refused the connection"), "\(sentence)")
        }
    }

    @Test("An answer to HEAD has no body, so its status shows that an object is missing; other answers need a reason")
    func missing() async throws {
        _ = try await received([.text("", status: 404)]) { url in
            let storage = try client(url)
            #expect(try await storage.head("a")?.status == nil)
            let failure = await #expect(throws: S3Failure.self) { try await storage.send(S3Request("GET", "a")) }
            #expect(failure?.archiveError("a", in: storage.place).code == .storageUnavailable)
        }
    }
}
