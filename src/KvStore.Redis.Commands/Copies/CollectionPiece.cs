using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Copies;

/// <summary>
/// Consecutive members of a collection that is copied to one of the <see cref="StagingKeys"/>, and the internal commands that
/// read and write them.
/// </summary>
/// <param name="Mark">The mark of the collection's key, which <c>WATCH</c> compares.</param>
/// <param name="Type">The collection's type.</param>
/// <param name="ExpiresAt">Its expiry; 0 for never.</param>
/// <param name="Total">The number of all its members.</param>
/// <param name="Length">The number of members that this piece spans.</param>
/// <param name="Count">The number of those that have not expired. A hash of only expired fields would count as absent.</param>
/// <param name="Encoded">The latter, as <see cref="MembersCodec"/> writes them.</param>
internal sealed record CollectionPiece(
    ulong Mark, ObjectType Type, long ExpiresAt, long Total, long Length, long Count, ReadOnlyMemory<byte> Encoded)
{
    /// <summary><c>KV.PIECE key rank</c> returns the piece that begins at a rank, or nil if there is none.</summary>
    public const string Reader = "KV.PIECE";

    /// <summary>
    /// <c>KV.STAGE key type count members [expires-at]</c> adds members to a staging key that has this many, and returns 1. It
    /// returns 0 if the key has another number, for example because it was evicted.
    /// </summary>
    public const string Writer = "KV.STAGE";

    /// <summary>The approximate size of a piece. It is small because its partition is blocked while it is written.</summary>
    private const int MaxBytes = 128 * 1024;

    /// <summary>The time after which an abandoned staging key expires, in milliseconds.</summary>
    private const long Lifetime = 5 * 60 * 1000;

    private static readonly CommandGroup Group = new("", type: null);

    internal static readonly CommandTableEntry[] All =
    [
        Group.OnKey(Reader, 3, CommandFlags.Reads | CommandFlags.NeedsMembers | CommandFlags.Internal, "", ParseRead),
        Group.OnKey(
            Writer, -5, CommandFlags.Stores | CommandFlags.NeedsMembers | CommandFlags.NeedsMajority | CommandFlags.Internal, "",
            ParseWrite),
    ];

    public static Invocation Read(ReadOnlyMemory<byte> key, long rank) => new(Reader, [key, ArgumentParser.OfInteger(rank)]);

    /// <summary>Decodes the reply of <see cref="Read"/>; returns null if it has no piece.</summary>
    public static CollectionPiece? In(Reply reply)
    {
        if (reply is not Reply.List { Items: [.., Reply.Bytes members] items }) return null;
        return new CollectionPiece(
            (ulong)Number(0), (ObjectType)Number(1), Number(2), Number(3), Number(4), Number(5), members.Value);

        long Number(int index) => ((Reply.Integer)items[index]).Value;
    }

    /// <summary>Returns the command that adds it to a staging key, which has this many members.</summary>
    public Invocation Write(Key staging, long staged) =>
        new(Writer, [staging.Memory, ArgumentParser.OfInteger((int)Type), ArgumentParser.OfInteger(staged), Encoded]);

    /// <summary>Returns the command that checks that a staging key is complete, and gives it the collection's expiry.</summary>
    public Invocation Complete(Key staging, long staged)
    {
        var write = (this with { Encoded = default }).Write(staging, staged);
        return new Invocation(Writer, [.. write.Arguments, ArgumentParser.OfInteger(ExpiresAt)]);
    }

    private static OnKey ParseRead(Arguments arguments)
    {
        var rank = arguments.Integer(1);
        return (current, at) =>
        {
            if (current.Members is not { } members || rank < 0 || rank >= members.Count) return Decision.Only(Reply.None);
            var taken = new List<Member>();
            var length = 0L;
            var bytes = 0L;
            foreach (var member in members.From(rank))
            {
                length++;
                if (!member.IsExpiredAt(at.ExpiryTime)) taken.Add(member);
                bytes += Cell.Overhead + member.Name.Length + member.Value.Length;
                if (bytes >= MaxBytes) break;
            }

            at.Work?.OnMemberRead(bytes);
            var mark = (long)WatchedKey.Of(key: default, current).Mark;
            long[] numbers = [mark, (long)members.Type, current.ExpiresAt, members.Count, length, taken.Count];
            var encoded = new Reply.Bytes(MembersCodec.Encode(Members.OfSorted(members.Type, taken)));
            return Decision.Only(new Reply.List([.. numbers.Select(static number => new Reply.Integer(number)), encoded]));
        };
    }

    private static OnKey ParseWrite(Arguments arguments)
    {
        var type = (ObjectType)arguments.Integer(1);
        var count = arguments.Integer(2);
        var finalExpiry = arguments.Count > 4 ? arguments.Integer(4) : default(long?);
        var isValid = StagingKeys.Contains(arguments[0].Span) && type is > ObjectType.Bytes and <= ObjectTypes.Last;
        var added = Members.Empty(type);
        if (!isValid || finalExpiry < 0 || (!arguments[3].IsEmpty && !MembersCodec.TryDecode(type, arguments[3], out added)))
            throw RefusedException.Syntax();
        return (current, at) =>
        {
            var members = current.Members ?? Members.Empty(type);
            if (members.Type != type || members.Count != count) return Decision.Only(Reply.Zero);
            members = count == 0 ? added : added.From(0).Aggregate(members, static (all, member) => all.With(member));
            var change = new Change.PutMembers(members, finalExpiry ?? at.Now + Lifetime) { IsPermanent = true };
            return new Decision(change, Reply.One);
        };
    }
}
