import Etcd
import Model
import Transport

extension MemberFinder {
    /// A page of etcd has 180 kB; anything much larger is not etcd.
    private static let largestPage = 4 << 20

    /// Reads a page that a member serves over HTTP, such as `/metrics`.
    func page(_ path: String, of client: EtcdClient, timeout: Duration) async -> Evidence<[UInt8]> {
        var request = HTTPClientRequest(path: path, timeout: timeout)
        request.maximumAnswerByteCount = Self.largestPage
        do {
            let answer = try await HTTPClient(engine: engine, endpoint: client.endpoint).send(request)
            guard answer.status == 200 else {
                return .failed(EvidenceFailure(.other, "\(path) answered with status \(answer.status)"))
            }
            return .answered(answer.body)
        } catch {
            return .failed(EvidenceFailure(error.kind == .deadlineExceeded ? .timeout : .other, error.message))
        }
    }
}
