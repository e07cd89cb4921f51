namespace KvStore.Core.Objects;

/// <summary>A cell as commands see it.</summary>
/// <param name="Name">A hash's field, a set's or sorted set's member, or the <see cref="ListPosition"/> of an element.</param>
/// <param name="Value">The field's value, nothing, the member's <see cref="Objects.Score"/>, or the element.</param>
public readonly record struct Member(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value)
{
    /// <summary>In a sorted set.</summary>
    public double Score => Objects.Score.Read(Value.Span);

    /// <summary>Whether an object of the type can have it.</summary>
    public bool Fits(ObjectType type) => type switch
    {
        ObjectType.Hash => true,
        ObjectType.List => ListPosition.IsValid(Name.Span),
        ObjectType.Set => Value.IsEmpty,
        ObjectType.SortedSet => Value.Length == Objects.Score.Size && !double.IsNaN(Score),
        _ => false,
    };
}
