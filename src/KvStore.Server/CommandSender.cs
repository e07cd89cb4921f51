using System.Diagnostics;
using Akka.Actor;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.Coordination;
using KvStore.Wire;

namespace KvStore.Server;

/// <summary>
/// Sends commands to their keys' leaders and waits for the results. If a leader is lost, the command is retried with the same
/// request ID until its time budget runs out. If an earlier attempt may have run, the retry is marked as a repeat, so that the
/// next leader does not apply the command twice. Thread-safe.
/// </summary>
internal sealed class CommandSender(IActorRef coordinator, TimeSpan budget, TimeSpan grace)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10), LongestPause = TimeSpan.FromMilliseconds(100);

    private readonly ulong _session = (ulong)Random.Shared.NextInt64() | 1;
    private readonly SessionNumbers _numbers = new();

    /// <summary>Whether the commands come from the store itself, and so may write to internal buckets.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Returns the reply, or null on a timeout.</summary>
    public Task<IWireMessage?> Send(BucketKey key, Invocation invocation, CancellationToken cancelled) =>
        Send(key, invocation, budget, cancelled);

    /// <summary>Sends a command with a timeout chosen by the client.</summary>
    public Task<IWireMessage?> Send(BucketKey key, Invocation invocation, TimeSpan within, CancellationToken cancelled) =>
        Send(key, InvocationCodec.Encode(invocation), within, cancelled);

    /// <summary>Sends a command that is already encoded for the leader.</summary>
    public async Task<IWireMessage?> Send(
        BucketKey key, ReadOnlyMemory<byte> command, TimeSpan within, CancellationToken cancelled)
    {
        var number = _numbers.Begin();
        try
        {
            return await Send(new ClientProtocol.RunCommand(new RequestId(_session, number), key, command, within), cancelled);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            _numbers.End(number);
        }
    }

    private async Task<IWireMessage> Send(ClientProtocol.RunCommand request, CancellationToken cancelled)
    {
        var (began, pause, within) = (Stopwatch.GetTimestamp(), TimeSpan.Zero, request.Budget);
        while (true)
        {
            var attempt = request with { Settled = _numbers.Settled };
            object message = IsInternal ? new InternalCommand(attempt) : attempt;
            var answer = await PendingReply.To(message, request.Request, coordinator, request.Budget + grace, cancelled);
            var rest = within - Stopwatch.GetElapsedTime(began) - pause;
            if (!IsRetryable(answer) || rest <= TimeSpan.Zero) return UnknownIfRetried(answer, request.IsRepeat);
            if (pause > TimeSpan.Zero) await Task.Delay(pause, cancelled);
            pause = pause == TimeSpan.Zero ? FirstPause : pause < LongestPause ? 2 * pause : pause;
            request = request with
            {
                Budget = rest,
                IsRepeat = request.IsRepeat || answer is ClientProtocol.CommandDone { Result: RequestResult.Unknown },
            };
        }
    }

    /// <summary>Turns a refusal into an unknown outcome if an earlier attempt may have run.</summary>
    private static IWireMessage UnknownIfRetried(IWireMessage answer, bool isRepeat) => answer switch
    {
        ClientProtocol.CommandDone { Result: RequestResult.NotDone } done when isRepeat =>
            done with { Result = RequestResult.Unknown },
        ClientProtocol.Busy busy when isRepeat =>
            new ClientProtocol.CommandDone(busy.Request, RequestResult.Unknown, CommandFailure.Unreachable, default),
        _ => answer,
    };

    private static bool IsRetryable(IWireMessage answer) =>
        answer is ClientProtocol.CommandDone
        {
            Result: not RequestResult.Done,
            Failure: CommandFailure.Unreachable or CommandFailure.StaleRing,
        };
}
