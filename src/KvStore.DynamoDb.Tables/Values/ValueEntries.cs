using KvStore.Core;

namespace KvStore.DynamoDb.Tables.Values;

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
