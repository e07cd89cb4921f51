using System.Globalization;
using KvStore.Storage.Format;

namespace KvStore.Storage.Retention;

/// <summary>A file that a reader of the commit log needs until it has passed the sequence number <c>Through</c>.</summary>
internal sealed record KeptFile(KeptKind Kind, string Name, ulong Through, long Bytes, FileNumber Table = default)
{
    /// <summary>Parses a name of the form SEQUENCE-REST, followed by a suffix.</summary>
    internal static bool TryParse(string file, string suffix, out ulong sequence, out string rest)
    {
        sequence = 0;
        rest = "";
        if (!file.EndsWith(suffix, StringComparison.Ordinal) || file[..^suffix.Length].Split('-', 2) is not [var digits, var end])
            return false;
        rest = end;
        return ulong.TryParse(digits, CultureInfo.InvariantCulture, out sequence);
    }

    /// <summary>Parses a name of the form SEQUENCE-TABLE, followed by a suffix.</summary>
    internal static (ulong Sequence, FileNumber Table)? ParseTable(string file, string suffix) =>
        TryParse(file, suffix, out ulong sequence, out string digits)
        && ulong.TryParse(digits, CultureInfo.InvariantCulture, out ulong number)
            ? (sequence, new FileNumber(number))
            : null;
}

internal enum KeptKind
{
    Segment,

    /// <summary>A table whose notice ends at that number.</summary>
    IngestedTable,

    /// <summary>The contents of an image whose skip record ends at that number.</summary>
    Image,

    /// <summary>A table of such an image.</summary>
    ImportedTable,
}
