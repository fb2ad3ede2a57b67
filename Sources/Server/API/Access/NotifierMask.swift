import Model
import Transport

/// Hides the path and the query of a webhook's URL, which are the credential of many receivers.
///
/// Users who may change a notifier see its URL, so no mask is ever written back.
enum NotifierMask {
    /// Masks a notifier, also in the annotation in which `kubectl apply` stores its last configuration.
    static func masked(_ document: Value) -> Value {
        var result: Value = document
        if let url = document[path: "spec", "webhook", "url"]?.string {
            result["spec"]?["webhook"]?["url"] = .string(masked(url: url))
        }
        if let memory = document[path: "metadata", "annotations", SecretMask.annotation] {
            result["metadata"]?["annotations"]?[SecretMask.annotation] = .string(
                SecretMask.masked(memory: memory, by: masked))
        }
        return result
    }

    /// The spaces make the result no URL, so a copy of the masked record is refused.
    private static func masked(url: String) -> String {
        let (server, target): (String, Substring) = Endpoint.split(url)
        return target.isEmpty || target == "/" ? url : "\(server)/(masked: needs the right to change the notifier)"
    }
}
