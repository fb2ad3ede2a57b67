import Etcd
import Model
import Transport

/// A request that failed: the object storage rejected it or did not answer.
struct S3Failure: Error {
    enum Cause {
        /// The answer of the server: its status, and the code and message of its XML if it has one.
        case answer(status: Int, code: String, message: String)
        case none(HTTPClientError)
        /// An answer that is not valid, with the reason.
        case malformed(String)
    }

    let cause: Cause
    /// The region that the server reports; nil if it reports none.
    var region: String?
    /// The time of the server's clock; nil if the server does not report it.
    var serverTime: String?
    /// The pause that the server asks for with `Retry-After`; nil if it names none.
    var retryAfter: Duration?

    /// Creates a failure without an error answer.
    init(_ cause: Cause) {
        self.cause = cause
    }

    /// Reads an error answer.
    ///
    /// `accessKeyID` is removed from the message, because some servers include it.
    init(_ head: HTTPClientHead, _ body: [UInt8], accessKeyID: String) {
        // Answers of proxies and answers to HEAD contain no XML. Then only the status is known.
        let error = (try? XMLReader.read(body)).flatMap { $0.name == "Error" ? $0 : $0.child("Error") }
        var message = error?["Message"] ?? ""
        if !accessKeyID.isEmpty, message.contains(accessKeyID) {
            message = message.split(separator: accessKeyID, omittingEmptySubsequences: false).joined(separator: "…")
        }
        cause = .answer(
            status: head.status, code: error?["Code"] ?? "",
            message: String(message.filter { !$0.isNewline }.prefix(300)))
        region = head.header("x-amz-bucket-region") ?? error?["Region"]
        serverTime = error?["ServerTime"] ?? head.header("date")
        retryAfter = head.retryAfter
    }

    /// The status of the answer; 0 without one.
    var status: Int {
        if case .answer(let status, _, _) = cause { status } else { 0 }
    }

    /// The code of the answer; empty without one.
    var code: String {
        if case .answer(_, let code, _) = cause { code } else { "" }
    }

    /// Whether the object or the upload does not exist.
    var isNotFound: Bool { status == 404 && code != "NoSuchBucket" }

    /// Whether a condition of the request was not met.
    var isConditionFailed: Bool { status == 412 }

    /// Whether the server does not support the request.
    var isUnsupported: Bool { status == 501 || code == "NotImplemented" }

    /// Whether the bucket requires a `Content-MD5`.
    ///
    /// Buckets of Amazon with a default retention do.
    var asksForMD5: Bool {
        if case .answer(400, _, let message) = cause { message.lowercased().contains("content-md5") } else { false }
    }

    /// Whether the user is known, but lacks the permission.
    var isDenied: Bool { status == 403 && code == "AccessDenied" }

    /// Whether new credentials may help.
    ///
    /// MinIO forgets expired keys, and an answer to HEAD has no code.
    var mayBeOfExpiry: Bool {
        [400, 403].contains(status) && (code.isEmpty || code.contains("Token") || code == "InvalidAccessKeyId")
    }

    /// Whether the caller cancelled the request.
    var isCancelled: Bool {
        if case .none(let error) = cause { error.kind == .cancelled } else { false }
    }

    /// Whether a retry may succeed without any action by a person.
    var isTransient: Bool {
        switch cause {
        case .none(let error): error.isRetryable
        case .malformed: false
        case .answer(let status, let code, _):
            [500, 502, 503, 504, 429, 408].contains(status) && !Self.codesOfFullness.contains(code)
                || Self.codesOfTrouble.contains(code)
                || Self.codesOfDamage.contains(code)
        }
    }

    /// The server is busy or failed; these codes can also arrive with status 200.
    private static let codesOfTrouble: Set = [
        "SlowDown", "RequestTimeout", "ConditionalRequestConflict", "OperationAborted", "InternalError",
        "ServiceUnavailable",
    ]
    /// The received body differs from the sent one.
    private static let codesOfDamage: Set = ["XAmzContentSHA256Mismatch", "BadDigest", "IncompleteBody"]
    private static let codesOfFullness: Set = [
        "QuotaExceeded", "InsufficientStorage", "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "EntityTooLarge",
    ]
    private static let codesOfRegion: Set = [
        "AuthorizationHeaderMalformed", "PermanentRedirect", "TemporaryRedirect", "IllegalLocationConstraintException",
    ]

    /// Alibaba, Tencent and Huawei refuse the bucket in the path with 403, whatever the keys are.
    private static let codesOfStyle: Set<String> = [
        "SecondLevelDomainForbidden", "PathStyleDomainForbidden", "VirtualHostDomainRequired",
    ]

