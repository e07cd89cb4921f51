using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.SortedRows;
using KvStore.Core.Tests.Checking;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// Sends one request at a time to any member of a <see cref="LogWorld"/>, and repeats it at another until it has a result. It
/// records its <see cref="Transfer"/>s. Some requests instead count a sorted row up, and send its number through the outbox.
/// </summary>
internal sealed class LogClient(LogWorld world, ulong session, List<RegisterCall> history)
{
    public static readonly BucketKey Counter = LogWorld.KeyOf("rows");

    private ulong _sequence;
    private long _lastSeen;
    private long _count;

    public bool IsStopped { get; set; }

    public bool IsIdle { get; private set; }

    public static long CountIn(LogResult? result) =>
        GetRows.ReadReply(result!.Value.EncodedReply())[0] is { } value
            ? long.Parse(Encoding.ASCII.GetString(value))
            : 0;

    public void Next()
    {
        if (IsIdle = IsStopped) return;
        var invoked = world.Now.Ticks;
        var kind = world.Random.Next(10);
        var expected = _lastSeen;
        var added = kind < 3
            ? 0
            : world.Random.Next(1, 500) + ((long)world.Random.Next(500) << 20) + ((long)world.Random.Next(500) << 40);
        if (kind == 9) CountUp();
        else
            Send(new Transfer(added, kind < 6 ? expected : null), result =>
            {
                (_lastSeen, var isChanged) = Transfer.ReadReply(result);
                history.Add(
                    !isChanged ? RegisterCall.Read(invoked, world.Now.Ticks, _lastSeen)
                    : kind < 6 ? RegisterCall.Swap(invoked, world.Now.Ticks, expected, expected + added)
                    : RegisterCall.Add(invoked, world.Now.Ticks, added, _lastSeen));
                Pause();
            });
    }

    private static byte[]? TextOf(long number) => number == 0 ? null : Encoding.ASCII.GetBytes($"{number}");

    private void CountUp() => Send(new GetRows(Counter, [[0]]), read =>
    {
        _count = CountIn(read);
        var write = new WriteRows(
            Counter, [new([0], TextOf(_count))], [new([0], TextOf(_count + 1)), new([1, (byte)(_count % 16)], new byte[40])])
        {
            Deferred = [(OutboxDestination.PartitionKey.Key, new SortedRow(OutboxDestination.SortKey, TextOf(_count + 1)))],
        };
        Send(write, _ => Pause());
    });

    private void Pause() => world.After(world.Delay(TimeSpan.FromMilliseconds(world.Random.Next(15) == 0 ? 2000 : 150)), Next);

    private void Send(IRowFunction function, Action<LogResult> onDone) =>
        Attempt(function, new CallIdentity(new RequestId(session, ++_sequence), Settled: _sequence - 1), onDone);

    private void Attempt(IRowFunction function, CallIdentity identity, Action<LogResult> onDone)
    {
        var isOver = false;
        var members = world.Members;
        // Most requests go to the first member that is up, as the router sends them.
        var node = (world.Random.Next(4) > 0 ? members.FirstOrDefault(member => member.IsUp) : null)
            ?? world.Nodes[world.Random.Next(world.Nodes.Count)];
        world.Transmit(() => node.Call(function, identity, End));
        var patience = world.IsLossy && world.Random.Next(4) == 0 ? TimeSpan.FromMilliseconds(15) : LogWorld.Budget / 2;
        world.After(patience, () => End(new LogResult(RequestResult.Unknown, CommandFailure.Unreachable, null)));

        void End(LogResult result)
        {
            if (isOver) return;
            isOver = true;
            Assert.NotEqual(CommandFailure.Forgotten, result.Failure);
            if (result.Status == RequestResult.Done) onDone(result);
            else
                world.After(
                    world.Delay(TimeSpan.FromMilliseconds(50)),
                    () => Attempt(function,
                        identity with { IsRepeat = identity.IsRepeat || result.Status == RequestResult.Unknown }, onDone));
        }
    }
}
