using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>
/// Sends one client's commands, one at a time, through the listeners' request path, which makes the retries. Like an
/// application, it sends a refused command again as a new one. The session number seeds its choice of nodes.
/// </summary>
internal sealed class CommandSession(World world, SimulatedCluster cluster, ulong session)
{
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RepeatsFor = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private readonly SimulationRandom _random = world.Random.Fork($"session {session}");

    /// <summary>The node that receives the commands; null for any node.</summary>
    public int? Node { get; init; }

    public static Invocation InvocationOf(string[] words) =>
        new(words[0], [.. words.Skip(1).Select(word => Encoding.UTF8.GetBytes(word))]);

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
        var command = steps is [var only] ? InvocationOf(only) : Transaction.Of([], steps.Select(InvocationOf));
        for (var until = world.Now + RepeatsFor; world.Now < until; await world.Delay(Pause))
        {
            if (cluster.Listener(Node ?? _random.Next(cluster.Count))?.Spaces.Gateway is not { } gateway) continue;
            using var observed = RequestObserver.Begin();
            var running = gateway.Run(first, command, CancellationToken.None);
            // A node that has crashed never replies.
            if (await Task.WhenAny(running, world.Delay(gateway.MaxBudget + Margin)) != running)
                return (RequestResult.Unknown, null);
            if (Problems.OfCommand(await running, onlyReads: false).TryGet(out var reply, out var problem))
                return reply is Reply.Error
                    ? (RequestResult.NotDone, null)
                    : (RequestResult.Done, steps.Count > 1 ? ((Reply.List)reply).Items : [reply]);
            if (await running is ClientProtocol.CommandDone { Result: RequestResult.Done }) return (RequestResult.Done, null);
            if (problem.Code == "UNKNOWN") return (RequestResult.Unknown, null);
        }
        return (RequestResult.NotDone, null);
    }
}
