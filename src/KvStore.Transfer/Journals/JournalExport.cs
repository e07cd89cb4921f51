using System.Security.Cryptography;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Journals;

/// <summary>
/// One run of kv journal export. It only reads the journal.
/// <para>Invariant: the target is committed only if no event or snapshot was added or deleted meanwhile.</para>
/// </summary>
internal sealed class JournalExport(ClusterJournal journal, ISqlTarget target, string tagSeparator, Action<string, long> progress)
{
    /// <summary>Some loaders turn an empty message into NULL, which the column does not allow.</summary>
    private static readonly ReadOnlyMemory<byte> Placeholder = new byte[1];

    private FoundTable _table = null!;
    private string _step = "";
    private long _rows;

    /// <summary>Whether events are exported although the manifest of their event adapter is lost.</summary>
    public bool DropsAdapterManifests { get; init; }

    public async Task<ExportReport> Run(IReadOnlyList<ProjectionOffset> offsets)
    {
        if (await journal.Open() is not { Importing: null })
            throw new TransferAbortedException($"Bucket '{journal.Bucket}' has no journal, or its import is not finished.");
        var hasSnapshots = await journal.Rows(JournalKeys.SnapshotArea).AnyAsync();
        if (!hasSnapshots && !await journal.Rows(JournalKeys.HeadArea).AnyAsync())
            throw new TransferAbortedException($"The journal in bucket '{journal.Bucket}' is empty. Check --bucket.");
        if (hasSnapshots && target.Schema.Snapshots is null) throw NoPlaceFor("snapshots");
        target.Prepare();
        var before = await Digest();
        using var scan = new JournalScan(journal, offsets, progress);
        await scan.Run();
        var report = WriteJournal(scan, offsets.Count);
        if (Begin(target.Schema.Tags))
        {
            foreach (var (ordering, row, stored) in Ordered(scan))
            {
                foreach (var tag in stored.Tags.Distinct())
                    Write(ordering, SqlValues.TextOf(tag), SqlValues.TextOf(row.Id), row.SequenceNr);
            }
            target.End();
        }
        if (Begin(target.Schema.Metadata))
        {
            foreach (var (id, highest) in scan.Deleted) Write(SqlValues.TextOf(id), highest);
            target.End();
        }
        if (Begin(target.Schema.Snapshots)) report = report with { Snapshots = await WriteSnapshots() };
        if (await Digest() != before) throw Changed();
        target.Commit(report.LastOrdering);
        return report;
    }

    private static TransferAbortedException Changed() => new("An application still writes to the journal. Stop it first.");

    private static TransferAbortedException NoPlaceFor(string things) =>
        new($"The journal has {things}, which would be lost. Name their table with --map.");

    private static TransferAbortedException NoPlaceForManifest(ExportedEvent row, string manifest) => new(
        $"Event {row.SequenceNr} of {SqlValues.Quote(row.Id)} has the adapter's manifest {ReadDiagnostics.Quote(manifest)}, "
        + "for which the tables have no column. The SQL plugin passes the serializer's manifest to adapters instead. "
        + "If your adapters do not depend on their manifests, add --without-adapter-manifests.");

    private static int? SerializerOf(SerializedValue value) =>
        value.SerializerId == SerializedValue.NoSerializer ? null : value.SerializerId;

    /// <summary>New events follow all imported orderings, so that an offset from before the import stays valid.</summary>
    private IEnumerable<(long Ordering, ExportedEvent Row, JournalEvent Stored)> Ordered(JournalScan scan)
    {
        var ordering = 0L;
        foreach (var row in scan.Events)
        {
            var stored = JournalEvent.Decode(row.SequenceNr, row.Row, out var chunk);
            yield return (ordering = Math.Max(ordering + 1, Math.Min(chunk, journal.Layout.ImportedTo + 1)), row, stored);
        }
    }

