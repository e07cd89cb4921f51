using System.Text;

namespace KvStore.Redis.Commands.Streams;

/// <summary>Parses the IDs and subcommands in the arguments of stream commands, with the errors of Redis.</summary>
internal static class StreamArguments
{
    public static RefusedException InvalidId() => new("Invalid stream ID specified as stream command argument");

    public static StreamId Id(this Arguments arguments, int index) => StreamId.Parse(arguments[index].Span) ?? throw InvalidId();

    public static StreamId[] Ids(this Arguments arguments, int from, int? count = null) =>
        [.. Enumerable.Range(from, count ?? arguments.Count - from).Select(index => arguments.Id(index))];

    /// <summary>Parses an ID, or <c>-</c> or <c>+</c> for the lowest or highest one.</summary>
    public static StreamId Bound(this Arguments arguments, int index, ulong missingSequence = 0) => arguments[index].Span switch
    {
        [(byte)'-'] => StreamId.Zero,
        [(byte)'+'] => StreamId.Highest,
        var text => StreamId.Parse(text, missingSequence) ?? throw InvalidId(),
    };

    /// <summary>Parses the start of an interval, which <c>(</c> makes exclusive, and returns its first ID.</summary>
    public static StreamId Start(this Arguments arguments, int index) => arguments[index].Span is [(byte)'(', .. var text]
        ? (StreamId.Parse(text) ?? throw InvalidId()).Next ?? throw new RefusedException("invalid start ID for the interval")
        : arguments.Bound(index);

    /// <summary>Parses the end of an interval, and returns its last ID.</summary>
    public static StreamId End(this Arguments arguments, int index) => arguments[index].Span is [(byte)'(', .. var text]
        ? (StreamId.Parse(text, ulong.MaxValue) ?? throw InvalidId()).Previous
            ?? throw new RefusedException("invalid end ID for the interval")
        : arguments.Bound(index, ulong.MaxValue);

    public static long Integer(this Arguments arguments, int index, string otherwise) =>
        arguments.AtLeast(index, long.MinValue, otherwise);

    /// <summary>Returns whether an argument is this one character.</summary>
    public static bool Is(this Arguments arguments, int index, char symbol) =>
        arguments[index].Span is [var one] && one == symbol;

    /// <summary>Returns the name of the subcommand, after checking that it exists and has a valid number of arguments.</summary>
    public static string SubcommandOf(this Arguments arguments, IEnumerable<Subcommand> known)
    {
        var name = arguments.Option(0);
        var arity = known.FirstOrDefault(subcommand => subcommand.Name == name)?.Arity
            ?? throw new RefusedException($"unknown subcommand '{Quote(arguments[0])}'. Try {arguments.Name} HELP.");
        return (arity > 0 ? arguments.Count + 1 == arity : arguments.Count + 1 >= -arity)
            ? name
            : throw new RefusedException(CommandErrors.WrongNumber($"{arguments.Name}|{name}"));
    }

    public static RefusedException SubcommandSyntax(this Arguments arguments) =>
        new($"unknown subcommand or wrong number of arguments for '{Quote(arguments[0])}'. Try {arguments.Name} HELP.");

    /// <summary>Returns the start of an argument, for an error message.</summary>
    public static string Quote(ReadOnlyMemory<byte> argument) =>
        Encoding.UTF8.GetString(ArgumentParser.BeforeZero(argument.Span[..Math.Min(argument.Length, 128)]));
}
