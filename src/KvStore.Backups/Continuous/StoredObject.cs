namespace KvStore.Backups.Continuous;

/// <summary>What the storage says about an object without reading it. A rewritten object has an unequal description.</summary>
internal sealed record StoredObject(string Name, long Bytes)
{
    public const string Archived = "it is in an archive storage class";

    /// <summary>By the storage's clock. Null if the storage keeps no times.</summary>
    public DateTimeOffset? WrittenAt { get; init; }

    public string? Version { get; init; }

    /// <summary>Whether it can be read only after a retrieval, as in S3 Glacier.</summary>
    public bool IsArchived { get; init; }

    public static string? ProblemOfLength(long found, long expected) =>
        found == expected ? null : $"it has {found} bytes instead of {expected}";

    /// <summary>Returns null if it may be an intact file of that length.</summary>
    public string? ProblemAs(long bytes) => IsArchived ? Archived : ProblemOfLength(Bytes, bytes);
}
