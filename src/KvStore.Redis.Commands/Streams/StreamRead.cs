using System.Diagnostics.CodeAnalysis;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// The arguments of XREAD or XREADGROUP. The commands never wait: a listener that blocks parses them with this type, and repeats
/// them. IDs are validated only when the command runs, as in Redis. Immutable.
/// </summary>
internal sealed record StreamRead
{
    /// <summary>The internal command <c>KV.XLASTID key</c>, which returns the ID that <c>$</c> stands for.</summary>
    public const string LastIdCommand = "KV.XLASTID";

    /// <summary>Redis refuses a timeout that overflows when it is added to the current time.</summary>
    private const long MaxTimeout = long.MaxValue - (1L << 41);

    private StreamRead(Invocation invocation) => Invocation = invocation;

    public Invocation Invocation { get; private init; }

    /// <summary>The BLOCK option in milliseconds, where 0 means no limit; null without the option.</summary>
    public long? Timeout { get; private init; }

    /// <summary>The maximum number of entries from each stream, if it is positive.</summary>
    public long Count { get; private init; }

    /// <summary>The group and the consumer of XREADGROUP; null for XREAD.</summary>
    public (ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Consumer)? Group { get; private init; }

    /// <summary>The CLAIM option: the milliseconds after which a pending entry is delivered again.</summary>
    public long? MinIdle { get; private init; }

    public bool NoAck { get; private init; }

    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; private init; } = [];

    /// <summary>For each key an ID, <c>$</c>, <c>+</c> or <c>&gt;</c>, as the client sent it.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Ids { get; private init; } = [];

    public static bool TryParse(
        Invocation invocation, [NotNullWhen(true)] out StreamRead? read, [NotNullWhen(false)] out Reply.Error? wrong)
    {
        try
        {
            read = Parse(new Arguments(invocation));
            wrong = null;
            return true;
        }
        catch (RefusedException refused)
        {
            read = null;
            wrong = refused.Error;
            return false;
        }
    }

    /// <summary>Returns the command that replies with a key's last ID, with 0-0 if it is absent, or with WRONGTYPE.</summary>
    public static Invocation LastIdOf(ReadOnlyMemory<byte> key) => new(LastIdCommand, [key]);

    /// <summary>Returns whether a key's ID is <c>$</c>, which must be resolved before the command is repeated.</summary>
    public bool StartsAtLastId(int index) => Group is null && Ids[index].Span is [(byte)'$'];

    /// <summary>Returns the same read with another ID for each key.</summary>
    public StreamRead WithIds(IReadOnlyList<ReadOnlyMemory<byte>> ids) => With(Keys, ids);

    /// <summary>Returns the same read of only one of its keys.</summary>
    public StreamRead OfKey(int index) => With([Keys[index]], [Ids[index]]);

    /// <summary>Returns the same read with other keys, and an ID for each.</summary>
    public StreamRead With(IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> ids) => this with
    {
        Invocation = Invocation with { Arguments = [.. Invocation.Arguments.SkipLast(2 * Keys.Count), .. keys, .. ids] },
        Keys = keys,
        Ids = ids,
    };

    internal static FindKeys KeysOf(string name) =>
        arguments => TryParse(new Invocation(name, arguments), out var read, out _) ? read.Keys : [];

    internal static StreamRead Parse(Arguments arguments)
    {
        var read = new StreamRead(new Invocation(arguments.Name, arguments.All));
        var isGroup = arguments.Name == "XREADGROUP";
        for (var i = 0; ; i++)
        {
            var option = arguments.Option(i);
            var left = arguments.Count - i - 1;
            if (option == "STREAMS" && left > 0) return read.WithStreams([.. arguments.From(i + 1)], isGroup);
            read = option switch
            {
                "BLOCK" => read with { Timeout = TimeoutOf(arguments, ++i) },
                "COUNT" => read with { Count = arguments.Integer(++i) },
                "GROUP" when isGroup => read with { Group = (arguments[++i], arguments[++i]) },
                "NOACK" when isGroup => read with { NoAck = true },
                "CLAIM" when isGroup => read with { MinIdle = MinIdleOf(arguments, ++i) },
                _ when (option, left) is ("NOACK", _) or ("GROUP", >= 2) or ("CLAIM", >= 1) => throw new RefusedException(
                    $"The {option} option is only supported by XREADGROUP. You called XREAD instead."),
                _ => throw RefusedException.Syntax(),
            };
        }
    }

    private static long MinIdleOf(Arguments arguments, int index)
    {
        var time = arguments.Integer(index, "min-idle-time is not an integer or out of range");
        return time >= 0 ? time : throw new RefusedException("min-idle-time must be a positive integer");
    }

    private static long TimeoutOf(Arguments arguments, int index) =>
        arguments.Integer(index, "timeout is not an integer or out of range") switch
        {
            < 0 => throw new RefusedException("timeout is negative"),
            > MaxTimeout => throw new RefusedException("timeout is out of range"),
            var timeout => timeout,
        };

    private StreamRead WithStreams(ReadOnlyMemory<byte>[] streams, bool isGroup)
    {
        if (streams.Length % 2 != 0)
            throw new RefusedException(
                isGroup
                    ? "Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified."
                    : "Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must be specified.");
        if (isGroup && Group is null) throw new RefusedException("Missing GROUP option for XREADGROUP");
        return this with { Keys = streams[..(streams.Length / 2)], Ids = streams[(streams.Length / 2)..] };
    }
}
