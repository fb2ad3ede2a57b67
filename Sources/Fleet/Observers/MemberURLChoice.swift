import Etcd
import Model

extension DialledMember {
    /// Checks who answered a Status request.
    ///
    /// Several members may advertise the same URL, for example `http://127.0.0.1:2379`. It leads to the member on this
    /// machine.
    ///
    /// - Parameters:
    ///   - status: The answer.
    ///   - clusterID: The cluster whose member list contains this member.
    /// - Returns: the answer; a failure if another member of the same cluster sent it.
    func own(_ status: Evidence<StatusSample>, in clusterID: ClusterID?) -> Evidence<StatusSample> {
        guard let id, let sample = status.answer, sample.clusterID == clusterID, sample.memberID != id else {
            return status
        }
        return .failed(.otherMember(sample.memberID))
    }
}

extension EvidenceFailure {
    /// The failure if another member answers at the URL.
    static func otherMember(_ id: MemberID) -> EvidenceFailure {
        EvidenceFailure(.otherMember, "another member, \(id), answers at this URL")
    }
}

/// Chooses the URL of a member that advertises several.
enum MemberURLChoice {
    /// Who answers at a URL.
    enum Respondent: Sendable, Equatable {
        case member(MemberID)
        /// No member answers, or it does not give its ID.
        case unknown
    }

    /// The first URL at which the member itself answers.
    ///
    /// If there is none, the first at which no other member answers.
    static func choose(for id: MemberID, from urls: [(url: String, respondent: Respondent)]) -> String? {
        (urls.first { $0.respondent == .member(id) } ?? urls.first { $0.respondent == .unknown } ?? urls.first)?.url
    }

    /// Asks who answers at a URL.
    static func respondent(at client: EtcdClient, timeout: Duration) async -> Respondent {
        do throws(EtcdError) {
            return .member(try await client.status(timeout: timeout).header.memberID)
        } catch {
            guard error.isMissingRight || error.code == .unauthenticated else { return .unknown }
            return await reader(at: client, timeout: timeout)
        }
    }

    /// Asks who answers a read.
    ///
    /// Some releases answer a Status only to the role root; any answer has the same header.
    static func reader(at client: EtcdClient, timeout: Duration) async -> Respondent {
        do throws(EtcdError) {
            let request = RangeRequest(.key("health"), content: .countOnly, isSerializable: true)
            return .member(try await client.range(request, timeout: timeout).header.memberID)
        } catch {
            return .unknown
        }
    }
}
