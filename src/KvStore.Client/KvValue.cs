using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using KvStore.Client.Json;
using KvStore.Client.Requests;
using KvStore.Redis.Commands;

namespace KvStore.Client;

/// <summary>
/// A field, value, element or member, as arbitrary bytes. A string converts to it as UTF-8, and a number as text. Equality
/// compares the bytes.
/// </summary>
/// <param name="bytes">The bytes, which are not copied.</param>
[method: JsonConstructor, Newtonsoft.Json.JsonConstructor]
public readonly struct KvValue(ReadOnlyMemory<byte> bytes) : IEquatable<KvValue>
{
    /// <summary>The bytes as stored.</summary>
    [Newtonsoft.Json.JsonConverter(typeof(NewtonsoftBytesConverter))]
    public ReadOnlyMemory<byte> Bytes => bytes;

    /// <summary>The bytes decoded as UTF-8.</summary>
    public string Text => Encoding.UTF8.GetString(bytes.Span);

    /// <summary>Encodes a string as UTF-8.</summary>
    public static implicit operator KvValue(string text) => new(CheckedArguments.BytesOf(text));

    // Each type has its own conversion. Otherwise C# would round a ulong to a double, and take a char for its code.

    /// <summary>Encodes a character as UTF-8.</summary>
    public static implicit operator KvValue(char letter) => letter.ToString();

    /// <summary>Encodes a number as text.</summary>
    public static implicit operator KvValue(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Encodes a number as text.</summary>
    public static implicit operator KvValue(uint number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Encodes a number as text.</summary>
    public static implicit operator KvValue(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Encodes a number as text.</summary>
    public static implicit operator KvValue(ulong number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Encodes a number as text.</summary>
    public static implicit operator KvValue(float number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Encodes a number as text.</summary>
    public static implicit operator KvValue(double number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Encodes a number as text.</summary>
    public static implicit operator KvValue(decimal number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Wraps the bytes without copying them.</summary>
    public static implicit operator KvValue(byte[] bytes) => new(bytes ?? throw new ArgumentNullException(nameof(bytes)));

    /// <summary>Wraps the bytes without copying them.</summary>
    public static implicit operator KvValue(ReadOnlyMemory<byte> bytes) => new(bytes);

    /// <summary>Whether they have the same bytes.</summary>
    public static bool operator ==(KvValue left, KvValue right) => left.Equals(right);

    /// <summary>Whether they have different bytes.</summary>
    public static bool operator !=(KvValue left, KvValue right) => !left.Equals(right);

    /// <inheritdoc/>
    public bool Equals(KvValue other) => bytes.Span.SequenceEqual(other.Bytes.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is KvValue other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => BytesComparer.Instance.GetHashCode(bytes);

    /// <summary>Returns <see cref="Text"/>.</summary>
    public override string ToString() => Text;
}
