using KvStore.Core.Placement;

namespace KvStore.Commands.Keys;

/// <summary>Commands on keys, whatever they hold, and those that go to several keys at a time.</summary>
internal static class KeyCommands
{
    public static readonly CommandDefinition[] All =
    [
        new("TYPE", 2, KeyRange.One, _ => new TypeOf()),
        new("DEL", -2, KeyRange.All, invocation => Each(invocation, new Delete())),
        new("UNLINK", -2, KeyRange.All, invocation => Each(invocation, new Delete())),
        new("EXISTS", -2, KeyRange.All, invocation => Each(invocation, new Exists())),
        new("TOUCH", -2, KeyRange.All, invocation =>
            new SpreadCommand(invocation.Arguments.Select(key => new Invocation("EXISTS", [key])), Sum) { Level = RingLevel.Objects }),
        new("MGET", -2, KeyRange.All, invocation => new SpreadCommand(
            invocation.Arguments.Select(key => new Invocation("GET", [key])),
            answers => new Answer.List([.. answers.Select(answer => answer == CommandErrors.WrongType ? Answer.None : answer)]))),
        new("MSET", -3, KeyRange.Pairs, invocation => invocation.Arguments.Count % 2 == 0
            ? new SpreadCommand(invocation.Arguments.Chunk(2).Select(pair => new Invocation("SET", pair)), _ => Answer.Ok)
            : CommandErrors.WrongNumber(invocation.Name)),
        new("MSETNX", -3, KeyRange.Pairs, invocation => invocation.Arguments.Count % 2 == 0
            ? new SetAllIfNone(invocation.Arguments)
            : CommandErrors.WrongNumber(invocation.Name)),
        new("RENAME", 3, KeyRange.Two, invocation => new Rename(invocation.Arguments[0], invocation.Arguments[1], IfNone: false)),
        new("RENAMENX", 3, KeyRange.Two, invocation => new Rename(invocation.Arguments[0], invocation.Arguments[1], IfNone: true)),
        new("COPY", -3, KeyRange.Two, Copy.Parse),
    ];

    /// <summary>The command on one key; on several as often as there are keys, and the answers add up.</summary>
    private static Parsed Each(Invocation invocation, KeyCommand one) => invocation.Arguments.Count == 1
        ? one
        : new SpreadCommand(invocation.Arguments.Select(key => invocation with { Arguments = [key] }), Sum);

    private static Answer.Integer Sum(IReadOnlyList<Answer> answers) => new(answers.Sum(answer => ((Answer.Integer)answer).Value));
}
