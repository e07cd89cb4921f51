using System.Text;
using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Sources;

/// <summary>Sends the keys that match a pattern to a bucket.</summary>
internal sealed record MappingRule(string Pattern, string Bucket);

/// <summary>
/// Selects the keys of a Redis server, and assigns them to buckets. Immutable.
/// <para>Invariant: unless there is a <see cref="Conflict"/>, no two keys have the same bucket and name.</para>
/// </summary>
/// <param name="Filter">Selects by name, and by the bucket that stands for the key's database.</param>
/// <param name="Database">The only database to take, or null for all.</param>
/// <param name="Rules">For that database, or for database 0. The first match applies. Other keys go to their database's
/// bucket.</param>
internal sealed record KeyMapping(KeySelection Filter, int? Database, IReadOnlyList<MappingRule> Rules)
{
    private readonly (byte[] Pattern, BucketName Bucket)[] _rules =
        [.. Rules.Select(rule => (Encoding.UTF8.GetBytes(rule.Pattern), BucketName.Create(rule.Bucket)))];

    private int Mapped => Database ?? 0;

    public bool Takes(int database) => database == (Database ?? database) && Filter.Takes(FileRow.BucketOf(database));

    /// <summary>Returns a key's bucket, or null if the key is not selected.</summary>
    public BucketName? BucketOf(SourceKey key)
    {
        if (!Takes(key.Database) || !Filter.Takes(key.Name.Span)) return null;
        foreach (var (pattern, bucket) in key.Database == Mapped ? _rules : [])
        {
            if (GlobPattern.Matches(pattern, key.Name.Span)) return bucket;
        }
        return FileRow.BucketOf(key.Database);
    }

    /// <summary>Returns the key of Redis that a key of the cluster stands for, or null if there can be none.</summary>
    public SourceKey? SourceOf(BucketName bucket, Key key)
    {
        var source = new SourceKey(Mapped, key.Memory);
        if (BucketOf(source) == bucket) return source;
        if (FileRow.DatabaseOf(bucket) is not { } database) return null;
        source = source with { Database = database };
        return BucketOf(source) == bucket ? source : null;
    }

    /// <summary>Returns the buckets that keys of these databases can go to.</summary>
    public IEnumerable<BucketName> BucketsOf(IEnumerable<int> databases)
    {
        var mapsAll = Rules.Any(static rule => rule.Pattern == "*");
        var unmapped = databases.Append(Mapped).Where(database => Takes(database) && !(mapsAll && database == Mapped));
        return _rules.Select(static rule => rule.Bucket).Union(unmapped.Select(FileRow.BucketOf));
    }

    /// <summary>Returns the reason why the options cannot be used together, or null.</summary>
    public string? Conflict()
    {
        if (Filter.Buckets.FirstOrDefault(bucket => FileRow.DatabaseOf(BucketName.Create(bucket)) is null) is { } other)
            return $"--bucket selects a database of the server, as default or db1 does, and '{other}' is none.";
        if ((Rules.Count > 0 || Database is not null) && !Takes(Mapped))
            return $"--bucket leaves out database {Mapped}, to which the URL, --into and --map apply. End the URL with /NUMBER.";
        foreach (var (_, bucket) in _rules)
        {
            if (FileRow.DatabaseOf(bucket) is { } database && database != Mapped && Takes(database))
                return $"Bucket '{bucket}' would get the keys of databases {Mapped} and {database}. End the URL with /{Mapped}.";
        }
        return null;
    }
}
