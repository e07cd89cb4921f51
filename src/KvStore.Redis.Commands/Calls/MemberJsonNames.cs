using System.Text;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Calls;

/// <summary>The JSON field names of a member in the output of kv. They equal those of the HTTP API.</summary>
internal static class MemberJsonNames
{
    /// <summary>
    /// Returns a member as an object to serialize. An infinite score is a string, because JSON has no number for it.
    /// </summary>
    public static object Shown(this Member member, ObjectType type, Func<ReadOnlyMemory<byte>, object> bytes) => type switch
    {
        ObjectType.Hash => new { field = bytes(member.Name), value = bytes(member.Value) },
        ObjectType.List => new { value = bytes(member.Value) },
        ObjectType.Set => new { member = bytes(member.Name) },
        ObjectType.Array => new { index = ArrayCells.TextOf(ArrayCells.IndexOf(member)), value = bytes(member.Value) },
        ObjectType.Stream => new
        {
            id = Encoding.ASCII.GetString(member.Name.Span),
            fields = StreamPages.FieldsOf(member).Chunk(2).Select(pair => new { field = bytes(pair[0]), value = bytes(pair[1]) }),
        },
        _ => new
        {
            member = bytes(member.Name),
            score = double.IsFinite(member.Score) ? (object)member.Score : ObjectCalls.TextOf(member.Score),
        },
    };
}
