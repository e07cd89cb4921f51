using KvStore.Core.Causality;
using KvStore.Storage.Iterators;

namespace KvStore.Node.Disk;

/// <summary>
/// The large values that replicas have loaded recently. A dot identifies one value, so a later load needs only the header of the
/// record. Each new expiry would otherwise copy the value, and cause a full garbage collection every few times. The references
/// are weak, so they keep nothing in memory. Thread-safe.
/// </summary>
internal sealed class LoadedValues
{
    /// <summary>A smaller value is copied faster than it is found.</summary>
    public const int MinBytes = 64 << 10;

    private const int Slots = 1024;

    private readonly Entry?[] _slots = new Entry?[Slots];

    /// <summary>Returns the state of a record, with a shared copy of its value; null if the header is damaged.</summary>
    public SiblingSet? StateOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> header, ReadOnlySpan<byte> value)
    {
        if (StateHeader.Decode(header) is not { Siblings: [var only] } state) return null;
        if (StateHeader.ValueLengthOf(header) != value.Length) return null;
        ref var slot = ref _slots[Mix64.Fold(0, only.Dot) % Slots];
        var known = Volatile.Read(ref slot);
        var isSame = known is not null && known.Dot == only.Dot && key.SequenceEqual(known.Key);
        if (!isSame || !known!.Value.TryGetTarget(out var bytes))
        {
            bytes = GC.AllocateUninitializedArray<byte>(value.Length);
            value.CopyTo(bytes);
            Volatile.Write(ref slot, new Entry(key.ToArray(), only.Dot, new WeakReference<byte[]>(bytes)));
        }
        return new SiblingSet(state.Context, only.WithValue(bytes));
    }

    private sealed record Entry(byte[] Key, Dot Dot, WeakReference<byte[]> Value);
}

/// <summary>Decodes the record of a key's state, and takes a large value from the <see cref="LoadedValues"/>.</summary>
internal ref struct StateSink(LoadedValues values, ReadOnlySpan<byte> key) : IValueSink
{
    private readonly ReadOnlySpan<byte> _key = key;

    /// <summary>Null if the record is missing or damaged.</summary>
    public SiblingSet? State { get; private set; }

    public void Accept(ReadOnlySpan<byte> value)
    {
        var headerLength = value.Length < LoadedValues.MinBytes ? 0 : StateHeader.LengthIn(value);
        if (headerLength > 0)
        {
            Accept(value[..headerLength], value[headerLength..]);
            return;
        }

        var bytes = GC.AllocateUninitializedArray<byte>(value.Length);
        value.CopyTo(bytes);
        State = SiblingSetCodec.TryRead(bytes, out var state) ? state : null;
    }

    /// <summary>A replica patches only the header of a state.</summary>
    public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest) => State = values.StateOf(_key, head, rest);
}
