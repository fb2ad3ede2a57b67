import Model
import System

/// The file in the home of a member that counts its kills for lack of memory.
///
/// A controller that was away learns of them from it.
enum MemoryKillNote {
    private static func path(in home: MemberDirectory) -> String { "\(home.path)/memory-kills" }

    /// The kills; nil if there were none, or if the note cannot be read.
    static func read(_ home: MemberDirectory) -> MemoryKills? {
        guard let bytes = (try? LocalFiles.read(path(in: home))) ?? nil else { return nil }
        let text = KeyValueText(bytes)
        guard text["version"] == "1", let count = text["count"].flatMap({ Int32($0) }),
            let seconds = text["at"].flatMap({ UInt32($0) })
        else { return nil }
        return MemoryKills(
            count: Int64(count), time: Timestamp(secondsSinceEpoch: Int64(seconds)), member: text["member"] ?? "",
            limit: text["limit"].flatMap { ByteCount($0) })
    }

    static func add(_ kill: MemoryKills, to home: MemberDirectory) throws(NodeError) {
        var text = KeyValueText()
        text["version"] = "1"
        text["count"] = "\((read(home)?.count ?? 0) + kill.count)"
        text["at"] = kill.time.map { "\($0.secondsSinceEpoch)" }
        text["member"] = kill.member
        text["limit"] = kill.limit?.description
        let comment = "How often the kernel has killed this member for lack of memory. Written by Lodestone."
        try LocalFiles.update(path(in: home), with: text.bytes(comment: comment))
    }
}
