using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Transactions;

/// <summary>LMOVE or one of its variants, as one command or as the parts of a transaction on two lists.</summary>
internal sealed record ListMove(ReadOnlyMemory<byte> Source, ReadOnlyMemory<byte> Destination, bool FromRight, bool ToRight)
{
    /// <summary>
    /// <c>KV.EXPECTLIST key [index element [position]]</c>: replies OK if the key is absent or a list, and has the element if one
    /// is given. After any other reply, its transaction changes nothing. Only the sloppy commits of releases 0.3.0 and 0.4.0
    /// contain it, and 0.3.0 ignores the position.
    /// </summary>
    internal const string Condition = "KV.EXPECTLIST";

    internal static readonly CommandTableEntry[] All =
    [
        new CommandGroup("", ObjectType.List).OnObject(Condition, -2, CommandFlags.Reads | CommandFlags.Internal, "", Expect),
    ];

    /// <summary>Returns the element to move, or nil.</summary>
    public Invocation Peek => new("LINDEX", [Source, Index]);

    /// <summary>The move as one command that does not block.</summary>
    public Invocation Whole => new("LMOVE", [Source, Destination, End(FromRight), End(ToRight)]);

    public Invocation PopPart => Transaction.Of([], [Pop]);

    private Invocation Pop => new(FromRight ? "RPOP" : "LPOP", [Source]);

    private ReadOnlyMemory<byte> Index => ArgumentParser.OfInteger(FromRight ? -1 : 0);

    /// <summary>Returns the move that a valid command asks for, or null if it is no move.</summary>
    public static ListMove? Of(Invocation invocation) => invocation switch
    {
        ("LMOVE" or "BLMOVE", [var source, var destination, var from, var to, ..]) =>
            new(source, destination, ArgumentParser.Option(from) == "RIGHT", ArgumentParser.Option(to) == "RIGHT"),
        ("RPOPLPUSH" or "BRPOPLPUSH", [var source, var destination, ..]) => new(source, destination, true, false),
        _ => null,
    };

    public Invocation PushPart(ReadOnlyMemory<byte> element) => Transaction.Of([], [Push(element)]);

    private static ReadOnlyMemory<byte> End(bool isRight) => (isRight ? "RIGHT"u8 : "LEFT"u8).ToArray();

    private Invocation Push(ReadOnlyMemory<byte> element) => new(ToRight ? "RPUSH" : "LPUSH", [Destination, element]);

    private static OnObject Expect(Arguments arguments)
    {
        if (arguments.Count == 1) return _ => Reply.Ok;
        var isLast = arguments.Integer(1) < 0;
        var element = arguments[2];
        return list => list.Count > 0 && list.MemberAt(isLast ? list.Count - 1 : 0) is var end
            && end.Value.Span.SequenceEqual(element.Span)
            && (arguments.Count == 3 || end.Name.Span.SequenceEqual(arguments[3].Span))
            ? Reply.Ok
            : Reply.None;
    }
}
