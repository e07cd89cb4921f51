using System.Globalization;
using KvStore.Core.Buckets;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Transfer.Formats;

/// <summary>One row of an export file: one value of a key, or some members of its object.</summary>
/// <param name="Bucket">The bucket, or null if the file names none.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="ExpiresAt">The expiry time in Unix milliseconds, or 0 for none.</param>
/// <param name="Sibling">The row's number within its key, starting at 1 for the oldest value or the first members. 0 if it is the
/// only row.</param>
internal sealed record FileRow(BucketName? Bucket, Key Key, ReadOnlyMemory<byte> Value, long ExpiresAt = 0, int Sibling = 0)
{
    /// <summary>The target size of a row's members, small enough for their text to fit in a spreadsheet cell.</summary>
    public const int UsualBytes = 12 * 1024;

    /// <summary>The Redis database that it comes from, where the file names one.</summary>
    public int? Database { get; init; }

    public ObjectType Type { get; init; }

    /// <summary>Whether the row has no expiry, and is exempt from its bucket's default time to live.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>The members, which replace the value for all types except strings.</summary>
    public IReadOnlyList<Member> Members { get; init; } = [];

    /// <summary>The number of values, for reports. Each member, or item of a stream, counts as one.</summary>
    public int Values =>
        Math.Max(1, Type == ObjectType.Stream ? Members.Count(cell => StreamItem.Of(cell) is not null) : Members.Count);

    /// <summary>Whether it is the row of a stream that has its settings of IDMP.</summary>
    public bool HasIdempotenceState =>
        Type == ObjectType.Stream && Members.Any(static cell => cell.Name.Span.SequenceEqual(IdempotenceState.CellName));

    public long Bytes => Value.Length + (Members.Count == 0 ? 0 : Members.Sum(BytesOf));

    /// <summary>The row's position in the input file, in that file's <see cref="ReadDiagnostics.Unit"/>.</summary>
    public long Line { get; init; }

    public StreamMark Mark { get; init; }

    /// <summary>The reason why no cluster can store the key, or null if the file gives none.</summary>
    public string? Refusal { get; init; }

    /// <summary>
    /// Returns the bucket for a Redis database. Buckets for databases beyond the first 16 must be created explicitly.
    /// </summary>
    public static BucketName BucketOf(int database) =>
        database == 0 ? BucketName.Default
        : database < Databases.Count ? Databases.NameOf(database)
        : BucketName.Create($"db{database}");

    /// <summary>The inverse of <see cref="BucketOf"/>; null for a bucket that is no database.</summary>
    public static int? DatabaseOf(BucketName bucket) =>
        bucket == BucketName.Default ? 0
        : bucket.Value is ['d', 'b', .. var digits]
            && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && BucketOf(number) == bucket
            ? number
        : null;

    /// <summary>Returns the expiry that the row gets if it is written to a bucket now; 0 for none.</summary>
    public long ExpiryIn(BucketDefinition bucket, long now) => IsPermanent ? 0 : bucket.ExpiryOf(ExpiresAt, now);

    /// <summary>Splits members into copies of this row of about <c>maxBytes</c> each. A larger member gets its own row.</summary>
    public IEnumerable<FileRow> With(IEnumerable<Member> members, int maxBytes)
    {
        var taken = new List<Member>();
        var bytes = 0L;
        foreach (var member in members)
        {
            if (taken.Count > 0 && bytes + BytesOf(member) > maxBytes)
            {
                yield return this with { Members = taken };
                taken = [];
                bytes = 0;
            }
            taken.Add(member);
            bytes += BytesOf(member);
        }
        if (taken.Count > 0) yield return this with { Members = taken };
    }

    private static long BytesOf(Member member) => Cell.Overhead + member.Name.Length + member.Value.Length;
}

/// <summary>
/// Marks the first and last rows of a streamed export, so that an import can detect truncation. Unlike a file, a stream cannot be
/// withheld until it is complete.
/// </summary>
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
    Rdb,
}
