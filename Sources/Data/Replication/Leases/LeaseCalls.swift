import Etcd

/// Makes a call for each of many leases, several at the same time; etcd has no request for more than one.
enum LeaseCalls {
    /// The answers in any order; the first error cancels the other calls.
    @discardableResult
    static func each<Answer: Sendable>(
        _ ids: [Int64], concurrency: Int, _ call: @escaping @Sendable (Int64) async throws(EtcdError) -> Answer
    ) async throws(EtcdError) -> [Answer] {
        @Sendable func result(_ id: Int64) async -> Result<Answer, EtcdError> {
            do throws(EtcdError) { return .success(try await call(id)) } catch { return .failure(error) }
        }
        let all: Result<[Answer], EtcdError> = await withTaskGroup(of: Result<Answer, EtcdError>.self) { group in
            defer { group.cancelAll() }
            var (rest, answers): (ArraySlice<Int64>, [Answer]) = (ids.dropFirst(concurrency), [])
            for id in ids.prefix(concurrency) { group.addTask { await result(id) } }
            while let next = await group.next() {
                switch next {
                case .success(let answer): answers.append(answer)
                case .failure(let error): return .failure(error)
                }
                if let id = rest.popFirst() { group.addTask { await result(id) } }
            }
            return .success(answers)
        }
        return try all.get()
    }
}
