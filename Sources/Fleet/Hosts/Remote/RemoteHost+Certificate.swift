import Model

extension RemoteHost {
    /// Gives the machine a new certificate for a new key, which the machine makes itself.
    ///
    /// - Parameter issue: creates the certificate for a request, and returns it with the certificates of the authority.
    /// - Throws: `HostError` if the machine does not answer or rejects the certificate; its former one stays in use.
    public func renewCertificate(
        _ issue: (_ request: String) async throws -> (certificate: String, authority: String)
    ) async throws {
        let request: String = try read(try await send("/v1/certificate-request", order([:])))
        let issued = try await issue(request)
        let _: WireNothing = try read(
            try await send(
                "/v1/certificate",
                order(["certificate": .string(issued.certificate), "authority": .string(issued.authority)])))
    }
}
