using Akka.Actor;
using KvStore.Commands.Codecs;
using KvStore.Commands.Transactions;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Simulator.Worlds;
using KvStore.Wire;
using StepKind = KvStore.Core.Transactions.StepKind;

namespace KvStore.Simulator.Tests;

/// <summary>Sends the steps of a sloppy commit in the default bucket, as a node of release 0.4.0 does.</summary>
internal sealed class SloppySession(World world, SimulatedCluster cluster)
{
    private const ulong Session = 77;

    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private ulong _lastId;
    private TaskCompletionSource? _pause;

    /// <summary>Holds back further steps, as a slow coordinator does. Its node keeps serving as a primary.</summary>
    public void Pause() => _pause = new TaskCompletionSource();

    public void Resume() => _pause!.SetResult();

    private RequestId NewId() => new(Session, ++_lastId);

    /// <summary>Returns the parts of a transaction, in partition order. The first decides.</summary>
    private TransactionPart[] PartsOf(int node, IReadOnlyList<string[]> commands, params WatchedKey[] watched)
    {
        var ring = cluster.Ring(node)!;
        var whole = Transaction.Parse(new(Transaction.Of(watched, commands.Select(CommandSession.InvocationOf))));
        return
        [
            .. whole.Split(name => ring.PartitionOf(KeyOf(name))).Parts
                .Select(part => new TransactionPart(KeyOf(part.Key), InvocationCodec.Encode(part.Transaction))),
        ];
    }

    /// <summary>Reserves all parts but the first, decides with the first, and commits the others.</summary>
    public async Task<RequestResult> Send(int node, IReadOnlyList<string[]> commands, params WatchedKey[] watched)
    {
        var id = NewId();
        var parts = PartsOf(node, commands, watched);
        var outcome = StepOutcome.Reserved;
        for (var part = parts.Length - 1; part >= 0 && outcome == StepOutcome.Reserved; part--)
            outcome = await Step(node, part == 0 ? StepKind.Decide : StepKind.Reserve, id, parts, part);
        if (outcome is StepOutcome.Unknown or StepOutcome.ReplyLost) return RequestResult.Unknown;

        var ending = outcome == StepOutcome.Committed ? StepKind.Commit : StepKind.Abort;
        var ends = await Task.WhenAll(Enumerable.Range(1, parts.Length - 1).Select(part => Step(node, ending, id, parts, part)));
        if (ends.All(end => end == StepOutcome.Committed)) await Step(node, StepKind.Forget, id, parts, part: 0);
        return outcome == StepOutcome.Committed ? RequestResult.Done : RequestResult.NotDone;
    }

    private async Task<StepOutcome> Step(int node, StepKind kind, RequestId transaction, TransactionPart[] parts, int part)
    {
        if (_pause is { } pause) await pause.Task;
        if (cluster.Coordinator(node) is not { } coordinator) return StepOutcome.Unknown;
        var step = new TransactionStep(kind, transaction) { Decider = parts[0].Key.Key };
        if (step.HasPart) step = step with { Commands = parts[part].Commands };
        var command = new ClientProtocol.RunCommand(NewId(), parts[part].Key, step.Encode(), Budget);
        var asking = coordinator.Ask<object>(new InternalCommand(command), Timeout.InfiniteTimeSpan);
        // A node that has crashed never replies.
        if (await Task.WhenAny(asking, world.Delay(4 * Budget)) != asking) return StepOutcome.Unknown;
        return await asking is ClientProtocol.CommandDone done
            ? StepResult.Of(done.Result, done.Failure, done.Answer).Outcome
            : StepOutcome.NotDone;
    }

    private static BucketKey KeyOf(ReadOnlyMemory<byte> name) => new(BucketName.Default, Key.Create(name));
}
