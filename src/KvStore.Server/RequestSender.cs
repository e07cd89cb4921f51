using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.Coordination;
using KvStore.Wire;

namespace KvStore.Server;

/// <summary>
/// The listeners' retry loop. It sends a request to this node's coordinator and waits for the reply. If a write or a command was
/// forwarded to a node that has just failed or no longer replicates the key, it is retried on another node. Thread-safe.
/// <para>Invariants: (1) all attempts have the same request ID; (2) once an attempt may have been applied, a later failure is
/// not reported as "not done", and a command is marked as a repeat, so that the next leader does not apply it twice.</para>
/// </summary>
/// <param name="coordinator">This node's coordinator.</param>
/// <param name="grace">The extra wait for a reply, beyond the request's budget.</param>
internal sealed class RequestSender(IActorRef coordinator, TimeSpan grace)
{
    /// <summary>A write gets three attempts, one per primary when N is 3. Each attempt has the full time budget.</summary>
    private static readonly RetrySchedule Writes = new(MaxAttempts: 3, ImmediateRetries: 2, MaxDoublings: 0);

    /// <summary>A command is retried until its budget runs out.</summary>
    private static readonly RetrySchedule Commands = new(MaxAttempts: int.MaxValue, ImmediateRetries: 1, MaxDoublings: 4);

    private readonly ulong _session = (ulong)Random.Shared.NextInt64() | 1;
    private readonly SessionNumbers _numbers = new();

    /// <summary>Whether the commands come from the store itself, and so may write to internal buckets.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Sends an encoded command under the next request ID. Returns the reply, or null on a timeout.</summary>
    public async Task<IWireMessage?> Run(
        BucketKey key, ReadOnlyMemory<byte> command, TimeSpan budget, CancellationToken cancelled)
    {
        var number = _numbers.Begin();
        try
        {
            return await Send(new ClientProtocol.RunCommand(new RequestId(_session, number), key, command, budget), cancelled);
        }
        finally
        {
            _numbers.End(number);
        }
    }

    /// <summary>Returns the reply, or null on a timeout.</summary>
    public async Task<IWireMessage?> Send(ClientProtocol.IClientRequest request, CancellationToken cancelled)
    {
        var (began, budget) = (Stopwatch.GetTimestamp(), request.Budget);
        IWireMessage? unknown = null;
        try
        {
            for (var attempts = 1; ; attempts++)
            {
                var reply = await PendingReply.To(
                    MessageOf(request), request.Request, coordinator, request.Budget + grace, cancelled);
                if (ScheduleOf(reply) is not { } schedule) return FinalReply(reply, unknown);
                var pause = schedule.PauseAfter(attempts);
                var command = request as ClientProtocol.RunCommand;
                var remaining = command is null ? TimeSpan.MaxValue : budget - Stopwatch.GetElapsedTime(began) - pause;
                if (!schedule.Allows(attempts, remaining)) return FinalReply(reply, unknown);
                if (IsUnknown(reply)) unknown = reply;
                if (pause > TimeSpan.Zero) await Task.Delay(pause, cancelled);
                if (command is not null)
                    request = command with { Budget = remaining, IsRepeat = command.IsRepeat || unknown is not null };
            }
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the message for one attempt. A command also carries the sequence number up to which all commands of this sender
    /// have finished, so that their cached replies can be dropped.
    /// </summary>
    private object MessageOf(ClientProtocol.IClientRequest request)
    {
        if (request is not ClientProtocol.RunCommand command || command.Request.Session != _session) return request;
        command = command with { Settled = _numbers.Settled };
        return IsInternal ? new InternalCommand(command) : command;
    }

    /// <summary>Returns the retry schedule if a retry on another node may succeed, or null if the reply is final.</summary>
    private static RetrySchedule? ScheduleOf(IWireMessage reply) => reply switch
    {
        ClientProtocol.PutDone { Result: not RequestResult.Done, Refusal: Refusal.Unreachable or Refusal.StaleEpoch } => Writes,
        ClientProtocol.CommandDone { Result: RequestResult.Done } => null,
        ClientProtocol.CommandDone { Failure: CommandFailure.Unreachable or CommandFailure.StaleRing } => Commands,
        _ => null,
    };

    private static bool IsUnknown(IWireMessage reply) =>
        reply is ClientProtocol.PutDone { Result: RequestResult.Unknown }
            or ClientProtocol.CommandDone { Result: RequestResult.Unknown };

    /// <summary>Turns a refusal into an unknown outcome if an earlier attempt had one.</summary>
    private static IWireMessage FinalReply(IWireMessage reply, IWireMessage? unknown) => (unknown, reply) switch
    {
        (ClientProtocol.PutDone earlier, not ClientProtocol.PutDone { Result: RequestResult.Done }) => earlier,
        (ClientProtocol.CommandDone, ClientProtocol.CommandDone { Result: RequestResult.NotDone } done) =>
            done with { Result = RequestResult.Unknown },
        (ClientProtocol.CommandDone earlier, ClientProtocol.Busy or ClientProtocol.BadRequest) =>
            earlier with { Failure = CommandFailure.Unreachable },
        _ => reply,
    };
}
