using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Keys;

/// <summary>
/// A pattern of SORT's BY or GET option. Its first <c>*</c> stands for the element, and a later <c>-&gt;</c> selects a hash
/// field. <c>#</c> is the element itself.
/// </summary>
internal sealed record SortPattern(string Option, ReadOnlyMemory<byte> Text)
{
    public bool HasWildcard => Text.Span.Contains((byte)'*');

    /// <summary>Returns the value that the pattern selects for an element, or null if there is none.</summary>
    /// <exception cref="RefusedException">The resulting key is not colocated with the sorted one, or is denied.</exception>
    public ReadOnlyMemory<byte>? Lookup(
        ReadOnlyMemory<byte> element, ReadOnlyMemory<byte> sorted, ReadOnlyMemory<byte>? target, ObjectDrafts drafts)
    {
        if (Text.Span is [(byte)'#']) return element;
        var star = Text.Span.IndexOf((byte)'*');
        if (star < 0) return default;
        var rest = Text[(star + 1)..];
        var arrow = rest.Span.IndexOf("->"u8);
        var field = arrow >= 0 ? rest[(arrow + 2)..] : default;
        byte[] name = [.. Text.Span[..star], .. element.Span, .. (field.IsEmpty ? rest : rest[..arrow]).Span];
        if (name.Length is 0 or > Key.MaxLength) return default;
        var refusal = drafts.Use(name, sorted, target);
        if (refusal == CommandErrors.KeyDenied)
            throw new RefusedException($"{Option} option of SORT denied due to insufficient ACL permissions.");
        if (refusal is not null)
            throw new RefusedException(
                $"{Option} option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots. "
                + "Give the pattern the key's {tag}, or use a bucket with the placement 'together'.");

        drafts.Work.Spend(WorkBudget.Search);
        return drafts.Find(name) switch
        {
            { Type: ObjectType.Bytes } value when field.IsEmpty => value.BytesOrNull,
            { Type: ObjectType.Hash } when !field.IsEmpty => drafts.Open(name, ObjectType.Hash).Find(field)?.Value,
            _ => default(ReadOnlyMemory<byte>?),
        };
    }
}