    private ExportReport WriteJournal(JournalScan scan, int projections)
    {
        var offsets = new long[projections];
        var last = journal.Layout.ImportedTo;
        var adapted = 0L;
        Begin(target.Schema.Journal);
        foreach (var (ordering, row, stored) in Ordered(scan))
        {
            var (value, time, adapterManifest, writer) = JournalScan.PayloadOf(row.Id, stored);
            Write(
                ordering, false, SqlValues.TextOf(row.Id), row.SequenceNr, time, value.Bytes, SerializerOf(value), value.Manifest,
                writer.Length == 0 ? null : writer, TagList(stored.Tags));
            var losesManifest = adapterManifest.Length > 0 && adapterManifest != value.Manifest;
            if (losesManifest && !DropsAdapterManifests) throw NoPlaceForManifest(row, adapterManifest);
            if (losesManifest) adapted++;
            last = Math.Max(last, ordering);
            for (var i = 0; i < projections; i++) offsets[i] = row.IsProcessedBy(i) ? ordering : offsets[i];
        }
        var events = _rows;
        // The SQL plugin keeps the highest sequence number in a row that is marked as deleted.
        foreach (var (id, highest) in scan.Deleted)
            Write(++last, true, SqlValues.TextOf(id), highest, 0L, Placeholder, 0, "", null, "");
        target.End();
        return new ExportReport(events, Snapshots: 0, last, offsets, adapted);
    }

    private string TagList(Key[] tags)
    {
        if (tags.Length == 0) return "";
        if (!_table.Has(SqlTable.TagList)) return target.Schema.Tags is null ? throw NoPlaceFor("tags") : "";
        var texts = Array.ConvertAll(tags, SqlValues.TextOf);
        return Array.Find(texts, text => text.Contains(tagSeparator, StringComparison.Ordinal)) is { } tag
            ? throw new TransferAbortedException(
                $"The tag {ReadDiagnostics.Quote(tag)} contains the separator. "
                + "Set --tag-separator, or add --map journal.tags= to use only the table.")
            : $"{tagSeparator}{string.Join(tagSeparator, texts)}{tagSeparator}";
    }

    private async Task<long> WriteSnapshots()
    {
        const int partsInFlight = 32;
        await foreach (var rows in journal.Rows(JournalKeys.SnapshotArea).Chunk(partsInFlight))
        {
            var headers = rows.Select(row => (Id: JournalKeys.IdOf(row.Key), Header: SnapshotHeader.Decode(row.Value)));
            foreach (var batch in headers.Batches(one => new BatchSize(one.Header.Parts, Bytes: 0), new(Count: partsInFlight)))
            {
                var values = await Task.WhenAll(batch.Select(one => journal.Reader.Snapshot(one.Id, one.Header)));
                foreach (var ((id, header), bytes) in batch.Zip(values))
                {
                    var value = SerializedValue.Decode(bytes ?? throw Changed())
                        ?? throw new TransferAbortedException($"A snapshot of {SqlValues.Quote(id)} has an unknown format.");
                    var time = new DateTime(header.Timestamp, DateTimeKind.Utc);
                    Write(SqlValues.TextOf(id), header.SequenceNr, time, value.Bytes, SerializerOf(value), value.Manifest);
                }
            }
        }
        target.End();
        return _rows;
    }

    private async Task<string> Digest()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (var row in journal.Rows(JournalKeys.HeadArea))
        {
            hash.AppendData(row.Key);
            // A recovery changes no data.
            hash.AppendData((JournalHead.Decode(row.Value) with { LastWrite = default, Generation = 0 }).Encode().Span);
        }
        await foreach (var row in journal.Rows(JournalKeys.SnapshotArea)) hash.AppendData(row.Value.Span);
        return Convert.ToHexString(hash.GetCurrentHash());
    }

    private bool Begin(FoundTable? table)
    {
        if (table is null) return false;
        _table = table;
        _step = $"writing {table.Name}";
        _rows = 0;
        target.Begin(table);
        return true;
    }

    /// <summary>Takes a value for each of <see cref="SqlTable.Columns"/>.</summary>
    private void Write(params object?[] values)
    {
        target.Write(values.Where((_, column) => _table.Has(_table.Table.Columns[column][0])));
        progress(_step, ++_rows);
    }
}

/// <param name="Events">The number of events.</param>
/// <param name="Snapshots">The number of snapshots.</param>
/// <param name="LastOrdering">The highest ordering.</param>
/// <param name="Offsets">The SQL offset of each projection.</param>
/// <param name="AdapterManifests">The number of events whose adapter's manifest has no place in the tables.</param>
internal sealed record ExportReport(long Events, long Snapshots, long LastOrdering, long[] Offsets, long AdapterManifests);