    func archiveError(_ subject: String, in place: S3Place) -> ArchiveError {
        var converted =
            switch cause {
            case .none(let error): ArchiveError(.storageUnavailable, subject, error.message)
            case .malformed(let sentence): ArchiveError(.storageUnavailable, subject, sentence)
            case .answer(let status, let code, let message): error(status, code, message, subject, place)
            }
        (converted.retryAfter, converted.isRefusal) = (retryAfter, status != 0 && !isTransient)
        converted.isArchived = code == "InvalidObjectState"
        return converted
    }

    private func error(
        _ status: Int, _ code: String, _ message: String, _ subject: String, _ place: S3Place
    ) -> ArchiveError {
        let said = [code, message].filter { !$0.isEmpty }.joined(separator: ", ")
        let detail = "the storage answered \(status)\(said.isEmpty ? "" : " (\(said))")"
        if message.lowercased().filter({ $0 != " " }).contains("missingobjectlock")
            || message.contains("lock is not enabled")
        {
            return ArchiveError(
                .misconfigured, subject, "the bucket \"\(place.bucket)\" has no object lock",
                remedy: "use a bucket with object lock enabled, or remove s3.lock from the storage")
        }
        if isOfObjectLock(message) { return ArchiveError(.locked, subject, "object lock protects it") }
        switch (status, code) {
        case (_, "RequestTimeTooSkewed"), (_, "RequestExpired"):
            let clock =
                serverTime.map { ", and its clock shows \($0) while the local clock shows \(Timestamp.now)" } ?? ""
            return ArchiveError(
                .misconfigured, subject, detail + clock,
                remedy: "correct the clock of this machine: the storage accepts a difference of at most 15 minutes")
        case _ where Self.codesOfRegion.contains(code) || status == 301 || status == 307:
            return ArchiveError(.misconfigured, subject, detail, remedy: regionRemedy(status, place))
        case _ where place.usesPathStyle && Self.codesOfStyle.contains(code):
            return ArchiveError(.misconfigured, subject, detail, remedy: place.styleSetting.remedy)
        case (_, "NoSuchBucket"):
            return ArchiveError(
                .misconfigured, subject, "the bucket \"\(place.bucket)\" does not exist",
                remedy: "create the bucket, or correct its name")
        case (_, let code) where Self.codesOfFullness.contains(code): return ArchiveError(.storageFull, subject, detail)
        case (507, _): return ArchiveError(.storageFull, subject, detail)
        case (_, "ExpiredToken"), (_, "ExpiredTokenException"), (_, "TokenRefreshRequired"):
            return ArchiveError(
                .accessDenied, subject, detail,
                remedy: "the temporary credentials have expired; "
                    + (place.renewal == nil ? "write new ones into the Secret or file" : "renew them at their source"))
        case (_, "InvalidToken"):
            return ArchiveError(
                .accessDenied, subject, detail,
                remedy: "set sessionToken to the token that belongs to the access key, or remove it")
        case (_, "InvalidObjectState"):
            return ArchiveError(
                .accessDenied, subject, detail, remedy: "the object is archived; retrieve it with S3's RestoreObject")
        case (401, _), (403, _):
            return ArchiveError(
                .accessDenied, subject, detail,
                remedy: place.renewal == nil ? nil : "check the access keys or the role, and their permissions")
        // A proxy, or a server without this bucket, knows nothing about the object.
        case (404, ""):
            return ArchiveError(
                .storageUnavailable, subject, "\(detail) without the reason that an object storage gives",
                remedy: "check the endpoint of the storage and the proxies before it")
        case (404, _): return ArchiveError(.notFound, subject, "the object does not exist")
        case (412, _): return ArchiveError(.exists, subject, "the object already exists")
        default: return ArchiveError(.storageUnavailable, subject, detail)
        }
    }

    /// A redirect means that the endpoint is not that of the bucket's region, even if the region is right.
    private func regionRemedy(_ status: Int, _ place: S3Place) -> String {
        guard let region else {
            return "set the region, endpoint and path style that the operator of the storage specifies"
        }
        let endpoint: String =
            "the endpoint of the region \"\(region)\"; at Amazon, that is https://s3.\(region).amazonaws.com"
        guard region != place.region else { return "use \(endpoint)" }
        let change: String = "set the region of the storage to \"\(region)\" instead of \"\(place.region)\""
        return status == 301 || status == 307 ? "\(change), and use \(endpoint)" : change
    }

    /// AWS and Ceph report an object lock only in the message.
    ///
    /// Other servers use a code. Cloudflare R2 locks by a rule of the bucket, which no header of the object shows.
    private func isOfObjectLock(_ message: String) -> Bool {
        ["ObjectLocked", "InvalidRetentionPeriod", "ObjectLockedByBucketPolicy"].contains(code)
            || [400, 403].contains(status) && message.lowercased().contains("object lock")
    }
}
