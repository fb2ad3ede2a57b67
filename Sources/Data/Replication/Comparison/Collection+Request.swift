extension Collection {
    /// The first elements that fit into one request of etcd: at most `count`, but at least one.
    ///
    /// `byteCount` returns the size of an element in the request.
    func fittingOneRequest(atMost count: Int, byteCount: (Element) -> Int) -> SubSequence {
        var room: Int = 1 << 20
        let fitting: SubSequence = prefix(count).prefix { element in
            room -= byteCount(element)
            return room >= 0
        }
        return fitting.isEmpty ? prefix(1) : fitting
    }
}
