import API
import Controller
import Model
import Hosts
import Services

extension HostAdmission {
    /// Connects the routes of the API with the authority for machines.
    init(_ access: HostAccess) {
        self.init(
            invite: { question throws(APIStatus) in
                try await Self.answer {
                    let invitation = try await access.invite(
                        question["name"]?.string ?? "", zone: question["zone"]?.string ?? "",
                        lifetime: .seconds(question["seconds"]?.integer ?? 3600))
                    return [
                        "secret": .string(invitation.secret), "fingerprint": .string(invitation.fingerprint),
                        "expires": .string(invitation.expires.description),
                    ]
                }
            },
            join: { question, sender throws(APIStatus) in
                try await Self.answer {
                    try await access.join(
                        question["name"]?.string ?? "", message: question["message"]?.string ?? "",
                        code: question["code"]?.string ?? "", from: sender)
                }
            },
            check: { question throws(APIStatus) in
                try await Self.answer { try await access.answer(HostRecordQuestion(question)) }
            })
    }

    private static func answer(_ body: () async throws -> Value) async throws(APIStatus) -> Value {
        do {
            return try await body()
        } catch let problem as HostAccessProblem {
            throw APIStatus(.conflict, problem.description)
        } catch let problem as InvalidRecord {
            throw APIStatus(.badRequest, problem.description)
        } catch {
            throw APIStatus(.serviceUnavailable, "\(error)")
        }
    }
}
