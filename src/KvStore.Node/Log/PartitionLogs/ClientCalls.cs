using System.Diagnostics;
using KvStore.Core;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.PartitionLogs;
using KvStore.Core.SortedRows;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Announcements;
using KvStore.Node.Calls;
using KvStore.Node.Overload;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Translates between clients' requests and the calls of one partition's log. Owned by a <see cref="LogDriver"/>.
/// <para>Invariant: the slot that the coordinator took for a request is released exactly once.</para>
/// </summary>
internal sealed class ClientCalls(RequestContext context, ILogExtension? extension, Func<TimeSpan> clock)
{
    private int _open;
    private ulong _seedCounter;

    /// <summary>Collects the results of calls. The shard flushes it.</summary>
    public MessageBatcher Messages { get; init; } = new();

    public PartEffects Parts => field ??= new PartEffects(context);

    /// <summary>Returns the call for a request, or null after it has refused the request.</summary>
    public LogCall? Begin(LogRequest run)
    {
        var request = run.Request;
        var now = clock();
        _open++;
        if (FunctionOf(request, run.Envelope.Ticket, now, out var refusal) is not { } function
            || (refusal = WhyFull(request, function)) is not null)
        {
            _open--;
            context.LeaderGate.Slots.Release(1);
            run.Envelope.Reply(new ClientProtocol.BadRequest(request.Request, refusal!));
            return null;
        }
        var identity = request is ClientProtocol.RunCommand command
            ? new CallIdentity(command.Request, command.Settled, command.IsRepeat)
            : new CallIdentity(request.Request, Settled: null, ((ClientProtocol.StrongKeyRequest)request).IsRepeat);
        identity = identity with { SentAt = request.ForwardedAtEpoch };
        return new LogCall(function, now + request.Budget)
        {
            Identity = run.Relayed is { FirstVersion: > 0 } relayed
                ? identity with { IsRepeat = false, ProposedVersion = relayed.FirstVersion }
                : identity,
            Origin = run.Relayed is null ? CallOrigin.Client : CallOrigin.Member,
            Tag = new Caller(run, now),
        };
    }

    public void Reply(LogCall call, LogResult result)
    {
        var (run, since) = End(call);
        var request = run.Request;
        context.Announcements.OnLogged(request, result);
        if (result is { Status: RequestResult.Done, Answer: ReplyWithEffects ran })
            context.OnAcknowledged(request.Key.Bucket, ran.Effects);
        else if (result.Answer is StrongPart.Prepared prepared) Parts.OnPrepared(prepared);
        else if (result.Answer is StrongFinish.Finished finished) Parts.OnFinished(request, finished);

        if (call.Function is not (RowRequest or StrongPart or StrongFinish))
            context.Requests.OnStrongCall(result.Status, (result.Answer as StrongCommand.Decided)?.Outcome, clock() - since);
        else if (call.Function is SortedRequest rows) JournalMetrics.OnReplied(rows, result, clock() - since);
        var reply = ReplyTo(request, result);
        if (call.Function.IsRead) reply = ReplyShortage.Limit(request, reply, context.Memory);
        Messages.Tell(run.Envelope.ReplyTo, reply, sender: null);
    }

    public void Relay(LogEffect.Relay relay, RelayedCalls.Attempt? attempt = null)
    {
        var run = End(relay.Call).Run;
        var request = run.Request;
        var identity = relay.Call.Identity;
        var budget = Times.Longest(relay.Call.Deadline - clock(), TimeSpan.Zero);
        var isRepeat = identity.MayHaveRun;
        var replyTo = RelayReply.AddressFor(run.Envelope, attempt, mayHaveWritten: isRepeat && !relay.Call.Function.IsRead);
        context.Peers.Link(relay.To).Tell(
            new LogProtocol.RelayedRequest(
                request is ClientProtocol.RunCommand command
                    ? command with { Budget = budget, IsRepeat = isRepeat }
                    : (ClientProtocol.StrongKeyRequest)request with { Budget = budget, IsRepeat = isRepeat },
                FirstVersion: identity.IsRepeat ? 0 : identity.ProposedVersion ?? 0),
            replyTo);
    }

    /// <summary>Takes a slot for a call that has been taken back. If none is free, it fails the call and returns false.</summary>
    public bool TryResume(LogCall call)
    {
        var run = ((Caller)call.Tag!).Run;
        var hasSlot = context.LeaderGate.Slots.TryTake(run.Request);
        if (hasSlot)
        {
            _open++;
            CommandOf(call)?.Resume();
            return true;
        }
        run.Envelope.Reply(RoutedReplies.NoQuorum(run.Request, call.Failure(CommandFailure.TooFewPrimaries).Status));
        return false;
    }

    /// <summary>Releases the slots of the calls that get no reply. Their clients time out.</summary>
    public void Abandon()
    {
        context.LeaderGate.Slots.Release(_open);
        _open = 0;
    }

    private static IWireMessage ReplyTo(ClientProtocol.ILeaderRequest request, in LogResult result)
    {
        if (result.Answer is StrongCommand.WrongType(var mismatch))
            return ClientProtocol.BadRequest.WrongType(request.Request, mismatch.Type) with { Mismatch = mismatch };
        if (request is ClientProtocol.StrongKeyRequest) return StrongReply(request, result);
        return new ClientProtocol.CommandDone(
            request.Request, result.Status, result.Failure, result.Answer is LogAnswer.Encoded(var reply) ? reply : default);
    }

