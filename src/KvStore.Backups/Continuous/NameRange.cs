namespace KvStore.Backups.Continuous;

/// <summary>The object names between two bounds, in ordinal order. Neither bound belongs to it.</summary>
internal sealed record NameRange(string After, string Before)
{
    public bool Contains(string name) => string.CompareOrdinal(After, name) < 0 && string.CompareOrdinal(name, Before) < 0;
}
