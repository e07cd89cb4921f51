using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Transfer.Loading;
using Npgsql;

namespace KvStore.Transfer.Journals;

/// <summary>Reads a journal from one snapshot of a PostgreSQL database, which it owns. It blocks no writer.</summary>
internal sealed class PostgresSource(PostgresDatabase database) : ISqlSource
{
    private const int SnapshotsPerQuery = 1024, MaxSharedNames = 16_384, MaxSamples = 64;

    private const string Wanted = "unnest($1::text[], $2::bigint[]) AS wanted (id, nr)";

    private readonly Dictionary<string, Key[]> _names = [];

    public SqlSchema Schema => database.Schema;

    private string Journal => database.View(Schema.Journal);

    /// <summary>Only evenly spaced samples leave the server.</summary>
    public DataVolume Measure()
    {
        var payloads = $"SELECT message AS payload FROM {Journal} j WHERE NOT deleted"
            + (Schema.Snapshots is { } table ? $" UNION ALL SELECT snapshot FROM {database.View(table)} s" : "");
        var bytes = (long)database.Execute($"SELECT coalesce(sum(octet_length(payload)), 0)::bigint FROM ({payloads}) p")!;
        var distance = Math.Max(DataVolume.SampleDistance, bytes / MaxSamples);
        var samples = database.Query($"""
            SELECT substring(payload FROM 1 FOR $2) FROM (
                SELECT payload, sum(octet_length(payload)) OVER (ROWS UNBOUNDED PRECEDING) - octet_length(payload) AS start
                FROM ({payloads}) p) placed
            WHERE octet_length(payload) > 0 AND (start % $1 < $2 OR start % $1 + octet_length(payload) > $1)
            """, distance, DataVolume.SampleBytes);
        return DataVolume.Estimate(bytes, samples.Select(row => row.GetFieldValue<byte[]>(0)));
    }

    public IEnumerable<(Key Id, EntitySummary Summary)> Entities(long position)
    {
        var parts = database.Query($"""
            SELECT persistence_id, deleted, max(sequence_number), max(ordering), count(*), min(sequence_number),
                coalesce(max(sequence_number) FILTER (WHERE ordering <= $1), 0)
            FROM {Journal} j GROUP BY 1, 2
            """, position);
        foreach (var row in parts)
        {
            var highest = row.GetInt64(2);
            var ordering = row.GetInt64(3);
            yield return (IdIn(row), row.GetBoolean(1)
                ? new EntitySummary(highest, ordering)
                : new EntitySummary(highest, ordering, row.GetInt64(4), row.GetInt64(5), highest, row.GetInt64(6)));
        }
        if (Schema.Metadata is not { } metadata) yield break;
        foreach (var row in database.Query($"SELECT persistence_id, sequence_number FROM {database.View(metadata)} m"))
            yield return (IdIn(row), new EntitySummary(row.GetInt64(1)));
    }

    public long FirstOrderingAbove(Dictionary<Key, long> sequenceNrs) => (long)database.Execute(
        $"SELECT min(ordering)::bigint FROM {Journal} j JOIN {Wanted} ON persistence_id = id AND sequence_number > nr",
        sequenceNrs.Keys.Select(SqlValues.TextOf).ToArray(), sequenceNrs.Values.ToArray())!;

