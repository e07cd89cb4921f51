using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>Inspects the event journal that a restore would find in a bucket. Thread-safe.</summary>
internal sealed class ExistingJournals(KeySpaces spaces)
{
    public async Task<Outcome<ExistingJournal>> In(BucketName bucket, CancellationToken cancelled)
    {
        if (!spaces.Of(bucket).TryGet(out var space, out _)) return new ExistingJournal(Marker: default);
        if (!(await space.Read(new BucketKey(bucket, JournalLayout.MarkerKey), cancelled)).TryGet(out var held, out var problem))
            return problem;
        var found = new ExistingJournal(held.Bytes);
        if (JournalLayout.Parse(held.Bytes.Span) is not { Restoring: null } layout
            || spaces.Ring.Buckets.Find(bucket) is not { IsStrong: true })
            return found;

        var isUnused = true;
        problem = await new KeyListing(spaces)
            .Each(bucket, keys => isUnused = keys.All(key => key == JournalLayout.MarkerKey), cancelled);
        if (problem is not null) return problem;
        // The slices are read last, because they are what a running application changes.
        var reads = Enumerable.Range(0, layout.Slices).Select(slice => spaces.Gateway.Restore(
            new ReadRange(new BucketKey(bucket, JournalKeys.Slice(slice)), [], To: null, Descending: false, Limit: 1)
            {
                Counter = JournalKeys.OffsetFloor,
            },
            cancelled));
        foreach (var reply in await Task.WhenAll(reads))
        {
            if (reply is not ClientProtocol.CommandDone { Result: RequestResult.Done } done)
                return new Problem("UNKNOWN", $"the journal in bucket '{bucket}' did not answer; nothing was changed. Try again");
            var page = ReadRange.ReadReply(done.Answer);
            isUnused &= !page.HasMore && page.Rows.TrueForAll(row => row.Key.AsSpan().SequenceEqual(JournalKeys.OffsetFloor));
            found = found with { RestoredFrom = JournalKeys.BackupOf(page.Counter.Span) };
        }
        return found with { IsUnused = isUnused };
    }
}
