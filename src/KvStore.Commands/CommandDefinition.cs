namespace KvStore.Commands;

/// <summary>An entry in <see cref="CommandTable"/>: a command's metadata and its parser.</summary>
internal sealed record CommandDefinition : CommandMetadata
{
    internal CommandDefinition(CommandMetadata metadata, Func<Arguments, Command> parse)
        : base(metadata) => Parse = parse;

    /// <summary>Parses arguments of a valid count. Throws a <see cref="RefusedException"/> if they are invalid.</summary>
    internal Func<Arguments, Command> Parse { get; }

    /// <summary>Defines a command that only listeners and the .NET client build. Redis clients never see it.</summary>
    /// <remarks>Such a command needs the majority unless its parser returns a read.</remarks>
    internal static CommandDefinition Internal(string name, int arity, KeyRange keys, Func<Arguments, Command> parse) =>
        new(new CommandMetadata(name, arity, keys, CommandFlags.Internal | CommandFlags.NeedsMajority, "", Summary: ""), parse);
}
