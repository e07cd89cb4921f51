using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>A blocked command's place in one of the <see cref="WaitLines"/>. It reaches other nodes as an interest.</summary>
/// <param name="Line">A hash of the command's target. A collision can only delay a command.</param>
/// <param name="Ticket">Orders the line.</param>
/// <param name="Demand">The maximum number of elements that the command takes.</param>
internal readonly record struct WaitPlace(ulong Line, long Ticket, int Demand)
{
    private const int Size = 20;

    public static ulong LineOf(WaitTarget target) =>
        StableHash.Of(target.Key.Key.Span, StableHash.Of(Encoding.UTF8.GetBytes($"{target.Key.Bucket.Value} {target.Queue}")));

    /// <summary>Returns null if the interest is not a place.</summary>
    public static WaitPlace? Of(Interest interest)
    {
        if (interest is not { Kind: InterestKind.Place, Name.Length: Size }) return null;
        var name = interest.Name.Span;
        return new WaitPlace(
            BinaryPrimitives.ReadUInt64BigEndian(name), BinaryPrimitives.ReadInt64BigEndian(name[8..]),
            BinaryPrimitives.ReadInt32BigEndian(name[16..]));
    }

    public Interest ToInterest()
    {
        var name = new byte[Size];
        BinaryPrimitives.WriteUInt64BigEndian(name, Line);
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(8), Ticket);
        BinaryPrimitives.WriteInt32BigEndian(name.AsSpan(16), Demand);
        return new Interest(InterestKind.Place, Interest.AnyBucket, Key.Create(name));
    }
}

/// <summary>A command of another node has taken or left a place.</summary>
internal readonly record struct PlaceChange(NodeId Node, WaitPlace Place, bool IsAdded);
