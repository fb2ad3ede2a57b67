import Model
import TestSupport

extension ControllerFixture {
    /// The places that show a value of a Secret, as text or in base64; there must be none.
    func placesThatShow(_ key: String, of name: String) async throws -> [String] {
        guard let secret = try await record(Secret.self, name), let encoded = secret.data[key] else {
            throw TestSupportError("The Secret \(name) has no value \(key).")
        }
        // Each output wraps a key in PEM differently, and its first line is enough.
        let line = secret.text(key)?.split(separator: "\n").first { !$0.hasPrefix("-----") }
        let forms: [String] = [encoded] + (line.map { [String($0)] } ?? [])
        var places: [String: String] = [
            "the log": readTextFile(file("controller.log")) ?? "",
            "the arguments of members": members.compactMap { readTextFile("/proc/\($0)/cmdline") }.joined(),
        ]
        if let empty = places.first(where: { $0.value.isEmpty }) { throw TestSupportError("\(empty.key): no text") }
        let commands: [String] = [
            "events -A", "get ec -o json", "get eb -o json", "get ei -o json", "report -o json",
            "report --since 1h --detail full -o json",
        ]
        for command in commands {
            places[command] = try await succeed(all: command.split(separator: " ").map { String($0) })
        }
        return places.filter { place in forms.contains { place.value.contains($0) } }.keys.sorted()
    }
}
