using System.Globalization;

namespace KvStore.Storage.Format;

/// <summary>The kind of a file in a store's directory.</summary>
internal enum StoreFileKind
{
    /// <summary>A segment of the commit log.</summary>
    CommitLog,
    Table,
    Manifest,

    /// <summary>The file that names the current manifest.</summary>
    Current,
    Lock,

    /// <summary>An incomplete file, which the next start deletes.</summary>
    Temporary,
}

/// <summary>Formats and parses the names of a store's files.</summary>
internal static class FileNames
{
    public const string Current = "CURRENT";
    public const string Lock = "LOCK";

    /// <summary>The file that reserves space for a full disk. Its contents are irrelevant.</summary>
    public const string Reserve = "RESERVE";

    /// <summary>
    /// The marker file that exists from a failed sync until recovery has rewritten the log. Its contents are irrelevant.
    /// </summary>
    public const string Unsynced = "UNSYNCED";
    private const string ManifestPrefix = "MANIFEST-";

    public static string CommitLog(FileNumber number) => $"{number}.log";

    public static string Table(FileNumber number) => $"{number}.sst";

    public static string Manifest(FileNumber number) => $"{ManifestPrefix}{number}";

    public static string Temporary(FileNumber number) => $"{number}.tmp";

    /// <summary>Parses a file name. Returns false if it is not one of the store's.</summary>
    public static bool TryParse(string name, out StoreFileKind kind, out FileNumber number)
    {
        number = default;
        kind = name switch
        {
            Current => StoreFileKind.Current,
            Lock => StoreFileKind.Lock,
            _ when name.StartsWith(ManifestPrefix, StringComparison.Ordinal) => StoreFileKind.Manifest,
            _ when name.EndsWith(".log", StringComparison.Ordinal) => StoreFileKind.CommitLog,
            _ when name.EndsWith(".sst", StringComparison.Ordinal) => StoreFileKind.Table,
            _ => StoreFileKind.Temporary,
        };
        string digits = kind switch
        {
            StoreFileKind.Current or StoreFileKind.Lock => "",
            StoreFileKind.Manifest => name[ManifestPrefix.Length..],
            _ when name.Length > 4 => name[..^4],
            _ => "",
        };
        if (kind is StoreFileKind.Current or StoreFileKind.Lock)
            return true;
        if (kind == StoreFileKind.Temporary && !name.EndsWith(".tmp", StringComparison.Ordinal))
            return false;
        if (!ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out ulong value))
            return false;
        number = new FileNumber(value);
        return true;
    }
}
