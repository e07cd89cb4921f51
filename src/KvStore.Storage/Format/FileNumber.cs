namespace KvStore.Storage.Format;

/// <summary>
/// The permanent id of a store's file. Numbers increase and are never reused within a directory. A table's block checksums cover
/// its number, so a file copied over another is detected.
/// </summary>
internal readonly record struct FileNumber(ulong Value)
{
    public override string ToString() => Value.ToString("D6", System.Globalization.CultureInfo.InvariantCulture);
}
