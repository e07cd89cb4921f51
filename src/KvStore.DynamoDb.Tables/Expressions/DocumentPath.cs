using System.Text;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>The location of a value in an item, such as <c>a.b[2]</c>. The first element is a name. Immutable.</summary>
internal sealed class DocumentPath(PathElement[] elements)
{
    public ReadOnlySpan<PathElement> Elements => elements;

    /// <summary>The name of the top-level attribute.</summary>
    public ReadOnlyMemory<byte> Attribute => elements[0].Name;

    public bool IsNested => elements.Length > 1;

    public static DocumentPath Of(string attribute) => new([new PathElement(Encoding.UTF8.GetBytes(attribute))]);

    public bool BeginsWith(ReadOnlyMemory<byte> attribute) => Attribute.Span.SequenceEqual(attribute.Span);

    public AttributeValue? Find(Item item, ref StepCounter steps) => Find(item, elements, ref steps);

    /// <summary>Returns the value that would contain this path's value.</summary>
    public AttributeValue? FindParent(Item item, ref StepCounter steps) => Find(item, Elements[..^1], ref steps);

    /// <summary>The path as DynamoDB's messages show it.</summary>
    public override string ToString() => $"[{string.Join(", ", elements)}]";

    private static AttributeValue? Find(Item item, ReadOnlySpan<PathElement> path, ref StepCounter steps)
    {
        AttributeValue? value = item.Attributes;
        foreach (var element in path) value = value is { } container ? Child(container, element, ref steps) : null;
        return value;
    }

    private static AttributeValue? Child(AttributeValue container, PathElement element, ref StepCounter steps)
    {
        if (container.Type != (element.IsIndex ? AttributeType.L : AttributeType.M)) return null;
        var index = 0;
        foreach (var (name, value) in container.Entries)
        {
            steps.Add(1);
            if (element.IsIndex ? index++ == element.Index : name.Span.SequenceEqual(element.Name.Span)) return value;
        }
        return null;
    }
}

/// <summary>A UTF-8 name in a map, or an index in a list.</summary>
internal readonly record struct PathElement(ReadOnlyMemory<byte> Name, int Index = -1)
{
    public bool IsIndex => Index >= 0;

    public static PathElement At(int index) => new(default, index);

    public bool Equals(PathElement other) => Index == other.Index && Name.Span.SequenceEqual(other.Name.Span);

    public override int GetHashCode() => IsIndex ? Index : ValueEncoding.Hash(Name.Span);

    public override string ToString() => IsIndex ? $"[{Index}]" : Encoding.UTF8.GetString(Name.Span);
}
