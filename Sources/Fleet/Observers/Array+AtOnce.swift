extension Array where Element: Sendable {
    /// Asks a question for all elements at the same time, and returns the answers in their order.
    ///
    /// The last one is asked in the caller's task, so a single member needs no further task.
    func atOnce<Answer: Sendable>(_ ask: @escaping @Sendable (Element) async -> Answer) async -> [Answer] {
        guard let last else { return [] }
        guard count > 1 else { return [await ask(last)] }
        return await withTaskGroup(of: (Int, Answer).self) { group in
            for (index, element) in dropLast().enumerated() { group.addTask { (index, await ask(element)) } }
            var answers: [Answer] = [Answer](repeating: await ask(last), count: count)
            for await (index, answer) in group { answers[index] = answer }
            return answers
        }
    }
}
