extension RecordFormat {
    /// Format 3 has the reason of a gateway's switch only in the words of its cause.
    static func nameRouteReasons(_ gateway: inout Value) {
        if let route = gateway[path: "status", "route"] { gateway["status"]?["route"] = withReason(route) }
        guard let text = gateway[path: "metadata", "annotations", GatewayRoute.key]?.string,
            let asked = try? Value(json: text), withReason(asked) != asked
        else { return }
        gateway["metadata"]?["annotations"]?[GatewayRoute.key] = .string(withReason(asked).json)
    }

    private static func withReason(_ route: Value) -> Value {
        switch route["cause"]?.string ?? "" {
        case "a user's request": route.merging(patch: ["reason": "User"])
        case "a restore of its data": route.merging(patch: ["reason": "Restore"])
        case "a switch that the record had lost": route.merging(patch: ["reason": "LostSwitch"])
        case let cause where cause.hasPrefix("migration "): route.merging(patch: ["reason": "Migration"])
        default: route
        }
    }
}
