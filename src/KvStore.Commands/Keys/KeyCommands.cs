namespace KvStore.Commands.Keys;

/// <summary>Commands on keys of any type, and commands on several keys.</summary>
internal static class KeyCommands
{
    public static readonly CommandDefinition[] All =
    [
        new("TYPE", 2, KeyRange.One, _ => new TypeOf()),
        new("DEL", -2, KeyRange.All, invocation => Each(invocation, new Delete())),
        new("UNLINK", -2, KeyRange.All, invocation => Each(invocation, new Delete())),
        new("EXISTS", -2, KeyRange.All, invocation => Each(invocation, new Exists())),
        new("TOUCH", -2, KeyRange.All, invocation =>
            new ScatterCommand(invocation.Arguments.Select(key => new Invocation("EXISTS", [key])), Sum)),
        new("MGET", -2, KeyRange.All, invocation => new ScatterCommand(
            invocation.Arguments.Select(key => new Invocation("GET", [key])),
            answers => new Reply.List([.. answers.Select(answer => answer == CommandErrors.WrongType ? Reply.None : answer)]))),
        new("MSET", -3, KeyRange.Pairs, invocation => invocation.Arguments.Count % 2 == 0
            ? new ScatterCommand(invocation.Arguments.Chunk(2).Select(pair => new Invocation("SET", pair)), _ => Reply.Ok)
            : CommandErrors.WrongNumber(invocation.Name)),
        new("MSETNX", -3, KeyRange.Pairs, invocation => invocation.Arguments.Count % 2 == 0
            ? new SetAllIfAbsent(invocation.Arguments)
            : CommandErrors.WrongNumber(invocation.Name)),
        new("RENAME", 3, KeyRange.Two, invocation => new Rename(invocation.Arguments[0], invocation.Arguments[1], IfNone: false)),
        new("RENAMENX", 3, KeyRange.Two, invocation =>
            new Rename(invocation.Arguments[0], invocation.Arguments[1], IfNone: true)),
        new("COPY", -3, KeyRange.Two, Copy.Parse),
    ];

    /// <summary>Returns the command for a single key. For several keys, runs it on each and sums the replies.</summary>
    private static ParseOutcome Each(Invocation invocation, KeyCommand one) => invocation.Arguments.Count == 1
        ? one
        : new ScatterCommand(invocation.Arguments.Select(key => invocation with { Arguments = [key] }), Sum);

    private static Reply.Integer Sum(IReadOnlyList<Reply> answers) => new(answers.Sum(answer => ((Reply.Integer)answer).Value));
}
