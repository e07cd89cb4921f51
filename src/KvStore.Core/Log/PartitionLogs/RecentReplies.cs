using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The latest requests that changed one key, with their whole replies, so that a repeated request does not run again. It is
/// stored in the key's record. Some senders report the sequence number up to which they have all replies (the settled number).
/// Their requests are kept until they are settled. Of the other senders, the latest requests are kept. Owned by one batch.
/// <para>Invariants: (1) a recorded request gets its recorded reply; (2) a request that may have run, but whose record may have
/// been evicted, does not run.</para>
/// </summary>
internal sealed class RecentReplies
{
    /// <summary>The number of requests that are kept of senders that report no settled number.</summary>
    public const int MaxRecent = 64;

    /// <summary>The number of senders whose settled numbers are kept. The least recently active one is evicted.</summary>
    public const int MaxSenders = 64;

    public const int MaxUnsettled = 512;

    /// <summary>A longer reply has a row of its own, so that it is not written again with each change of the key.</summary>
    private const int MaxInlineBytes = 128;

    /// <summary>No request is repeated after this time: it is many times the longest that a request may take.</summary>
    public static readonly long WindowMilliseconds = (long)TimeSpan.FromMinutes(10).TotalMilliseconds;

    /// <summary>The requests, oldest first.</summary>
    public List<RecordedReply> Entries { get; init; } = [];

    /// <summary>The settled number of each sender that reports one, the most recent writer last.</summary>
    public List<RequestId> Settled { get; init; } = [];

    /// <summary>The time of the last change, in milliseconds since 1970 (UTC).</summary>
    public long ChangedAt { get; set; }

    /// <summary>The highest version of an evicted request whose sender reports no settled number.</summary>
    public ulong EvictedVersion { get; set; }

    /// <summary>The highest version of a request that was evicted before it was settled.</summary>
    public ulong EvictedUnsettledVersion { get; set; }

    public static RecentReplies Read(ref FieldReader reader)
    {
        var replies = new RecentReplies
        {
            ChangedAt = reader.Time(), EvictedVersion = reader.Number(), EvictedUnsettledVersion = reader.Number(),
        };
        for (var left = Reserve(replies.Settled, reader.Items()); left > 0; left--)
            replies.Settled.Add(new RequestId(reader.Number(), reader.Number()));
        for (var left = Reserve(replies.Entries, reader.Items()); left > 0; left--)
        {
            var sender = (int)reader.Count(replies.Settled.Count);
            var session = sender == 0 ? reader.Number() : replies.Settled[sender - 1].Session;
            replies.Entries.Add(new(new RequestId(session, reader.Number()), reader.Number(), reader.Bytes(), reader.Time()));
        }
        return replies;
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count(ChangedAt);
        fields.Number(EvictedVersion);
        fields.Number(EvictedUnsettledVersion);
        fields.Count(Settled.Count);
        foreach (var sender in Settled)
        {
            fields.Number(sender.Session);
            fields.Number(sender.Sequence);
        }
        fields.Count(Entries.Count);
        foreach (var entry in Entries)
        {
            var sender = IndexOfSender(entry.Request.Session);
            fields.Count(sender + 1);
            if (sender < 0) fields.Number(entry.Request.Session);
            fields.Number(entry.Request.Sequence);
            fields.Number(entry.Version);
            fields.Bytes(entry.Reply.Span);
            fields.Count(entry.RowTime);
        }
    }

    /// <summary>
    /// Returns the result of a write that must not run, or null if it may. If it has run, the answer is
    /// <see cref="LogAnswer.Recorded"/>.
    /// </summary>
    /// <param name="call">The write.</param>
    /// <param name="earliestVersion">The lowest version that an attempt at another leader can have produced.</param>
    /// <param name="rows">The rows of the batch.</param>
    public LogResult? EarlierResult(in CallIdentity call, ulong earliestVersion, IRowReader rows)
    {
        foreach (var entry in Entries)
        {
            if (entry.Request != call.Request) continue;
            var reply = entry.Reply;
            if (entry.RowTime != 0) rows.TryGet(RowKeys.Reply(entry.RowTime, entry.Request), out reply);
            return LogResult.Done(new LogAnswer.Recorded(entry with { Reply = reply }));
        }
        var sender = IndexOfSender(call.Request.Session);
        var isSettled = sender >= 0 && call.Request.Sequence <= Settled[sender].Sequence;
        var earliest = call.IsRepeat ? earliestVersion : call.ProposedVersion ?? ulong.MaxValue;
        return isSettled || (call.MayHaveRun && earliest <= (call.Settled is null ? EvictedVersion : EvictedUnsettledVersion))
            ? new LogResult(RequestResult.Unknown, CommandFailure.Forgotten, Answer: null)
            : null;
    }

