using System.CommandLine;
using KvStore.Transfer.Formats;

namespace KvStore.Cli.Transfer;

/// <summary>The options of kv import that describe a file written by another tool.</summary>
internal sealed class ReadingOptions
{
    private readonly Dictionary<Column, Option<string?>> _names = new()
    {
        [Column.Key] = new("--key-column") { Description = "the column or field with the keys (default: key)" },
        [Column.Value] = new("--value-column") { Description = "the column with the values (default: value)" },
        [Column.Bucket] = new("--bucket-column") { Description = "the column with the buckets (default: bucket)" },
        [Column.Database] = new("--db-column") { Description = "the column with the Redis database numbers (default: db)" },
        [Column.ExpiresAt] = new("--expires-column") { Description = "the column with the expiry times (default: expires_at)" },
        [Column.Ttl] = new("--ttl-column") { Description = "the column with the TTLs in seconds (default: ttl)" },
    };

    private readonly Option<string[]> _ignored = new("--ignore-column")
    {
        Description = "a column such as type that means something else in this file",
    };
    private readonly Option<string?> _header = new("--header")
    {
        Description = "the columns of a CSV file that has no header, such as key,value",
    };
    private readonly Option<string?> _separator = new("--separator")
    {
        Description = "the character between cells, or tab (default: as in the header)",
    };
    private readonly Option<string?> _encoding = new("--encoding")
    {
        Description = "of a file without a byte order mark, such as windows-1252 (default: UTF-8)",
    };

    public Symbol[] All => [.. _names.Values, _ignored, _header, _separator, _encoding];

    public InputOptions Read(ParseResult parsed, RowFormat? format)
    {
        var names = _names.Where(name => parsed.GetValue(name.Value) is not null)
            .ToDictionary(name => name.Key, name => parsed.GetValue(name.Value)!);
        if (names.Values.Select(Columns.Bare).Except([""]).Count() < names.Count)
            throw BulkOptions.Wrong("Each column needs a name of its own.");
        if (parsed.GetValue(_encoding) is { } encoding && TextEncodings.Named(encoding) is null)
            throw BulkOptions.Wrong($"There is no encoding '{encoding}'. Use a name such as utf-8, windows-1251 or shift_jis.");
        return new InputOptions
        {
            Format = format,
            Encoding = parsed.GetValue(_encoding),
            Header = parsed.GetValue(_header)?.Split(','),
            OwnNames = names,
            Ignored = parsed.GetValue(_ignored) ?? [],
            Separator = parsed.GetValue(_separator) switch
            {
                null => null,
                "tab" or @"\t" => '\t',
                [not ('"' or ' ' or '\r' or '\n') and var one] => one,
                _ => throw BulkOptions.Wrong("--separator must be tab, or one character other than a quote or a space."),
            },
        };
    }
}
