using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Objects;

/// <summary>
/// Clients that use hashes, lists, sets, sorted sets, counters and streams, in a merging bucket and in a strong bucket. Most
/// commands run in a transaction with a read of their key, which shows exactly what they removed.
/// </summary>
internal sealed class ObjectClients(World world, SimulatedCluster cluster, bool isSloppy, bool hasDeletes)
{
    /// <summary>The bucket of the mergeable objects.</summary>
    public static readonly BucketName Bucket = BucketName.Create("objects");

    private const int Fewest = 25, Most = 150;
    private const string Mixed = "{m}mixed", Spare = "{m}spare";

    private static readonly string[][] OnAnyType =
    [
        ["SET", Mixed, "7"], ["PEXPIRE", Mixed, "300"], ["PEXPIRE", Mixed, "3000"], ["PERSIST", Mixed],
        ["COPY", Mixed, Spare, "REPLACE"], ["RENAME", Spare, Mixed], ["LMOVE", Mixed, Spare, "LEFT", "RIGHT"],
    ];

    private readonly ObjectKey[] _lasting = KeysOf(world, Bucket, type => $"{{a}}{type}", deletes: 0);
    private readonly ObjectKey[] _deleted = KeysOf(world, Bucket, type => $"{{b}}{type}", deletes: 0.12);
    private readonly ObjectKey[] _strong = KeysOf(world, RegisterClients.Bucket, type => $"{type}", deletes: 0.1);
    private readonly ObjectKey[] _mixed = KeysOf(world, Bucket, _ => Mixed, deletes: 0.1);
    private readonly StreamClients _streams = new(world, cluster, Bucket);
    private readonly StreamClients _strongStreams = new(world, cluster, RegisterClients.Bucket);
    private readonly List<ObjectCall> _history = [];
    private ulong _lastSession = 2000;

    public async Task Fill()
    {
        var session = NewSession();
        for (var i = 0; i < Fewest; i++) await Change(session, Any([_lasting, _deleted]));
    }

    /// <summary>Runs the clients until the faults end.</summary>
    public Task Run(Task faults) => Task.WhenAll(
        new[] { _lasting, _lasting, _deleted, _deleted, _strong, _strong }
            .Select(keys => Repeat(faults, session => Change(session, keys))).Concat([Repeat(faults, Mix), Repeat(faults, Mix)])
            .Concat([_streams.Run(faults, NewSession), _strongStreams.Run(faults, NewSession)]));

    /// <summary>Reads every key after all faults are healed, and checks all replies.</summary>
    public async Task<IReadOnlyList<string>> Check()
    {
        var violations = new List<string>();
        var healed = world.Now;
        var session = NewSession();
        foreach (var key in _lasting.Concat(_deleted).Concat(_strong))
        {
            await Send(session, [(key, new ObjectChange())], reads: true);
            if (_history[^1].Found is null) violations.Add($"{key.Name} can't be read in the end");
        }
        var calls = _history.ToLookup(call => call.Key.Bucket);
        violations.AddRange(
            from bucket in calls
            where !bucket.Any(call => call.Type != ObjectType.Bytes && call.Added.Length > 0)
            select $"no object of {bucket.Key} was changed");
        violations.AddRange(ObjectChecker.Check(calls[Bucket], isSloppy ? healed : TimeSpan.Zero, cluster.Flushes));
        if (!cluster.HasLostVotes) violations.AddRange(StrongObjectChecker.Check(calls[RegisterClients.Bucket]));
        violations.AddRange(await _streams.Check(session));
        if (!cluster.HasLostVotes) violations.AddRange(await _strongStreams.Check(session));
        return violations;
    }

    private static ObjectKey[] KeysOf(World world, BucketName bucket, Func<ObjectType, string> name, double deletes) =>
        [.. Enum.GetValues<ObjectType>().Where(type => type < ObjectType.Stream)
            .Select(type => new ObjectKey(world.Random, bucket, name(type), type, deletes))];

    private CommandSession NewSession() => new(world, cluster, ++_lastSession);

    private async Task Repeat(Task faults, Func<CommandSession, Task> step)
    {
        var session = NewSession();
        for (var i = 0; i < (faults.IsCompleted ? Fewest : Most); i++)
        {
            await step(session);
            await world.Delay(
                world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(world.Random.Chance(0.5) ? 10 : 1000)));
        }
    }

    private Task Change(CommandSession session, ObjectKey[] keys)
    {
        ObjectKey[] drawn = keys != _strong && world.Random.Chance(0.25) ? [Any(keys), Any(keys)] : [Any(keys)];
        (ObjectKey Key, ObjectChange Change)[] steps =
            [.. drawn.Distinct().Where(key => key.RestsUntil <= world.Now).Select(key => (key, key.Draw()))];
        foreach (var (key, _) in steps.Where(step => hasDeletes && step.Change.Words is ["DEL", _]))
            key.RestsUntil = world.Now + world.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(25));
        return steps.Length == 0
            ? Task.CompletedTask
            : Send(session, steps, reads: steps.Any(step => step.Change.Adds is []) || world.Random.Chance(0.5));
    }

    /// <summary>
    /// Changes the type of one key, expires it and copies it. Only the final state on its primaries is checked, not the replies.
    /// </summary>
    private async Task Mix(CommandSession session)
    {
        var words = world.Random.Chance(0.25) ? Any(OnAnyType) : Any(_mixed).Draw().Words;
        if (words is not [_, var key, ..]) return;
        await session.Send(new BucketKey(Bucket, Key.Of(key)), world.Random.Chance(0.25) ? [["DEL", key], words] : [words]);
    }

    private async Task Send(CommandSession session, (ObjectKey Key, ObjectChange Change)[] steps, bool reads)
    {
        var sent = world.Now;
        string[][] commands =
        [
            .. steps.Where(_ => reads).Select(step => step.Key.Read),
            .. steps.Select(step => step.Change.Words).Where(words => words is not []),
        ];
        var (result, answers) = await session.Send(steps[0].Key.Name, commands);
        if (answers?.OfType<Reply.Error>().FirstOrDefault() is { } error)
        {
            if (!error.Text.Contains("updated", StringComparison.Ordinal))
                throw world.Failed($"{steps[0].Key.Name} has answered {error}");
            result = RequestResult.NotDone;
            answers = null;
        }
        foreach (var (i, (key, change)) in steps.Index())
        {
            var found = reads && answers is not null ? key.OnFound(CommandSession.TextsOf(answers[i])) : null;
            _history.Add(new ObjectCall(key.Name, key.Type, change, sent, world.Now, result, found));
        }
    }

    private T Any<T>(T[] among) => among[world.Random.Next(among.Length)];
}
