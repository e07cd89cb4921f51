using System.Text;
using KvStore.Core;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>
/// An immutable view of an encoded value. Nested values are found in place, so nothing is ever decoded into a tree.
/// <para>Invariants: (1) two strings, binaries or numbers compare as their payloads do, byte by byte; (2) equality is DynamoDB's:
/// the order of a set's members and of a map's entries does not matter.</para>
/// </summary>
internal readonly record struct AttributeValue(AttributeType Type, ReadOnlyMemory<byte> Payload)
{
    /// <summary>Whether the type has an order, and can be that of a key.</summary>
    public bool IsOrdered => Type is AttributeType.S or AttributeType.N or AttributeType.B;

    public bool IsSet => Type is AttributeType.SS or AttributeType.NS or AttributeType.BS;

    /// <summary>The entries of a map, the elements of a list or the members of a set.</summary>
    public ValueEntries Entries => new(this);

    /// <summary>The number of <see cref="Entries"/>.</summary>
    public int Count
    {
        get
        {
            var count = 0;
            foreach (var _ in Entries) count++;
            return count;
        }
    }

    /// <summary>The size by DynamoDB's rule; negative if the value is malformed or nested too deeply.</summary>
    public int Size => ValueEncoding.Measure(Type, Payload.Span);

    public static AttributeValue Of(string text) => new(AttributeType.S, Encoding.UTF8.GetBytes(text));

    public static AttributeValue Of(long number) => new(AttributeType.N, DecimalNumber.From(number));

    /// <summary>Returns null unless this is a map with that entry.</summary>
    public AttributeValue? Find(ReadOnlySpan<byte> name)
    {
        if (Type != AttributeType.M) return null;
        foreach (var entry in Entries)
        {
            if (entry.Name.Span.SequenceEqual(name)) return entry.Value;
        }
        return null;
    }

    /// <summary>Returns null unless both values have the same ordered type.</summary>
    public int? Compare(AttributeValue other) =>
        IsOrdered && Type == other.Type ? Payload.Span.SequenceCompareTo(other.Payload.Span) : null;

    public HashSet<AttributeValue> Members()
    {
        var members = new HashSet<AttributeValue>();
        foreach (var entry in Entries) members.Add(entry.Value);
        return members;
    }

    public bool Equals(AttributeValue other)
    {
        if (Type != other.Type || Payload.Length != other.Payload.Length) return false;
        if (Payload.Span.SequenceEqual(other.Payload.Span)) return true;
        if (IsSet) return Members().SetEquals(other.Members());
        return Type == AttributeType.L ? HasElementsOf(other) : Type == AttributeType.M && HasEntriesOf(other);
    }

    public override int GetHashCode() => IsOrdered ? ValueEncoding.Hash(Payload.Span) : HashCode.Combine(Type, Payload.Length);

    /// <summary>A scalar as DynamoDB's messages show it, and any other value as JSON.</summary>
    public override string ToString() => Type switch
    {
        AttributeType.S => Encoding.UTF8.GetString(Payload.Span),
        AttributeType.B => Convert.ToBase64String(Payload.Span),
        AttributeType.N => DecimalNumber.ToText(Payload.Span),
        AttributeType.BOOL => Payload.Span[0] == 1 ? "true" : "false",
        AttributeType.NULL => "true",
        _ => ItemJson.ToText(this),
    };

    private bool HasElementsOf(AttributeValue other)
    {
        var theirs = other.Entries;
        foreach (var entry in Entries)
        {
            if (!theirs.MoveNext() || entry.Value != theirs.Current.Value) return false;
        }
        return true;
    }

    private bool HasEntriesOf(AttributeValue other)
    {
        var theirs = new Dictionary<AttributeValue, AttributeValue>();
        foreach (var (name, value) in other.Entries) theirs[new AttributeValue(AttributeType.S, name)] = value;
        foreach (var (name, value) in Entries)
        {
            if (!theirs.TryGetValue(new AttributeValue(AttributeType.S, name), out var found) || found != value) return false;
        }
        return true;
    }
}

/// <summary>Enumerates a map, list or set without allocating. Only the entries of a map have names.</summary>
internal struct ValueEntries(AttributeValue container)
{
    private int _offset;

    public (ReadOnlyMemory<byte> Name, AttributeValue Value) Current { get; private set; }

    public readonly ValueEntries GetEnumerator() => this;

    public bool MoveNext()
    {
        var bytes = container.Payload;
        if (_offset == bytes.Length) return false;
        var isValid =
            ValueEncoding.TryReadEntry(container.Type, bytes.Span, ref _offset, out var name, out var type, out var payload);
        Invariant.Check(isValid, "an encoded value is well formed");
        Current = (bytes[name], new AttributeValue(type, bytes[payload]));
        return true;
    }
}
