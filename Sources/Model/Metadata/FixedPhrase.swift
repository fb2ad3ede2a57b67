/// The parts of messages that code reads, because the released formats have no field for what they say.
///
/// Released commands and controllers reject unknown fields, and look for these very words. So they are part of the
/// format, and the rest of each message is free. A new fact gets a reason, a code or an annotation instead.
package enum FixedPhrase: Sendable, CustomStringConvertible {
    /// Begins a message about one member or field.
    case subject(String)
    /// Begins the message of a member; the ID follows.
    case foreignCluster
    /// Ends the message of a member whose URL leads to another member.
    case otherMember
    /// Begins the finding `HostSilent`; the name follows in quotes.
    case silentHost
    /// Begin the warnings of the API that are the result of a dry run.
    case plan, presentState
    /// Follow the name of a host that gets no member.
    case cordoned, drained, lacksLabel
    case awaitedHost(String)
    case missingRole(String)
    /// The causes of `CertificatesMissing` that have their own remedies.
    case secretNameTaken, lowerSize
    /// The message of an inspection that gives the members of a new cluster time.
    case membersStarting

    package var description: String {
        switch self {
        case .subject(let name): "\(name):"
        case .foreignCluster: "belongs to cluster"
        case .otherMember: "answers at this URL"
        case .silentHost: "machine"
        case .plan: "plan:"
        case .presentState: "now:"
        case .cordoned: "is cordoned"
        case .drained: "is drained"
        case .lacksLabel: "does not have the label"
        case .awaitedHost(let name): "waits for machine \(name),"
        case .missingRole(let name): "role \"\(name)\","
        case .secretNameTaken: "Lodestone needs the name"
        case .lowerSize: "lower spec.size"
        case .membersStarting: "the members are starting"
        }
    }

    package func occurs(in message: String) -> Bool { message.contains(description) }

    package func begins(_ message: String) -> Bool { message.hasPrefix(before("")) }

    /// The message that begins with the phrase.
    package func before(_ rest: String) -> String { "\(description) \(rest)" }

    /// The reverse of ``before(_:)``; nil for another message.
    package func rest(of message: String) -> String? {
        begins(message) ? String(message.trimmingPrefix(before(""))) : nil
    }

    /// Whether a warning of the API is a line of a dry run's result.
    package static func isOutline(_ warning: String) -> Bool { plan.begins(warning) || presentState.begins(warning) }
}
