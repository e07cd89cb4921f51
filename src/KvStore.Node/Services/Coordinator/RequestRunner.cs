using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Elections;
using KvStore.Core.Leaders;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Node.Leaders;
using KvStore.Node.Overload;
using KvStore.Node.PartitionLogs;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// The last stage of a coordinator: starts a request on this node. A plain read or write joins a batch for an
/// <see cref="AggregateActor"/>, a command goes to its <see cref="PartitionLeader"/>, and any request in a strong bucket to its
/// partition's <see cref="LogDriver"/>. Owned by a coordinator actor.
/// </summary>
internal sealed class RequestRunner(CoordinatorShard shard, OpenBatches batches, PartitionLeaders leaders, CommandPacer pacer)
{
    private readonly RequestContext _context = shard.Context;
    private bool _isClosing;

    public static void FailWithoutLeader(in RequestEnvelope envelope, in RequestTarget target)
    {
        var request = (ClientProtocol.ILeaderRequest)envelope.Request;
        RequestCounters.OnNoLeader(request, target.Bucket.IsStrong, RequestResult.NotDone, TimeSpan.Zero);
        envelope.Reply(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
    }

    public void Read(in RequestEnvelope envelope, in RequestTarget target, bool hasWaited) =>
        batches.AddRead(target.PreferenceList, target.Quorum, (ClientProtocol.Get)envelope.Request, envelope.ReplyTo, hasWaited);

    public void Run(in RequestEnvelope envelope, in RequestTarget target)
    {
        if (envelope.Request is ClientProtocol.Put put) Write(put, envelope, target);
        else if (envelope.Request is ClientProtocol.RunCommand) RunCommand(envelope, target);
        else RunOnLog(envelope);
    }

    /// <summary>Runs a request on this node's log of its partition.</summary>
    public void RunOnLog(in RequestEnvelope envelope, LogProtocol.RelayedRequest? relayed = null)
    {
        var ring = _context.Ring;
        var request = (ClientProtocol.ILeaderRequest)envelope.Request;

        // A relayed request has not been validated here.
        if (request is ClientProtocol.Put || request.StartBy < shard.Now)
        {
            envelope.Reply(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
            return;
        }
        var hasSlot = _context.LeaderGate.Slots.TryTake(request);
        if (!hasSlot)
        {
            envelope.RefuseAsBusy();
            return;
        }
        var partition = ring.PartitionOf(request.Key);
        var run = new LogRequest(partition, MarkedIfRepeated(envelope), relayed);
        shard.Outbox.Tell(_context.Logs.For(partition), run, ActorRefs.NoSender);
    }

    /// <summary>Rejects new commands, and calls back when those in flight have finished.</summary>
    public void Close(Action closed)
    {
        _isClosing = true;
        pacer.Release(int.MaxValue, shard.Now);
        leaders.Close(closed);
    }

    /// <summary>A log looks for the outcome of an earlier attempt only if the request itself says so.</summary>
    private static RequestEnvelope MarkedIfRepeated(in RequestEnvelope envelope)
    {
        if (envelope.EarlierAttempts is null) return envelope;
        return envelope.Request is ClientProtocol.RunCommand command
            ? envelope with { Request = command with { IsRepeat = true } }
            : envelope with { Request = (ClientProtocol.StrongKeyRequest)envelope.Request with { IsRepeat = true } };
    }

    private static void FailCommand(in RequestEnvelope envelope, CommandFailure reason) =>
        envelope.Reply(new ClientProtocol.CommandDone(envelope.Request.Request, RequestResult.NotDone, reason, default));

    private void Write(ClientProtocol.Put put, in RequestEnvelope envelope, in RequestTarget target)
    {
        var list = target.PreferenceList;

        // The ring may have changed since the mandate was looked up.
        if (envelope.Mandate?.IsValidFor(list) == false)
        {
            envelope.Reply(new LeaderProtocol.NotRouted(AttemptFailure.NotLeader));
            return;
        }

        // Only a replica can assign the write's dot. This node is one in the sender's newer ring, which it has not received yet.
        if (put.ForwardedAtEpoch > list.Epoch && !list.IsPrimary(_context.Self))
        {
            envelope.RefuseAsBusy();
            return;
        }

        // A repeated write may have been applied already, so a full bucket does not refuse it.
        var whyFull = _context.Sizes.Of(target.Bucket)?.OnWrite(put.Key.Key, put.Key.Key.Length + put.Value?.Length ?? 0);
        if (whyFull is not null && envelope.EarlierAttempts is null)
        {
            envelope.Refuse(BadRequestCodec.Full(whyFull));
            return;
        }

        var needsMajority = MajorityRule.AppliesTo(isDelete: put.Value is null, put.Mode, !put.Context.IsEmpty, target.Bucket)
            && Mandate.IsRequired(_context.Ring, list, target.Quorum);
        var write = new QuorumWrite.Write(envelope, target.Context, target.Bucket) { NeedsMajority = needsMajority };
        var wasResent = put.SinceFirstAttempt > TimeSpan.Zero;
        if (wasResent && Mandate.IsRequired(_context.Ring, list, target.Quorum))
        {
            // The majority is out of reach, and may have applied an earlier attempt.
            if (envelope.Mandate is null)
            {
                FailWithoutLeader(envelope, target);
                return;
            }
            var earlier = EarlierAttempts.OfResent(list, (put.StartBy ?? shard.Now) - put.SinceFirstAttempt);
            write = write with { Envelope = envelope with { EarlierAttempts = earlier } };
        }
        if (needsMajority && envelope.Mandate is null)
        {
            envelope.Refuse(BadRequestCodec.Temporary(MajorityRule.Refusal(target.Bucket)));
            return;
        }
        var quorum = needsMajority ? MajorityRule.ForWrite(target.Quorum) : target.Quorum;
        var isQueued = leaders.TryQueue(list, quorum, write, shard.Now);
        if (!isQueued) batches.AddWrite(list, quorum, write);
    }

    private void RunCommand(in RequestEnvelope envelope, in RequestTarget target)
    {
        var origin = envelope.Origin;
        if (_isClosing)
        {
            FailCommand(envelope, origin.IsPeer ? CommandFailure.Stopping : CommandFailure.Unreachable);
            return;
        }

        // A restarted node receives requests shortly before it can reach its peers. The command would fail with too few
        // primaries, whereas the sender retries this failure.
        if (origin.IsPeer && !_context.IsRoutable(origin.Peer))
        {
            FailCommand(envelope, CommandFailure.Unreachable);
            return;
        }
        if (envelope.Mandate is null && !MayRunWithoutTerm(target))
        {
            FailWithoutLeader(envelope, target);
            return;
        }

        var admitted = pacer.Admit(envelope, shard.Now);
        if (admitted is not { } command) return;
        if (target.Bucket.IsStrong)
        {
            RunOnLog(command);
            return;
        }
        var isQueued = leaders.TryRun(target.PreferenceList.Partition, new LeaderRun(command, target.Bucket, shard.Now));
        if (!isQueued) command.RefuseAsBusy();
    }

    /// <summary>
    /// Whether a command may run without an elected leader. If the bucket uses terms, this is asked only when no majority of the
    /// primaries is reachable, so the command needs a reachable fallback. Without one, it could succeed only if a primary came
    /// back, and would then compete with the elected leader. A log needs no term, because it has its own ballots.
    /// </summary>
    private bool MayRunWithoutTerm(in RequestTarget target)
    {
        if (target.Bucket.IsStrong || !Mandate.IsRequired(_context.Ring, target.PreferenceList, target.Quorum)) return true;
        return target.Quorum.Sloppy && target.PreferenceList.Fallbacks.Any(_context.IsRoutable);
    }
}
