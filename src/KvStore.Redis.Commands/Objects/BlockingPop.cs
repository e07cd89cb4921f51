using KvStore.Core.Objects;
using KvStore.Redis.Commands.Numbers;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// A blocking command on lists or sorted sets. Its entry in <see cref="CommandTable"/> never waits, which is its meaning in a
/// transaction or a script. A listener waits, and repeats it. Immutable.
/// </summary>
internal sealed class BlockingPop
{
    /// <summary>Redis refuses a timeout that overflows when it is added to the current time.</summary>
    private const double MaxTimeout = long.MaxValue - (1L << 41);

    private static readonly CommandGroup Lists = new("list", ObjectType.List), Sets = new("sorted-set", ObjectType.SortedSet);
    private static readonly KeyPositions AllButLast = new(1, -2, 1);

    public static readonly CommandTableEntry[] All =
    [
        Define(Lists, "BLPOP", -3, AllButLast, Removes | NeedsMajority,
            "Like LPOP on the first non-empty list, but waits for an element."),
        Define(Lists, "BRPOP", -3, AllButLast, Removes | NeedsMajority,
            "Like RPOP on the first non-empty list, but waits for an element."),
        Define(Lists, "BLMPOP", -5, KeyPositions.None, Removes | Many | NeedsMajority,
            "Like LMPOP, but waits for an element. [COUNT]"),
        Define(Lists, "BLMOVE", 6, KeyPositions.Two, Stores | NeedsMajority, "Like LMOVE, but waits for an element."),
        Define(Lists, "BRPOPLPUSH", 4, KeyPositions.Two, Stores | NeedsMajority, "Like RPOPLPUSH, but waits for an element."),
        Define(Sets, "BZPOPMIN", -3, AllButLast, Removes | Fast | NeedsMajority,
            "Like ZPOPMIN on the first non-empty set, but waits for one."),
        Define(Sets, "BZPOPMAX", -3, AllButLast, Removes | Fast | NeedsMajority,
            "Like ZPOPMAX on the first non-empty set, but waits for one."),
        Define(
            Sets, "BZMPOP", -5, KeyPositions.None, Removes | Many | NeedsMajority, "Like ZMPOP, but waits for a member. [COUNT]"),
    ];

    /// <param name="invocation">A command that <see cref="CommandTable.TryParse"/> accepts.</param>
    public BlockingPop(Invocation invocation)
    {
        var (name, arguments) = Invocation = invocation;
        Sources = IsMove(name) ? [arguments[0]] : HasCount(name) ? CountedKeys(arguments) : [.. arguments.SkipLast(1)];
        Timeout = TimeoutOf(invocation);
    }

    public Invocation Invocation { get; }

    /// <summary>The keys that it takes from, in order of preference.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Sources { get; }

    /// <summary>In milliseconds; 0 for no limit.</summary>
    public long Timeout { get; }

    /// <summary>The maximum number of elements that it takes.</summary>
    public int Count => HasCount(Invocation.Name) && ArgumentParser.TryInteger(Invocation.Arguments[^1], out var count)
        ? (int)Math.Min(count, int.MaxValue)
        : 1;

    public ObjectType Type => Invocation.Name[1] == 'Z' ? ObjectType.SortedSet : ObjectType.List;

    /// <summary>The end from which it takes, unless it moves: LEFT, RIGHT, MIN or MAX.</summary>
    public ReadOnlyMemory<byte> End =>
        HasCount(Invocation.Name) ? Invocation.Arguments[2 + Sources.Count] : EndOf(Invocation.Name);

    public bool Moves => IsMove(Invocation.Name);

    /// <summary>Returns the same command with only some of its sources.</summary>
    public Invocation OfSources(params IReadOnlyList<int> indexes)
    {
        if (Moves) return Invocation;
        var given = Invocation.Arguments;
        var keys = indexes.Select(index => Sources[index]);
        return Invocation with
        {
            Arguments = HasCount(Invocation.Name)
                ? [given[0], ArgumentParser.OfInteger(indexes.Count), .. keys, .. given.Skip(2 + Sources.Count)]
                : [.. keys, given[^1]],
        };
    }

    /// <summary>Returns the read that counts the elements of a source.</summary>
    public Invocation LengthOf(int index) => new(Type == ObjectType.List ? "LLEN" : "ZCARD", [Sources[index]]);

    private static bool IsMove(string name) => name is "BLMOVE" or "BRPOPLPUSH";

    private static bool HasCount(string name) => name is "BLMPOP" or "BZMPOP";

    private static CommandTableEntry Define(
        CommandGroup group, string name, int arity, KeyPositions keys, CommandFlags flags, string summary) =>
        group.OnKeys(name, arity, keys, flags, summary, Parse, HasCount(name) ? CountedKeys : null) with { Summary = summary };

    private static IReadOnlyList<ReadOnlyMemory<byte>> CountedKeys(IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        ArgumentParser.TryInteger(arguments[1], out var count) && count > 0 && count < arguments.Count - 1
            ? [.. arguments.Skip(2).Take((int)count)]
            : [];

    private static OnKeys Parse(Arguments arguments)
    {
        var name = arguments.Name;
        var all = arguments.All;
        var plain = HasCount(name) ? new Invocation(name[1..], [.. all.Skip(1)])
            : IsMove(name) ? new Invocation(name[1..], [.. all.SkipLast(1)])
            : new Invocation(
                name[1] == 'Z' ? "ZMPOP" : "LMPOP", [ArgumentParser.OfInteger(all.Count - 1), .. all.SkipLast(1), EndOf(name)]);
        var command = (MultiKeyCommand)CommandTable.Find(plain.Name)!.Parse(new Arguments(plain));
        TimeoutOf(new Invocation(name, all));
        return HasCount(name) || IsMove(name) ? command.Run : (keys, at) => Flatten(command.Run(keys, at));
    }

    private static byte[] EndOf(string name) =>
        [.. name switch { "BLPOP" => "LEFT"u8, "BRPOP" => "RIGHT"u8, "BZPOPMIN" => "MIN"u8, _ => "MAX"u8 }];

    /// <summary>Turns a key with a list of one element into the key and that element.</summary>
    private static Reply Flatten(Reply reply) => reply switch
    {
        Reply.List { Items: [var key, Reply.List { Items: [Reply.List member] }] } => new Reply.List([key, .. member.Items]),
        Reply.List { Items: [var key, Reply.List { Items: [var element] }] } => new Reply.List([key, element]),
        _ => reply,
    };

    /// <summary>Redis reads a long double, which has a wider range.</summary>
    private static double? SecondsOf(ReadOnlySpan<byte> text) =>
        DoubleText.Read(text) ?? LongDouble.Read(text, new WorkBudget())?.ToDouble();

    private static long TimeoutOf(Invocation invocation) =>
        SecondsOf(invocation.Arguments[HasCount(invocation.Name) ? 0 : invocation.Arguments.Count - 1].Span) switch
        {
            null => throw new RefusedException("timeout is not a float or out of range"),
            > MaxTimeout / 1000 => throw new RefusedException("timeout is out of range"),
            <= -0.001 => throw new RefusedException("timeout is negative"),
            { } seconds => (long)Math.Ceiling(seconds * 1000),
        };
}
