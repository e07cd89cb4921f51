using Akka.Actor;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Transactions;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>
/// Clients that increment a few counters through any node, and write down what they are told. Counters come in pairs of one tag, and some increments are a
/// transaction on both. An increment whose home was lost is asked for again, as the ports do, under the same number.
/// </summary>
public sealed class CommandClients(World world, SimulatedCluster cluster, int clients, int keys)
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private ulong _lastSession = 1000;

    public List<CommandCall> History { get; } = [];

    /// <summary>Runs every client for the given number of increments.</summary>
    public Task Run(int increments) => Task.WhenAll(Enumerable.Range(0, clients).Select(_ => RunOne(increments)));

    /// <summary>What the counters hold, read where they live.</summary>
    public async Task<IReadOnlyDictionary<BucketKey, long?>> ReadEverything()
    {
        var (ends, session) = (new Dictionary<BucketKey, long?>(), ++_lastSession);
        for (var key = 0; key < keys; key++)
        {
            var calls = await Send([KeyOf(key)], 0, new RequestId(session, (ulong)key + 1), settled: 0);
            ends[KeyOf(key)] = calls[0].Answer;
        }
        return ends;
    }

    private async Task RunOne(int increments)
    {
        var session = ++_lastSession;
        for (var i = 1; i <= increments; i++)
        {
            var key = world.Random.Next(keys);
            BucketKey[] counters = world.Random.Next(3) == 0 ? [KeyOf(key), KeyOf(key ^ 1)] : [KeyOf(key)];
            History.AddRange(await Send(counters, 1, new RequestId(session, (ulong)i), settled: (ulong)i - 1));
            await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)));
        }
    }

    private async Task<CommandCall[]> Send(BucketKey[] counters, long amount, RequestId id, ulong settled)
    {
        var (sent, mayHaveRun) = (world.Now, false);
        var steps = Array.ConvertAll(counters, key => new Invocation("INCRBY", [key.Key.Memory, Words.OfInteger(amount)]));
        var command = InvocationCodec.Encode(steps is [var only] ? only : Transaction.Of([], steps));
        var request = new ClientProtocol.RunCommand(id, counters[0], command, Budget) { Settled = settled };
        while (true)
        {
            var answer = cluster.Coordinator(world.Random.Next(cluster.Count)) is { } coordinator
                ? await Answer(coordinator, request with { IsRepeat = mayHaveRun })
                : new ClientProtocol.CommandDone(id, CommandResult.NotDone, CommandFailure.Unreachable, default);
            var done = answer as ClientProtocol.CommandDone;
            if (done?.Result == CommandResult.Done)
            {
                var values = !AnswerCodec.TryRead(done.Answer, out var said) ? null : said is Answer.List list ? list.Items : [said];
                if (said is Answer.Error { Code: "TRYAGAIN" })
                    return [.. counters.Select(key => new CommandCall(key, sent, world.Now, CommandResult.NotDone, null))];
                return [.. counters.Select((key, i) => new CommandCall(key, sent, world.Now, CommandResult.Done, ((Answer.Integer?)values?[i])?.Value))];
            }
            mayHaveRun |= answer is null || done?.Result == CommandResult.Unknown;
            if (world.Now - sent > Patience || done?.Failure is CommandFailure.Forgotten)
                return [.. counters.Select(key => new CommandCall(key, sent, world.Now, mayHaveRun ? CommandResult.Unknown : CommandResult.NotDone, null))];
            await world.Delay(Pause);
        }
    }

    /// <summary>The answer, or null when none comes: the node may have died with the question.</summary>
    private async Task<IWireMessage?> Answer(IActorRef coordinator, IWireMessage request)
    {
        var answer = coordinator.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
        return await Task.WhenAny(answer, world.Delay(Patience)) == answer ? await answer : null;
    }

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"{{counter{number / 2}}}{number % 2}"));
}
