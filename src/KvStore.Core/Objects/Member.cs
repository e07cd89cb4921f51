namespace KvStore.Core.Objects;

/// <summary>A cell as commands see it.</summary>
/// <param name="Name">A hash's field, a set's or sorted set's member, or the <see cref="ListPosition"/> of an element.</param>
/// <param name="Value">The field's value, nothing, the member's <see cref="Objects.Score"/>, or the element.</param>
internal readonly record struct Member(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value)
{
    /// <summary>The score of a sorted set's member.</summary>
    public double Score => Objects.Score.Read(Value.Span);

    /// <summary>Whether the member is valid in an object of this type.</summary>
    public bool Fits(ObjectType type) => type switch
    {
        ObjectType.Hash => true,
        ObjectType.List => ListPosition.IsValid(Name.Span),
        ObjectType.Set => Value.IsEmpty,
        ObjectType.SortedSet => Value.Length == Objects.Score.Size && !double.IsNaN(Score),
        _ => false,
    };
}
