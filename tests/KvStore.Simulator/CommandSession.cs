using System.Text;
using Akka.Actor;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Transactions;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>
/// Sends one client's commands, one at a time. Like the listeners, it retries a command with the same id if the leader was lost.
/// </summary>
internal sealed class CommandSession(World world, SimulatedCluster cluster, ulong session)
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private ulong _settled;

    /// <summary>The node that receives the commands; null for any node.</summary>
    public int? Node { get; init; }

    /// <summary>Flattens a reply into its strings and numbers, in order.</summary>
    public static string[] TextsOf(Reply answer) => answer switch
    {
        Reply.Nothing => [],
        Reply.Bytes bytes => [Encoding.UTF8.GetString(bytes.Value.Span)],
        Reply.Integer number => [$"{number.Value}"],
        Reply.List list => [.. list.Items.SelectMany(TextsOf)],
        Reply.Marked marked => TextsOf(marked.Plain),
        _ => throw new InvalidOperationException($"No client expects {answer}."),
    };

    /// <summary>
    /// Sends a command, or a transaction if there are several steps. Returns one reply per step if it succeeded and the replies
    /// are still known.
    /// </summary>
    public async Task<(RequestResult Result, IReadOnlyList<Reply>? Answers)> Send(
        BucketKey first, params IReadOnlyList<string[]> steps)
    {
        var (sent, mayHaveRun, id) = (world.Now, false, new RequestId(session, _settled + 1));
        Invocation[] commands =
            [.. steps.Select(words => new Invocation(words[0], [.. words.Skip(1).Select(word => Encoding.UTF8.GetBytes(word))]))];
        var command = InvocationCodec.Encode(commands is [var only] ? only : Transaction.Of([], commands));
        var request = new ClientProtocol.RunCommand(id, first, command, Budget) { Settled = _settled++ };
        while (true)
        {
            var answer = cluster.Coordinator(Node ?? world.Random.Next(cluster.Count)) is { } coordinator
                ? await Ask(coordinator, request with { IsRepeat = mayHaveRun })
                : new ClientProtocol.CommandDone(id, RequestResult.NotDone, CommandFailure.Unreachable, default);
            var done = answer as ClientProtocol.CommandDone;
            if (done?.Result == RequestResult.Done)
            {
                if (!ReplyCodec.TryRead(done.Answer, out var said)) return (RequestResult.Done, null);
                return said is Reply.Error
                    ? (RequestResult.NotDone, null)
                    : (RequestResult.Done, steps.Count > 1 ? ((Reply.List)said).Items : [said]);
            }
            mayHaveRun |= answer is null || done?.Result == RequestResult.Unknown;
            if (world.Now - sent > MaxWait || done?.Failure is CommandFailure.Forgotten)
                return (mayHaveRun ? RequestResult.Unknown : RequestResult.NotDone, null);
            await world.Delay(Pause);
        }
    }

    /// <summary>Returns the reply, or null on timeout: the node may have crashed after receiving the request.</summary>
    private async Task<IWireMessage?> Ask(IActorRef coordinator, IWireMessage request)
    {
        var answer = coordinator.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
        return await Task.WhenAny(answer, world.Delay(MaxWait)) == answer ? await answer : null;
    }
}
