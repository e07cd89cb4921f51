using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace KvStore.Cli.Exports;

/// <summary>
/// The records that a <see cref="RecordSorter"/> has in memory. Comparing keys would miss the processor's cache at every step, so
/// it sorts numbers: <em>digits</em> made of a few bytes of each key, and then the next digits of the keys that are still equal.
/// Not thread-safe.
/// </summary>
internal sealed class SortRun(int capacity)
{
    /// <summary>A digit's last byte is the number of bytes that its key has left, so that a prefix sorts first.</summary>
    private const int DigitBytes = sizeof(ulong) - 1;

    private const int RecordsAhead = 8;
    private const int CacheLineBytes = 64;
    private const int MaxPrefetchedBytes = 3 * CacheLineBytes;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(capacity);
    private readonly List<Place> _places = [];
    private readonly List<ulong> _digits = [];
    private int _used;
    private bool _isSorted = true;

    public bool HasRoomFor(int bytes) => bytes <= _buffer.Length - _used;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _places.Add(new Place(_used, key.Length, value.Length));
        key.CopyTo(_buffer.AsSpan(_used));
        value.CopyTo(_buffer.AsSpan(_used + key.Length));
        _used += key.Length + value.Length;
        _isSorted = false;
    }

    public void Clear()
    {
        _places.Clear();
        _used = 0;
        _isSorted = true;
    }

    public IEnumerable<SortRecord> Sorted()
    {
        if (!_isSorted)
        {
            CollectionsMarshal.SetCount(_digits, _places.Count);
            Sort(CollectionsMarshal.AsSpan(_places), CollectionsMarshal.AsSpan(_digits), equalBytes: 0);
            _isSorted = true;
        }
        for (var i = 0; i < _places.Count; i++)
        {
            if (i + RecordsAhead < _places.Count) Prefetch(_places[i + RecordsAhead]);
            var (start, keyLength, valueLength) = _places[i];
            yield return new SortRecord(_buffer.AsMemory(start, keyLength), _buffer.AsMemory(start + keyLength, valueLength));
        }
    }

    /// <summary>Sorted records are scattered over the buffer, so the reader would wait for the memory of each.</summary>
    private unsafe void Prefetch(Place place)
    {
        if (!Sse.IsSupported) return;
        var length = Math.Min(place.KeyLength + place.ValueLength, MaxPrefetchedBytes);
        fixed (byte* buffer = _buffer)
        {
            for (var offset = 0; offset < length + CacheLineBytes; offset += CacheLineBytes)
                Sse.Prefetch0(buffer + place.Start + offset);
        }
    }

    private static ulong DigitOf(ReadOnlySpan<byte> rest)
    {
        if (rest.Length > DigitBytes) return BinaryPrimitives.ReadUInt64BigEndian(rest) | byte.MaxValue;
        var digit = (ulong)rest.Length;
        for (var i = 0; i < rest.Length; i++) digit |= (ulong)rest[i] << (8 * (DigitBytes - i));
        return digit;
    }

    private void Sort(Span<Place> places, Span<ulong> digits, int equalBytes)
    {
        equalBytes += CommonBytes(places, equalBytes);
        for (var i = 0; i < places.Length; i++) digits[i] = DigitOf(KeyAt(places[i])[equalBytes..]);
        digits.Sort(places);
        while (!places.IsEmpty)
        {
            var equal = 1;
            while (equal < digits.Length && digits[equal] == digits[0]) equal++;
            var haveMoreBytes = (byte)digits[0] > DigitBytes;
            if (equal > 1 && haveMoreBytes) Sort(places[..equal], digits[..equal], equalBytes + DigitBytes);
            else if (equal > 1) places[..equal].Sort(static (a, b) => a.Start.CompareTo(b.Start));
            places = places[equal..];
            digits = digits[equal..];
        }
    }

    private int CommonBytes(ReadOnlySpan<Place> places, int from)
    {
        var common = KeyAt(places[0])[from..];
        for (var i = 1; i < places.Length && !common.IsEmpty; i++)
            common = common[..common.CommonPrefixLength(KeyAt(places[i])[from..])];
        return common.Length;
    }

    private ReadOnlySpan<byte> KeyAt(Place place) => _buffer.AsSpan(place.Start, place.KeyLength);

    private readonly record struct Place(int Start, int KeyLength, int ValueLength);
}
