using System.Text;
using System.Text.Unicode;
using KvStore.Core.Identity;

namespace KvStore.Cli.Keys;

/// <summary>A key as a list of keys shows it. Both properties are null if there is no key.</summary>
internal readonly struct PrintedKey(Key key)
{
    /// <summary>Null unless the key is UTF-8 text.</summary>
    public string? Text => !key.IsNone && Utf8.IsValid(key.Span) ? Encoding.UTF8.GetString(key.Span) : null;

    public string? Hex => key.IsNone ? null : Convert.ToHexStringLower(key.Span);

    /// <summary>A control character could split the line, or be run by the terminal.</summary>
    public override string ToString() => Text is { } text && !text.Any(char.IsControl) ? text : $"0x{Hex}";
}
