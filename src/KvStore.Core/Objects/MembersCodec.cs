using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Cells;

namespace KvStore.Core.Objects;

/// <summary>
/// All members of an object in one piece, without versions: how many, then each name and value behind its length, in the order of the names. The type is kept
/// beside the bytes. They are stored, so they never change.
/// </summary>
public static class MembersCodec
{
    /// <summary>Where there is a member, they are no more than <see cref="Members.Bytes"/>.</summary>
    public static byte[] Encode(Members members)
    {
        var room = GC.AllocateUninitializedArray<byte>(checked((int)members.Bytes + 1));
        var writer = new FieldWriter(room);
        writer.Count(members.Count);
        foreach (var member in members.From(0))
        {
            writer.Bytes(member.Name);
            writer.Bytes(member.Value);
        }
        return room[..writer.Length];
    }

    /// <summary>False for anything but one or more members of the type. They share the memory of <paramref name="bytes"/>.</summary>
    public static bool TryDecode(ObjectType type, ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out Members? members)
    {
        var reader = new FieldReader(bytes);
        var all = new List<Member>();
        for (var left = reader.Items(); left > 0 && reader.IsSound; left--)
        {
            var member = new Member(reader.Bytes(), reader.Bytes());
            reader.Require(member.Fits(type) && (all.Count == 0 || all[^1].Name.Span.SequenceCompareTo(member.Name.Span) < 0));
            all.Add(member);
        }
        members = reader.IsDone && all.Count > 0 ? Members.OfSorted(type, all) : null;
        return members is not null;
    }
}