    public IEnumerable<ImportedEvent> Events(long after)
    {
        var (tag, join) = Schema.Tags is { } tags
            ? ("tag", $"LEFT JOIN {database.View(tags)} t ON ordering_id = ordering AND ordering_id > $1")
            : ("NULL::text", "");
        // Only here should a plan follow the indexes. A sort would write all payloads to the server's disk.
        database.Execute("SET LOCAL cursor_tuple_fraction = 0.1");
        var rows = database.Query($"""
            SELECT j.persistence_id, sequence_number, created, identifier, manifest, message, ordering, writer_uuid, tags, {tag}
            FROM {Journal} j {join} WHERE ordering > $1 AND NOT deleted ORDER BY ordering
            """, after);
        ImportedEvent? current = null;
        foreach (var row in rows)
        {
            var ordering = row.GetInt64(6);
            var listed = TextIn(row, 9);
            if (current is not null && current.Ordering == ordering)
            {
                if (listed.Length > 0) current = current.WithTag(Shared(listed)[0]);
                continue;
            }
            if (current is not null) yield return current;
            current = SqlValues.Event(
                ordering, Shared(row.GetString(0))[0], row.GetInt64(1), row.GetInt64(2), ValueIn(row), TextIn(row, 7),
                listed.Length > 0 ? Shared(listed) : []);
            foreach (var other in SqlValues.Tags(TextIn(row, 8), database.Mapping.TagSeparator)) current = current.WithTag(other);
        }
        database.Execute("SET LOCAL cursor_tuple_fraction = 1");
        if (current is not null) yield return current;
    }

    public IEnumerable<SnapshotKey> SnapshotKeys() => Schema.Snapshots is { } table
        ? database.Query($"SELECT persistence_id, sequence_number, created FROM {database.View(table)} s").Select(KeyIn)
        : [];

    public IEnumerable<(SnapshotKey Key, ReadOnlyMemory<byte> Value)> Snapshots(IEnumerable<SnapshotKey> keys) => keys
        .Chunk(SnapshotsPerQuery)
        .SelectMany(page => database.Query(
            $"""
            SELECT persistence_id, sequence_number, created, serializer_id, manifest, snapshot
            FROM {database.View(Schema.Snapshots!)} s JOIN {Wanted} ON persistence_id = id AND sequence_number = nr
            """,
            Array.ConvertAll(page, key => SqlValues.TextOf(key.Id)), Array.ConvertAll(page, key => key.SequenceNr)))
        .Select(row => (KeyIn(row), ValueIn(row).Encode()));

    /// <summary>A writer is found by its lock before it commits, and by its rows afterwards.</summary>
    public string? WhyNotFinal()
    {
        var digest = $"SELECT (SELECT concat(count(*), '/', max(ordering)) FROM {Journal} j WHERE NOT deleted)"
            + (Schema.Snapshots is { } table ? $" || (SELECT concat('/', sum(created)) FROM {database.View(table)} s)" : "");
        var before = database.Execute(digest);
        database.Execute("COMMIT; BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY; SET LOCAL statement_timeout = 0");
        var writers = (long)database.Execute("""
            SELECT count(*) FROM pg_locks JOIN pg_database d ON d.oid = database
            WHERE datname = current_database() AND relation = $1::regclass AND mode = 'RowExclusiveLock'
            """, database.NameOf(Schema.Journal))!;
        return writers == 0 && Equals(before, database.Execute(digest))
            ? null
            : "An application still writes to the database. Stop it first.";
    }

    public void Dispose() => database.Dispose();

    /// <summary>Returns a list of one name. Events share these, so that fewer objects survive a garbage collection.</summary>
    private Key[] Shared(string name)
    {
        if (_names.TryGetValue(name, out var known)) return known;
        if (_names.Count == MaxSharedNames) _names.Clear();
        return _names[name] = [SqlValues.Name(name)];
    }

    private static Key IdIn(NpgsqlDataReader row) => SqlValues.Name(row.GetString(0));

    private static string TextIn(NpgsqlDataReader row, int column) => row.IsDBNull(column) ? "" : row.GetString(column);

    private static SnapshotKey KeyIn(NpgsqlDataReader row) => SqlValues.Snapshot(IdIn(row), row.GetInt64(1), row.GetInt64(2));

    private static SerializedValue ValueIn(NpgsqlDataReader row) =>
        new(row.IsDBNull(3) ? SerializedValue.NoSerializer : row.GetInt32(3), TextIn(row, 4), row.GetFieldValue<byte[]>(5));
}
