using KvStore.Core.Buckets;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Transactions;

/// <summary>MOVE or COPY, and its parts in a transaction on two databases.</summary>
/// <param name="Source">The key in the selected database.</param>
/// <param name="Destination">The key to write.</param>
/// <param name="Database">The destination's database, if the command names one.</param>
/// <param name="IsMove">Whether the source is deleted.</param>
/// <param name="Replaces">Whether an existing destination is overwritten.</param>
internal sealed record KeyTransfer(
    ReadOnlyMemory<byte> Source, ReadOnlyMemory<byte> Destination, int? Database, bool IsMove, bool Replaces)
{
    /// <summary>
    /// <c>KV.CONTENT key [SIBLINGS | SINGLE]</c>: replies with the change of a <see cref="PatchKey"/> that recreates it, or nil.
    /// </summary>
    private const string Content = "KV.CONTENT";

    /// <summary>The argument that refuses a key with siblings.</summary>
    private static readonly ReadOnlyMemory<byte> Single = "SINGLE"u8.ToArray();

    private static readonly Reply.Error LosesSiblings = new(
        "ERR",
        "the key has siblings, and the destination database keeps only one value; nothing was changed. Resolve them first, "
        + "or use COPY and DEL to keep only the latest.");

    internal static readonly CommandTableEntry Reader = new CommandGroup("", type: null).OnKey(
        Content, -2, CommandFlags.Reads | CommandFlags.NeedsMembers | CommandFlags.Internal, "",
        arguments => (current, at) => Read(current, option: arguments.Count > 1 ? arguments[1] : default, at));

    /// <summary>Whether the earlier siblings of a string are transferred too. Needs cluster version 7.</summary>
    public bool CarriesSiblings { get; init; }

    /// <summary>Whether the destination's policy stores siblings.</summary>
    public bool DestinationKeepsSiblings { get; init; }

    public bool DestinationHasDefaultTtl { get; init; }

    /// <summary>The equivalent command if both databases are the same. For MOVE, it has the same error.</summary>
    public Invocation WithinDatabase =>
        Replaces ? new("COPY", [Source, Destination, "REPLACE"u8.ToArray()]) : new("COPY", [Source, Destination]);

    /// <summary>Its first reply is the content.</summary>
    public Invocation SourcePart => IsMove
        ? Transaction.Of([], [ReadContent, PatchKey.Deletion(Source, "move_from"u8)])
        : Transaction.Of([], [ReadContent]);

    /// <summary>Reserves the destination, and replies whether it exists.</summary>
    public Invocation CheckPart => Transaction.Of([], [new("EXISTS", [Destination])]);

    private Invocation ReadContent => new(Content, CarriesSiblings ? [Source, SiblingsOption] : [Source]);

    /// <summary>A copy may leave siblings behind, but a move would delete them.</summary>
    private ReadOnlyMemory<byte> SiblingsOption => IsMove && !DestinationKeepsSiblings ? Single : FetchKey.Siblings;

    /// <summary>Returns null if the arguments of the MOVE or COPY are invalid.</summary>
    public static KeyTransfer? Of(Invocation invocation) =>
        CommandTable.TryParse(invocation, out _, out _) ? Parse(new Arguments(invocation)) : null;

    public Invocation WritePart(ReadOnlyMemory<byte> content)
    {
        var write = Patch(Destination, content, IsMove ? "move_to"u8 : "copy_to"u8);

        // Redis keeps the lack of an expiry, so a permanent key must not get the destination's default.
        if (DestinationHasDefaultTtl && PatchKey.ExemptionOf(Destination, content) is { } exemption)
            return Transaction.Of([], [write, exemption]);
        return Transaction.Of([], [write]);
    }

    internal static KeyTransfer Parse(Arguments arguments)
    {
        if (arguments.Name == "MOVE")
            return new KeyTransfer(arguments[0], arguments[0], DatabaseAt(arguments, 1), IsMove: true, Replaces: false);
        var replaces = false;
        var database = default(int?);
        for (var i = 2; i < arguments.Count; i++)
        {
            if (arguments.Either(i, "REPLACE", "DB")) replaces = true;
            else database = DatabaseAt(arguments, ++i);
        }
        return new KeyTransfer(arguments[0], arguments[1], database, IsMove: false, replaces);
    }

    private static int DatabaseAt(Arguments arguments, int index) => arguments.Integer(index) switch
    {
        >= 0 and < Databases.Count and var number => (int)number,
        >= int.MinValue and <= int.MaxValue => throw new RefusedException("DB index is out of range"),
        _ => throw new RefusedException("value is out of range, value must between -2147483648 and 2147483647"),
    };

    private static Invocation Patch(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, ReadOnlySpan<byte> keyEvent) =>
        new(PatchKey.Name, [key, change, keyEvent.ToArray()]);

    private static ReadOnlyMemory<byte> ChangeTo(KeyValue value) =>
        PatchKey.Of(key: default, KeyValue.Nothing, value with { History = ValueHistory.Replaced }).Arguments[1];

    private static Decision Read(KeyValue current, ReadOnlyMemory<byte> option, CommandContext at)
    {
        if (!current.Exists) return Decision.Only(Reply.None);
        if (option.IsEmpty) current = current with { Earlier = null };
        if (current.Earlier is not null && option.Span.SequenceEqual(Single.Span)) return Decision.Only(LosesSiblings);
        var bytes = current.Members?.Bytes ?? (current.Bytes.Length + (current.Earlier?.Bytes ?? 0));
        if (bytes > CommandLimits.MaxAtomicBytes) return Decision.Only(MemberBuffer.TooMany);
        at.Work?.OnMemberRead(bytes);
        return Decision.Only(new Reply.Bytes(ChangeTo(current)));
    }
}
