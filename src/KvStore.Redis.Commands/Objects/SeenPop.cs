using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// A pop that takes only elements that an earlier read has seen. Unlike with WATCH, the pops and pushes of other clients rarely
/// make it fail. Needs cluster version 7.
/// <para><c>KV.NEXT key end count</c> returns the hashes of the next elements at an end, or nil. <c>KV.EXPECTNEXT key end count
/// hashes</c> ends its transaction with nil unless the next elements are among those.</para>
/// </summary>
internal static class SeenPop
{
    public const string Next = "KV.NEXT", Condition = "KV.EXPECTNEXT";

    /// <summary>A read also covers this many elements that other clients may take first, unless they are too large.</summary>
    private const int SpareElements = 128, SpareBytes = 64 * 1024;

    private const CommandFlags Flags = CommandFlags.Reads | CommandFlags.NeedsMembers | CommandFlags.Internal;

    private static readonly CommandGroup AnyType = new("", type: null);

    public static readonly CommandTableEntry[] All =
    [
        AnyType.OnKey(Next, 4, Flags, "", arguments => OnElements(arguments, List)),
        AnyType.OnKey(Condition, 5, Flags, "",
            arguments => OnElements(arguments, (next, count) => Expect(next.Take(count), arguments[3]))),
    ];

    /// <summary>Returns the read of the next elements of one source.</summary>
    public static Invocation ReadOf(BlockingPop pop, int index) =>
        new(Next, [pop.Sources[index], pop.End, ArgumentParser.OfInteger(pop.Count)]);

    /// <summary>Returns the transaction whose second command pops from a source, given the reply to its read.</summary>
    public static Invocation Of(BlockingPop pop, int index, ReadOnlyMemory<byte> seen) =>
        Transaction.Of([], [new Invocation(Condition, [.. ReadOf(pop, index).Arguments, seen]), pop.OfSources(index)]);

    private static OnKey OnElements(Arguments arguments, Func<IEnumerable<Member>, int, Reply> body)
    {
        var end = arguments.Option(1);
        var type = end switch
        {
            "LEFT" or "RIGHT" => ObjectType.List,
            "MIN" or "MAX" => ObjectType.SortedSet,
            _ => throw RefusedException.Syntax(),
        };
        var count = (int)Math.Clamp(arguments.Integer(2), 1, int.MaxValue);
        return (current, at) =>
        {
            var draft = new ObjectDraft(current, type, at);
            var all = new RankRange(0, draft.Count, IsByScore: type == ObjectType.SortedSet);
            return Decision.Only(body(draft.Walk(all, backwards: end is "RIGHT" or "MAX"), count));
        };
    }

    private static Reply List(IEnumerable<Member> next, int count)
    {
        var hashes = new List<ulong>();
        var spareBytes = 0L;
        foreach (var element in next)
        {
            hashes.Add(HashOf(element));
            if (hashes.Count > count) spareBytes += element.Name.Length + element.Value.Length;
            if (hashes.Count - count == SpareElements || spareBytes >= SpareBytes) break;
        }
        if (hashes.Count == 0) return Reply.None;
        var encoded = new byte[hashes.Count * sizeof(ulong)];
        foreach (var (i, hash) in hashes.Index()) BinaryPrimitives.WriteUInt64BigEndian(encoded.AsSpan(i * sizeof(ulong)), hash);
        return new Reply.Bytes(encoded);
    }

    private static Reply Expect(IEnumerable<Member> taken, ReadOnlyMemory<byte> encoded)
    {
        var seen = new HashSet<ulong>();
        for (var rest = encoded.Span; rest.Length >= sizeof(ulong); rest = rest[sizeof(ulong)..])
            seen.Add(BinaryPrimitives.ReadUInt64BigEndian(rest));
        return taken.Select(HashOf).All(seen.Contains) ? Reply.Ok : Reply.None;
    }

    /// <summary>The name of a list's element is its position, which has random bytes, so equal values differ.</summary>
    private static ulong HashOf(Member element) => StableHash.Of(element.Value.Span, StableHash.Of(element.Name.Span));
}