    /// <summary>Records a request under a version of at least 1.</summary>
    public void Record(in CallIdentity call, ulong version, ReadOnlyMemory<byte> reply, BatchContext batch)
    {
        if (batch.Time.ExpiryTime - ChangedAt >= WindowMilliseconds) Clear();
        ChangedAt = Math.Max(ChangedAt, batch.Time.RecordTime);
        if (reply.Length <= MaxInlineBytes) Entries.Add(new RecordedReply(call.Request, version, reply, RowTime: 0));
        else
        {
            Entries.Add(new RecordedReply(call.Request, version, Reply: default, RowTime: ChangedAt));
            batch.Rows.Put(RowKeys.Reply(ChangedAt, call.Request), reply);
            batch.SweepBy(ChangedAt + WindowMilliseconds);
        }
        if (call.Settled is not { } settled) return;
        var sender = IndexOfSender(call.Request.Session);
        if (sender >= 0)
        {
            settled = Math.Max(settled, Settled[sender].Sequence);
            Settled.RemoveAt(sender);
        }
        Settled.Add(new RequestId(call.Request.Session, settled));
    }

    /// <summary>
    /// Removes the settled requests, and the oldest ones beyond the limits. Called before the record is written.
    /// </summary>
    public void Trim(RowDraft rows)
    {
        for (; Settled.Count > MaxSenders; Settled.RemoveAt(0))
        {
            foreach (var entry in Entries.Where(entry => entry.Request.Session == Settled[0].Session))
                EvictedUnsettledVersion = Math.Max(EvictedUnsettledVersion, entry.Version);
        }
        var unsettled = 0;
        var others = 0;
        var kept = Entries.Count;
        for (var i = Entries.Count - 1; i >= 0; i--)
        {
            var entry = Entries[i];
            var sender = IndexOfSender(Entries[i].Request.Session);
            var isSettled = sender >= 0 && entry.Request.Sequence <= Settled[sender].Sequence;
            if (!isSettled && (sender >= 0 ? ++unsettled <= MaxUnsettled : ++others <= MaxRecent))
            {
                Entries[--kept] = entry;
                continue;
            }
            if (sender < 0) EvictedVersion = Math.Max(EvictedVersion, entry.Version);
            else if (!isSettled) EvictedUnsettledVersion = Math.Max(EvictedUnsettledVersion, entry.Version);
            if (entry.RowTime != 0) rows.Delete(RowKeys.Reply(entry.RowTime, entry.Request));
        }
        Entries.RemoveRange(0, kept);
    }

    /// <summary>Makes room for the stored items and one more, and returns their number.</summary>
    private static int Reserve<T>(List<T> list, int count)
    {
        list.Capacity = Math.Min(count, MaxUnsettled) + 1;
        return count;
    }

    /// <summary>Forgets requests that are too old to be repeated. The sweep removes the rows of their replies.</summary>
    private void Clear()
    {
        Entries.Clear();
        Settled.Clear();
        EvictedVersion = 0;
        EvictedUnsettledVersion = 0;
    }

    private int IndexOfSender(ulong session)
    {
        var index = Settled.Count - 1;
        while (index >= 0 && Settled[index].Session != session) index--;
        return index;
    }
}

/// <param name="Request">The request.</param>
/// <param name="Version">The key's version after it.</param>
/// <param name="Reply">The encoded reply. Empty if it has its own row, or follows from the request and the version.</param>
/// <param name="RowTime">The time in the key of the reply's row; 0 if it has none.</param>
internal readonly record struct RecordedReply(RequestId Request, ulong Version, ReadOnlyMemory<byte> Reply, long RowTime);
