namespace KvStore.Redis.Commands;

/// <summary>An entry in <see cref="CommandTable"/>: a command's metadata and its parser.</summary>
internal sealed record CommandTableEntry : CommandMetadata
{
    internal CommandTableEntry(CommandMetadata metadata, Func<Arguments, ParsedCommand> parse)
        : base(metadata) => Parse = parse;

    /// <summary>Parses arguments of a valid count. Throws a <see cref="RefusedException"/> if they are invalid.</summary>
    internal Func<Arguments, ParsedCommand> Parse { get; }

    /// <summary>Defines a command that only listeners and the .NET client build. Redis clients never see it.</summary>
    /// <remarks>Such a command needs the majority unless its parser returns a read.</remarks>
    internal static CommandTableEntry Internal(string name, int arity, KeyPositions keys, Func<Arguments, ParsedCommand> parse) =>
        new(new CommandMetadata(name, arity, keys, CommandFlags.Internal | CommandFlags.NeedsMajority, "", Summary: ""), parse);
}
