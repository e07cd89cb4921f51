using KvStore.Core.Identity;

namespace KvStore.Cli.Rows;

/// <summary>One value of one key, as a file of kv export has it.</summary>
/// <param name="Bucket">Null where the file names none.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="ExpiresAt">In milliseconds since 1970 (UTC); 0 for never.</param>
/// <param name="Sibling">Its number among the values of its key, from 1 for the oldest; 0 where it is the only one.</param>
internal sealed record Row(BucketName? Bucket, Key Key, ReadOnlyMemory<byte> Value, long ExpiresAt = 0, int Sibling = 0)
{
    /// <summary>The only type that a value can have.</summary>
    public const string Type = "string";

    /// <summary>Where it begins in the file that it was read from.</summary>
    public long Line { get; init; }

    public StreamMark Mark { get; init; }
}

/// <summary>A stream cannot be held back until it is whole, as a file is. So its first row promises a last one.</summary>
[Flags]
internal enum StreamMark
{
    None = 0,
    First = 1,
    Last = 2,
    Only = First | Last,
}

internal enum RowFormat
{
    Jsonl,
    Csv,
}
