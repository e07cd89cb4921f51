using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.InteropServices;
using KvStore.Core.Binary;

namespace KvStore.Core.Identity;

/// <summary>
/// The name of a bucket (a set of keys with one conflict policy and one default quorum): 1 to 64 characters from <c>a-z 0-9 . _
/// -</c>, beginning with a letter or a digit. Names that begin with <c>kv.</c> are reserved.
/// </summary>
[TypeConverter(typeof(BucketNameConverter))]
public readonly record struct BucketName : IComparable<BucketName>
{
    /// <summary>The maximum length, in characters (one byte each).</summary>
    public const int MaxLength = 64;

    /// <summary>The bucket for requests that specify none.</summary>
    public static readonly BucketName Default = new(DefaultText);

    private const string DefaultText = "default";

    private static readonly SearchValues<char> Allowed = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789._-");

    /// <summary>Null for the default bucket, so that most requests compare and hash no text.</summary>
    private readonly string? _value;

    private BucketName(string value) => _value = value == DefaultText ? null : value;

    /// <summary>The name; that of <see cref="Default"/> for <c>default(BucketName)</c>.</summary>
    public string Value => _value ?? DefaultText;

    /// <summary>Whether the name is reserved by the store.</summary>
    public bool IsReserved => Value.StartsWith("kv.", StringComparison.Ordinal);

    internal bool IsDefault => _value is null;

    /// <exception cref="ArgumentException">The text is not a valid bucket name.</exception>
    public static BucketName Create(string text) =>
        TryCreate(text, out var name, out var error) ? name : throw new ArgumentException(error, nameof(text));

    /// <summary>Validates and wraps a name. On failure, <paramref name="error"/> describes the rule that it breaks.</summary>
    public static bool TryCreate(string? text, out BucketName name, [NotNullWhen(false)] out string? error)
    {
        name = Default;
        error = null;
        if (text is not { Length: >= 1 and <= MaxLength })
            error = $"A bucket name has 1 to {MaxLength} characters; this one has {text?.Length ?? 0}.";
        else if (!char.IsAsciiLetterLower(text[0]) && !char.IsAsciiDigit(text[0]))
            error = "A bucket name begins with a lower-case letter or a digit.";
        else if (text.AsSpan().ContainsAnyExcept(Allowed))
            error = "A bucket name consists of lower-case letters, digits, '.', '_' and '-'.";
        else
            name = new BucketName(text);
        return error is null;
    }

    public bool Equals(BucketName other) => string.Equals(_value, other._value, StringComparison.Ordinal);

    public override int GetHashCode() => _value is null ? 0 : ProcessHash.Of(MemoryMarshal.AsBytes(_value.AsSpan()));

    public int CompareTo(BucketName other) => string.CompareOrdinal(Value, other.Value);

    public static bool operator <(BucketName a, BucketName b) => a.CompareTo(b) < 0;

    public static bool operator >(BucketName a, BucketName b) => a.CompareTo(b) > 0;

    public static bool operator <=(BucketName a, BucketName b) => a.CompareTo(b) <= 0;

    public static bool operator >=(BucketName a, BucketName b) => a.CompareTo(b) >= 0;

    public override string ToString() => Value;
}

/// <summary>
/// Converts a string to a bucket name. Configuration binding needs this converter, and silently ignores the setting without it.
/// </summary>
internal sealed class BucketNameConverter : TypeConverter
{
    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) =>
        sourceType == typeof(string) || base.CanConvertFrom(context, sourceType);

    public override object? ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is string text ? BucketName.Create(text) : base.ConvertFrom(context, culture, value);
}
