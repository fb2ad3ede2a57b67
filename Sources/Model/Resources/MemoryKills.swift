/// How often the kernel has killed members for lack of memory, and the last time that it did.
public struct MemoryKills: Structure {
    public var count: Int64 = 0
    public var time: Timestamp?
    public var member: String = ""
    /// The limit that the member had reached then; nil if its machine ran out of memory instead.
    public var limit: ByteCount?

    public init() {}

    public init(count: Int64, time: Timestamp?, member: String, limit: ByteCount?) {
        (self.count, self.time, self.member, self.limit) = (count, time, member, limit)
    }

    public static let fields: [Field<MemoryKills>] = [
        Field("count", \.count, "The number of kills."),
        Field("time", \.time, "When the last kill was detected."),
        Field("member", \.member, "The member that was killed last."),
        Field(
            "limit", \.limit, "The limit that the member had reached; not given if its machine ran out of memory."),
    ]
}
