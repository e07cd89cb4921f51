using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Binary;

namespace KvStore.Core.Objects;

/// <summary>
/// Encodes all members of an object without versions: the count, then each length-prefixed name and value, in name order. If a
/// field has an expiry, the expiry of each field follows. The type is kept separately. The format is persisted.
/// </summary>
internal static class MembersCodec
{
    /// <summary>Encodes the members. The result for a non-empty object is at most <see cref="Members.Bytes"/> long.</summary>
    public static byte[] Encode(Members members)
    {
        var buffer = GC.AllocateUninitializedArray<byte>(checked((int)members.Bytes + 1));
        var writer = new FieldWriter(buffer);
        writer.Count(members.Count);
        foreach (var member in members.From(0))
        {
            writer.Bytes(member.Name);
            writer.Bytes(member.Value);
        }
        if (members.Expiring > 0)
        {
            foreach (var member in members.From(0)) writer.Count(member.ExpiresAt);
        }
        return buffer[..writer.Length];
    }

    /// <summary>
    /// Decodes one or more members of the type; false for any other input. They share the memory of <paramref name="bytes"/>.
    /// </summary>
    public static bool TryDecode(ObjectType type, ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out Members? members)
    {
        var reader = new FieldReader(bytes);
        var all = new List<Member>();
        for (var left = reader.Items(); left > 0 && reader.IsValid; left--)
        {
            var member = new Member(reader.Bytes(), reader.Bytes());
            reader.Require(member.Fits(type) && (all.Count == 0 || all[^1].Name.Span.SequenceCompareTo(member.Name.Span) < 0));
            all.Add(member);
        }
        if (type == ObjectType.Hash && reader.IsValid && !reader.IsDone)
        {
            for (var i = 0; i < all.Count; i++) all[i] = all[i] with { ExpiresAt = reader.Count(Member.MaxExpiry) };
            reader.Require(all.Exists(static field => field.ExpiresAt != 0));
        }
        members = reader.IsDone && all.Count > 0 ? Members.OfSorted(type, all) : null;
        return members is not null;
    }
}
