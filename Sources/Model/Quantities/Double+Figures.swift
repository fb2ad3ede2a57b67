extension Double {
    /// The number with one decimal, for tables and messages: `12.5`.
    public var tenths: String {
        let tenths = (self * 10).rounded().whole
        return "\(tenths / 10).\(abs(tenths % 10))"
    }

    /// The number without its fraction; the nearest bound if it is very large, and 0 if it is not a number.
    ///
    /// `Int64(_:)` ends the process in these cases, and a ratio of two figures of a member can have any size.
    public var whole: Int64 {
        let bound: Double = Double(MemberNumbers.largestRevision)
        return isNaN ? 0 : Int64(Swift.min(Swift.max(self, -bound), bound))
    }
}
