using System.Text;
using System.Text.Json.Serialization;
using KvStore.Client.Json;
using KvStore.Client.Requests;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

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

    /// <summary>Encodes an integer as its digits.</summary>
    public static implicit operator KvValue(long number) => new(ArgumentParser.OfInteger(number));

    /// <summary>Encodes a number as the shortest text that is read back as the same number.</summary>
    public static implicit operator KvValue(double number) => new(ObjectCalls.Word(number));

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
