using System.Text.Json.Serialization;

namespace KvStore.Transfer.Formats;

/// <summary>The user's description of an input file. Null properties are detected from the file.</summary>
internal sealed record InputOptions
{
    public RowFormat? Format { get; init; }

    public string? Encoding { get; init; }

    public char? Separator { get; init; }

    /// <summary>The names of the columns of a CSV file that has no header.</summary>
    public IReadOnlyList<string>? Header { get; init; }

    public IReadOnlyDictionary<Column, string> OwnNames { get; init; } = new Dictionary<Column, string>();

    /// <summary>Columns that have a recognized name but a different meaning.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];

    /// <summary>Not part of the fingerprint of an import, which an earlier release may have begun.</summary>
    [JsonIgnore]
    public bool DescribesColumns => Separator is not null || Header is not null || OwnNames.Count + Ignored.Count > 0;
}