    private static ClientProtocol.StrongKeyDone StrongReply(ClientProtocol.ILeaderRequest request, LogResult result)
    {
        var reason = result.Failure switch
        {
            CommandFailure.Contention => StrongFailure.Contention,
            CommandFailure.StaleRing => StrongFailure.StaleRing,
            CommandFailure.Forgotten => StrongFailure.TooManyChangesSince,
            _ => StrongFailure.NoMajority,
        };
        return new ClientProtocol.StrongKeyDone(request.Request, result.Status switch
        {
            RequestResult.Done => ((StrongCommand.Decided)result.Answer!).Outcome,
            RequestResult.NotDone => new StrongOutcome.NotDone(reason),
            RequestResult.Unknown => new StrongOutcome.Unknown(reason),
            _ => throw new UnreachableException(),
        });
    }

    private IRowFunction? FunctionOf(
        ClientProtocol.ILeaderRequest request, LeaderTicket? ticket, TimeSpan now, out string? refusal)
    {
        refusal = null;
        if (request is not ClientProtocol.RunCommand run)
            return new StrongCommand(request.Key, ((ClientProtocol.StrongKeyRequest)request).Command);
        if (run.Kind == InvocationKind.Rows)
        {
            var decoded = RowRequest.Decode(run.Invocation, extension);
            refusal = RefusalOf(decoded, run.Key);
            return refusal is null ? decoded : null;
        }
        if (run.Kind == InvocationKind.Restore && RestoreCodec.TryRead(run.Invocation, out var batch))
        {
            refusal = ReceivedRestoreBatch.Refusal(batch, run, context);
            return refusal is null ? new StrongRestore(run.Key.Bucket, batch) : null;
        }
        if (run.Kind == InvocationKind.TransactionStep) return StepOf(run, ticket, now, out refusal);
        if (!ReceivedCommand.TryRead(run, now, out var command, out refusal)) return null;
        command.ChargeTo(context.LeaderGate, run, ticket);
        if (command.Keys.Length == 1 || LiveTogether(run.Key, command.Keys))
            return new StrongCommandFunction(command, context, clock, CommandSeed.Of(run.Request, ++_seedCounter))
            {
                Meter = ticket?.Turn?.Meter,
            };
        refusal = "The command's keys do not live together. Nothing was done. Give them the same {tag}.";
        return null;
    }

    /// <summary>A command checks the size limit when it runs. A repeated request may have been applied already.</summary>
    private string? WhyFull(ClientProtocol.ILeaderRequest request, IRowFunction function)
    {
        var buckets = context.Ring.Buckets;
        if (buckets.Limited.IsEmpty || function.IsRead || function is not (StrongCommand or StrongRestore or SortedRequest))
            return null;
        var (bytes, isRepeat) = request switch
        {
            ClientProtocol.RunCommand run => (run.Invocation.Length, run.IsRepeat),
            ClientProtocol.StrongKeyRequest put => (put.Key.Key.Length + (put.Command.NewData?.Length ?? 0), put.IsRepeat),
            _ => throw new UnreachableException(),
        };
        var use = context.Sizes.Of(buckets.Find(request.Key.Bucket));
        var full = use?.OnWrite(request.Key.Key, function.MayStoreValue ? bytes : 0);
        return full is null || isRepeat ? null : BadRequestCodec.Full(full);
    }

    private IRowFunction? StepOf(ClientProtocol.RunCommand run, LeaderTicket? ticket, TimeSpan now, out string? refusal)
    {
        refusal = "The transaction is damaged, or its bucket has just changed. Nothing was done.";
        if (TransactionStep.Decode(run.Invocation) is not { IsWait: false } step) return null;
        if (step.Kind == StepKind.Finish) return new StrongFinish(step);
        if (!ReceivedCommand.TryRead(run.Key, step.Commands, now + run.Budget, out var command, out refusal)) return null;
        command.ChargeTo(context.LeaderGate, run, ticket);
        var random = CommandSeed.Of(run.Request, ++_seedCounter);
        return new StrongPart(step, new StrongCommandFunction(command, context, clock, random));
    }

    private bool LiveTogether(BucketKey first, BucketKey[] keys) =>
        context.Ring.Buckets.Find(first.Bucket) is not { } bucket
        || Array.TrueForAll(keys, key =>
            bucket.KeepsTogether(first.Key, key.Key) || context.Ring.PartitionOf(key) == context.Ring.PartitionOf(first));

    /// <summary>The coordinator has checked only the key by which the request was routed.</summary>
    private string? RefusalOf(RowRequest? request, BucketKey routedBy) =>
        request is null || (request is SortedRequest { PartitionKey: var key } && key != routedBy)
            ? "The request is damaged, or exceeds the limits of sorted rows. Nothing was done."
        : (request as SortedRequest)?.BucketEpoch < context.Ring.Buckets.Find(routedBy.Bucket)?.CreatedAt
            ? $"Bucket '{routedBy.Bucket}' has been emptied or created again. Nothing was done."
        : null;

    private Caller End(LogCall call)
    {
        _open--;
        Invariant.Check(_open >= 0, "the slot of a request is released once");
        context.LeaderGate.Slots.Release(1);

        // A leader that steps down ends its calls while their batch may still be running on another thread.
        CommandOf(call)?.Abandon();
        return (Caller)call.Tag!;
    }

    private static ReceivedCommand? CommandOf(LogCall call) =>
        ((call.Function is StrongPart part ? part.Commands : call.Function) as StrongCommandFunction)?.Command;

    private sealed record Caller(LogRequest Run, TimeSpan Since);
}
