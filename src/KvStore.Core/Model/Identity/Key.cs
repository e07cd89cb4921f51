using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;
using KvStore.Core.Binary;

namespace KvStore.Core.Identity;

/// <summary>
/// A key within its bucket: 1 to 2,048 arbitrary bytes. Keys compare as unsigned bytes, with a prefix before its extensions.
/// Partitions are stored and streamed in this order. Immutable.
/// </summary>
public readonly record struct Key : IComparable<Key>
{
    /// <summary>The maximum length, in bytes.</summary>
    public const int MaxLength = 2048;

    private readonly ReadOnlyMemory<byte> _bytes;

    private Key(ReadOnlyMemory<byte> bytes) => _bytes = bytes;

    /// <summary>The bytes; empty only for <c>default(Key)</c>, which sorts before every key.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes;

    /// <summary>The bytes.</summary>
    public ReadOnlySpan<byte> Span => _bytes.Span;

    /// <summary>The length in bytes.</summary>
    public int Length => _bytes.Length;

    /// <summary>Whether this is <c>default(Key)</c>, which is not a valid key.</summary>
    public bool IsNone => _bytes.IsEmpty;

    /// <summary>Returns the key that consists of the text's UTF-8 bytes.</summary>
    /// <exception cref="ArgumentException">The text is empty or too long, or has an unpaired surrogate.</exception>
    public static Key Of(string text) => OfArgument(text, nameof(text));

    /// <summary>As <see cref="Of"/>, for an argument that an exception names as <paramref name="parameter"/>.</summary>
    internal static Key OfArgument(string text, string parameter)
    {
        ArgumentNullException.ThrowIfNull(text, parameter);
        var bytes = new byte[Encoding.UTF8.GetByteCount(text)];
        // With a replacement character, different texts would name the same key.
        if (Utf8.FromUtf16(text, bytes, out var read, out _, replaceInvalidSequences: false) != OperationStatus.Done)
            throw new ArgumentException(
                $"The key has an unpaired surrogate at index {read}, which UTF-8 cannot encode. Cut text between characters.",
                parameter);
        return TryCreate(bytes, out var key, out var error) ? key : throw new ArgumentException(error, parameter);
    }

    /// <exception cref="ArgumentException">Empty or too long; the message says which.</exception>
    public static Key Create(ReadOnlyMemory<byte> bytes) =>
        TryCreate(bytes, out var key, out var error) ? key : throw new ArgumentException(error, nameof(bytes));

    /// <summary>
    /// Validates and wraps bytes without copying them, so the caller must not modify them afterwards. On failure,
    /// <paramref name="error"/> describes the problem.
    /// </summary>
    public static bool TryCreate(ReadOnlyMemory<byte> bytes, out Key key, [NotNullWhen(false)] out string? error)
    {
        error = bytes.Length is >= 1 and <= MaxLength
            ? null
            : $"A key has 1 to {MaxLength} bytes; this one has {bytes.Length}.";
        key = error is null ? new Key(bytes) : default;
        return error is null;
    }

    public bool Equals(Key other) => Span.SequenceEqual(other.Span);

    public override int GetHashCode() => ProcessHash.Of(Span);

    public int CompareTo(Key other) => Span.SequenceCompareTo(other.Span);

    public static bool operator <(Key a, Key b) => a.CompareTo(b) < 0;

    public static bool operator >(Key a, Key b) => a.CompareTo(b) > 0;

    public static bool operator <=(Key a, Key b) => a.CompareTo(b) <= 0;

    public static bool operator >=(Key a, Key b) => a.CompareTo(b) >= 0;

    /// <summary>The text when the bytes are printable ASCII, else hexadecimal after <c>0x</c>.</summary>
    public override string ToString() =>
        Span.ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? "0x" + Convert.ToHexStringLower(Span)
            : Encoding.ASCII.GetString(Span);
}
