using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Http.Contracts.Journals;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Ports.Keys;

namespace KvStore.Http.Journals;

/// <summary>
/// Erases a persistence id, for a limited time. The progress is stored with the id, so any node can continue a purge.
/// </summary>
internal sealed class JournalPurge(JournalSession session)
{
    private const int PartitionsAtOnce = 64, PromptRounds = 3, MaxRounds = 10;

    private static readonly TimeSpan RunsFor = TimeSpan.FromSeconds(5), FirstPause = TimeSpan.FromMilliseconds(25);

    public async Task<PurgeResponse> Run(string bucket, Key id)
    {
        var journal = await session.Open(bucket);
        var epoch = session.Spaces.Ring.Buckets.Find(journal.Bucket)?.CreatedAt;
        if (journal.Layout.Restoring is not null)
            throw new JournalException(
                new Problem(KeyUpdates.Unfit, "The journal is being restored. Nothing was changed. Finish kv restore first."));
        var (head, tombstone) = await journal.Heads(id);
        var found = head != default || await journal.Snapshots(id, from: 0, limit: 1) is not ([], _, false);
        var follows = found && !head.IsPurged ? tombstone.Highest : default(long?);
        var request = new PurgeEntity(journal.SliceOf(id), journal.Layout.IndexesAll, id, follows) { BucketEpoch = epoch };
        var isUnknown = !found && tombstone == default;
        var complete = isUnknown || await Erase(request);
        var isTrimmed = isUnknown || (complete && await TrimLogs());
        return new PurgeResponse(DoneResponse.Done, found, complete, isTrimmed);
    }

    private async Task<bool> Erase(PurgeEntity request)
    {
        try
        {
            for (var began = session.Time.GetTimestamp(); session.Time.GetElapsedTime(began) < RunsFor;)
            {
                var outcome = PurgeEntity.ReadReply(await session.Send(request));
                if (outcome == DeleteOutcome.IndexBehind) throw JournalException.Unavailable("an index is behind");
                if (outcome == DeleteOutcome.Partial) continue;
                // One more request removes the delivered entries from the outbox.
                await session.Send(request with { Follows = null });
                return true;
            }
            return false;
        }
        catch (JournalException failure)
        {
            throw new JournalException(new Problem(
                "UNKNOWN", $"{failure.Problem.Cause}. The id may be partly erased, and then cannot recover. Repeat the purge."));
        }
    }

    /// <summary>Any log may have the id in its last batches, because the tags of erased events are no longer known.</summary>
    private async Task<bool> TrimLogs()
    {
        foreach (var wave in session.Spaces.Ring.Partitions.Chunk(PartitionsAtOnce))
        {
            if (!Array.TrueForAll(await Task.WhenAll(wave.Select(Trim)), isTrimmed => isTrimmed)) return false;
        }
        return true;
    }

    /// <summary>It fails if a member is down, because the others keep their batches for it.</summary>
    private async Task<bool> Trim(PartitionId partition)
    {
        try
        {
            var (trimmed, through) = TrimLog.ReadReply(await session.Send(partition, new TrimLog(Through: 0)));
            for (var round = 0; trimmed < through && round < MaxRounds; round++)
            {
                if (round >= PromptRounds) await session.Pause(FirstPause * (1 << (round - PromptRounds)));
                (trimmed, _) = TrimLog.ReadReply(await session.Send(partition, new TrimLog(through)));
            }
            return trimmed >= through;
        }
        catch (JournalException)
        {
            return false;
        }
    }
}
