import Etcd
import Model
public import Store

extension EtcdCommitLog {
    /// Returns the text that all controllers have in common under a name: this one, if no controller has set it yet.
    public func agree(on name: String, _ text: String) async throws(CommitLogError) -> String {
        let key = keys.common(name)
        let transaction = Transaction(if: [.isAbsent(key)], then: [.put(PutRequest(key, Array(text.utf8)))])
        // A repetition finds the key, which is read below.
        _ = try await asking { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: Self.callLimit)
        }
        return try await get(key)?.valueText ?? text
    }

    /// The ID of the etcd cluster, as it is in the status of records.
    public func clusterID() async throws(CommitLogError) -> String {
        let answer = try await asking { (client) throws(EtcdError) in
            try await client.range(RangeRequest(.key(keys.head)), timeout: Self.callLimit)
        }
        return answer.header.clusterID.text
    }
}
