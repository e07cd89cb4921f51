using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// The replies that a partition keeps for repeated writes, in one row for each sender. They belong to no table, so a repeat is
/// recognized after its table has been deleted. A request's version is its sequence number. Owned by a <see cref="TableBatch"/>.
/// </summary>
internal sealed class SenderReplies(TableBatch tables)
{
    private readonly Dictionary<ulong, (RecentReplies Replies, bool IsChanged)> _bySession = [];

    /// <summary>Returns the result of a write that must not run, or null if it may.</summary>
    public LogResult? EarlierResult(in CallIdentity call)
    {
        var earlier = Of(call.Request.Session).EarlierResult(call, call.Request.Sequence, tables.Rows);
        return earlier?.Answer is LogAnswer.Recorded(var recorded) ? LogResult.OfReply(recorded.Reply) : earlier;
    }

    public LogResult Record(in CallIdentity call, LogResult result)
    {
        var replies = Of(call.Request.Session);
        replies.Record(call, call.Request.Sequence, result.EncodedReply(), tables.Batch);
        _bySession[call.Request.Session] = (replies, true);
        tables.Batch.SweepBy(replies.ChangedAt + RecentReplies.WindowMilliseconds);
        return result with { Version = call.Request.Sequence };
    }

    /// <summary>Deletes the rows of senders that can no longer repeat a request. No row may have been read before.</summary>
    public void Sweep()
    {
        foreach (var row in tables.Rows.Scan(tables.Keys.AllReplies).ToList())
        {
            var obsoleteAt = Decode(row.Value).ChangedAt + RecentReplies.WindowMilliseconds;
            if (obsoleteAt <= tables.Batch.Time.ExpiryTime) tables.Rows.Delete(row.Key);
            else tables.Batch.SweepBy(obsoleteAt);
        }
    }

    public void Flush()
    {
        foreach (var (session, (replies, isChanged)) in _bySession)
        {
            if (!isChanged) continue;
            replies.Trim(tables.Rows);
            var fields = new FieldBuffer();
            replies.Write(fields);
            tables.Rows.Put(tables.Keys.Replies(session), fields.Written);
        }
    }

    private static RecentReplies Decode(ReadOnlyMemory<byte> row)
    {
        var reader = new FieldReader(row);
        return RecentReplies.Read(ref reader);
    }

    private RecentReplies Of(ulong session)
    {
        if (_bySession.TryGetValue(session, out var known)) return known.Replies;
        var replies = tables.Rows.TryGet(tables.Keys.Replies(session), out var row) ? Decode(row) : new RecentReplies();
        _bySession.Add(session, (replies, false));
        return replies;
    }
}
