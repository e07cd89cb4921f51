using System.Text;
using KvStore.Core.Announcements;
using KvStore.Core.Buckets;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Server.Blocking;

/// <summary>
/// The looks of XREAD or XREADGROUP, in which <c>$</c> has been resolved. Streams that are not colocated are read one by one, and
/// their entries are combined.
/// </summary>
internal sealed class StreamWait(KeyValueGateway gateway, RespRequest request, BucketDefinition bucket, StreamRead read)
    : KeyWait(
        gateway, request, bucket,
        TargetsOf(bucket.Name, read.Keys, i => QueueOf(read, i), read.Group is null ? WaitKind.Read : WaitKind.Consume))
{
    public override long Timeout => read.Timeout ?? 0;

    private bool OnlyReads => read.Group is null;

    public override Task<Outcome<Reply>> LookFirst() =>
        AreColocated ? Run(0, read.Invocation, OnlyReads) : Combine(Enumerable.Range(0, Targets.Length), isFirst: true);

    public override async Task<Outcome<Reply>> LookAgain(WakeUp[] wakeUps)
    {
        if (AreColocated && OnlyReads && await LookFirst() is var all && !IsWrongType(all)) return all;
        return await Combine(Enumerable.Range(0, Targets.Length).Where(i => wakeUps[i] != WakeUp.None), isFirst: false);
    }

    /// <summary>An entry becomes idle without a change, so CLAIM relies on the periodic look of its own queue.</summary>
    private static string QueueOf(StreamRead read, int index) => read.Group is var (group, _)
        ? $"group{read.MinIdle} {Encoding.Latin1.GetString(group.Span)}"
        : $"after {Encoding.Latin1.GetString(read.Ids[index].Span)}";

    /// <summary>
    /// Reads the given streams. After one has entries, it reads those that seemed to have none, because one transaction may have
    /// added to several. Entries that a group has delivered are returned even if another stream has failed, unless the client
    /// must learn of an unknown outcome. As in Redis, a blocked XREAD keeps waiting if a key gets another type.
    /// </summary>
    private async Task<Outcome<Reply>> Combine(IEnumerable<int> indexes, bool isFirst)
    {
        var due = new SortedSet<int>(indexes);
        var empty = Enumerable.Range(0, Targets.Length).Except(due).ToList();
        var streams = new SortedList<int, IReadOnlyList<Reply>>();
        var failure = Nothing;
        var bytes = 0L;
        for (var index = -1; due.Count > 0 && bytes <= RespLimits.MaxReplyBytes && !IsClientGone;)
        {
            // Each pass ends before the next begins, so that many streams with entries cause few repeated reads.
            index = index < due.Max ? due.GetViewBetween(index + 1, due.Max).Min : due.Min;
            due.Remove(index);
            var outcome = await (isFirst || OnlyReads || HasTurn(index) ? Read(index) : LookBehindOthers(index));
            if (outcome.TryGet(out var reply, out _) && reply is Reply.Marked { Plain: Reply.List found })
            {
                streams.Add(index, found.Items);
                bytes += Replies.Of(found).Size;
                due.UnionWith(empty);
                empty.Clear();
            }
            else if (MayRetry(outcome)) failure = outcome;
            else if (IsNothing(outcome)) empty.Add(index);
            else if (OnlyReads && !isFirst && IsWrongType(outcome)) continue;
            else if (OnlyReads || streams.Count == 0 || CodeOf(outcome) == "UNKNOWN") return outcome;
        }
        if (streams.Count == 0) return failure;
        return new Reply.Marked(ReplyMark.Keyed, new Reply.List([.. streams.Values.SelectMany(items => items)]));
    }

    /// <summary>Only a read of the group shows whether the first consumer is stuck, so that is tried now and then.</summary>
    private async Task<Outcome<Reply>> LookBehindOthers(int index)
    {
        if (Client.Taken[index] != WakeUp.Possible || !Clients.Suspect(Client, index)) return Nothing;
        var outcome = await Read(index);
        if (!MayRetry(outcome)) Clients.OnLength(Client, index, IsNothing(outcome) ? 0 : 1);
        return outcome;
    }

    private Task<Outcome<Reply>> Read(int index) => Run(index, read.OfKey(index).Invocation, OnlyReads);
}
