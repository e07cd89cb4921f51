using System.Buffers;
using System.Collections;
using KvStore.Core.Causality;

namespace KvStore.Redis.Commands.Codecs;

/// <summary>
/// The items of a list of byte strings, kept as <see cref="ReplyCodec"/> encodes them. A range of members thus travels from its
/// pages to the client's socket without an object for each member. Other readers get replies, which are created on first use.
/// Immutable and thread-safe.
/// </summary>
internal sealed class PackedStrings : IReadOnlyList<Reply>
{
    /// <summary>A shorter list gains too little, and a longer one is sent in parts.</summary>
    public const int MinCount = 8, MaxCount = 4096, MaxBytes = 128 << 10;

    private Reply[]? _replies;

    private PackedStrings(ReadOnlyMemory<byte> encoded, int count, int valueBytes)
    {
        Encoded = encoded;
        Count = count;
        ValueBytes = valueBytes;
    }

    public ReadOnlyMemory<byte> Encoded { get; }

    public int Count { get; }

    /// <summary>The sum of the strings' lengths.</summary>
    public int ValueBytes { get; }

    public Reply this[int index] => (_replies ??= Unpack())[index];

    /// <summary>Returns the items at the start of the source, or null unless they are strings within the limits.</summary>
    public static PackedStrings? TryRead(ReadOnlyMemory<byte> source, int count)
    {
        if (count is < MinCount or > MaxCount) return null;
        var limit = Math.Min(source.Length, MaxBytes);
        var rest = source.Span[..limit];
        var valueBytes = 0;
        for (var i = 0; i < count; i++)
        {
            if (!TryTake(ref rest, out var value)) return null;
            valueBytes += value.Length;
        }
        return new PackedStrings(source[..(limit - rest.Length)], count, valueBytes);
    }

    /// <summary>Takes the first string from encoded items. Returns false at their end, or at any other kind of item.</summary>
    public static bool TryTake(scoped ref ReadOnlySpan<byte> encoded, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (encoded is not [ReplyCodec.Bytes, .. var rest]) return false;
        if (!ClockCodec.TryReadVarint(ref rest, out var length) || length > (ulong)rest.Length) return false;
        value = rest[..(int)length];
        encoded = rest[(int)length..];
        return true;
    }

    public IEnumerator<Reply> GetEnumerator() => ((IEnumerable<Reply>)(_replies ??= Unpack())).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private Reply[] Unpack()
    {
        var replies = new Reply[Count];
        var rest = Encoded.Span;
        for (var i = 0; TryTake(ref rest, out var value); i++)
            replies[i] = new Reply.Bytes(Encoded.Slice(Encoded.Length - rest.Length - value.Length, value.Length));
        return replies;
    }

    /// <summary>Packs strings in a pooled buffer. One owner; not thread-safe.</summary>
    public sealed class Builder : IDisposable
    {
        private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(MaxBytes);
        private int _length;
        private int _count;
        private int _valueBytes;

        /// <summary>Returns false, and adds nothing, if the list would exceed its limits.</summary>
        public bool TryAdd(ReadOnlySpan<byte> value)
        {
            if (_count == MaxCount || value.Length > MaxBytes - _length - 1 - ClockCodec.MaxVarint) return false;
            var target = _buffer.AsSpan(_length);
            target[0] = ReplyCodec.Bytes;
            var head = 1 + ClockCodec.WriteVarint(target[1..], (ulong)value.Length);
            value.CopyTo(target[head..]);
            _length += head + value.Length;
            _valueBytes += value.Length;
            _count++;
            return true;
        }

        public PackedStrings Build() => new(_buffer.AsSpan(0, _length).ToArray(), _count, _valueBytes);

        public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
    }
}
