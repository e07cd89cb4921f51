using System.CommandLine;
using System.Text;

namespace KvStore.Cli.Keys;

/// <summary>KEY, --hex and --bucket, shared by all commands that take one key.</summary>
internal sealed class KeyNameArguments
{
    public Argument<string> Key { get; } = new("key") { Description = "the key: text, or hexadecimal digits with --hex" };

    public Option<bool> Hex { get; } = new("--hex") { Description = "the key is in hexadecimal, as kv dump prints it after 0x" };

    public Option<string?> Bucket { get; } = new("--bucket") { Description = "the bucket of the key (default: default)" };

    public Symbol[] All => [Key, Hex, Bucket];

    /// <summary>Returns the key and bucket as a query string for the HTTP API.</summary>
    public string Query(ParseResult parsed)
    {
        var text = parsed.GetValue(Key)!;
        var key = parsed.GetValue(Hex) ? $"hex={Uri.EscapeDataString(WithoutPrefix(text))}" : $"key={Uri.EscapeDataString(text)}";
        return parsed.GetValue(Bucket) is { } bucket ? $"{key}&bucket={Uri.EscapeDataString(bucket)}" : key;
    }

    public byte[] Bytes(ParseResult parsed) => Bytes(parsed.GetValue(Key)!, parsed.GetValue(Hex));

    public static byte[] Bytes(string text, bool isHex)
    {
        if (!isHex) return Encoding.UTF8.GetBytes(text);
        try
        {
            return Convert.FromHexString(WithoutPrefix(text));
        }
        catch (FormatException)
        {
            throw new CliException(
                ExitCode.Usage, $"'{text}' is not hexadecimal: it needs an even number of digits 0-9 and a-f; nothing was done.");
        }
    }

    private static string WithoutPrefix(string text) =>
        text.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? text[2..] : text;
}
