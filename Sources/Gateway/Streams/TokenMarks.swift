import Model

/// Knows the tokens that clients got through the gateway.
final class TokenMarks {
    func user(of token: [UInt8]) -> String { "" }
    func forMember(_ token: [UInt8], cluster: GatewayCluster) -> [UInt8]? { token }
}
