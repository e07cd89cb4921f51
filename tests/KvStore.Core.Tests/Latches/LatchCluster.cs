using KvStore.Core.Identity;
using KvStore.Core.Latches;

namespace KvStore.Core.Tests.Latches;

/// <summary>
/// The tables of several nodes, with ordered links that delay messages at random. No claim expires, so a deadlock leaves one
/// ungranted. A node becomes idle whenever it may.
/// </summary>
internal sealed class LatchCluster
{
    private const int Keys = 5;

    private readonly Random _random;
    private readonly NodeId[] _ids;
    private readonly LatchTable[] _tables;
    private readonly LatchStandby[] _standbys;
    private readonly IdlePeers[] _idlePeers;
    private readonly Dictionary<(int From, int To), Queue<Action>> _links = [];
    private readonly List<Commands> _running = [];
    private readonly int _pauses;
    private int _finished;

    public LatchCluster(int nodes, Random random)
    {
        _random = random;
        _pauses = 1 + random.Next(6);
        _ids = [.. Enumerable.Range(1, nodes).Select(number => new NodeId(1, (ulong)number))];
        _tables = Array.ConvertAll(_ids, id => new LatchTable(id));
        _standbys = Array.ConvertAll(_tables, table => new LatchStandby(table));
        _idlePeers = Array.ConvertAll(_ids, _ => new IdlePeers());
    }

    public void Run(int claims)
    {
        var added = 0;
        while (true)
        {
            List<Action> steps = [.. _links.Values.Where(link => link.Count > 0).Select(Delivery)];
            steps.AddRange(Enumerable.Range(0, _ids.Length).Where(node => _tables[node].HasUpdates).Select(Flushing));
            if (_running.Count > 0) steps.Add(FinishOne);

            // Without pauses in the load, no node would become idle.
            var mayAdd = added < claims && (steps.Count == 0 || _random.Next(_pauses) == 0);
            if (mayAdd) steps.Add(() => Add(_random.Next(_ids.Length), isRun: added++ % 3 > 0));
            if (steps.Count == 0) break;
            steps[_random.Next(steps.Count)]();
            StartGranted();
        }

        Assert.Equal(claims, _finished);
        Assert.All(_tables, table => Assert.Equal(0, table.Runs));

        static Action Delivery(Queue<Action> link) => () => link.Dequeue()();

        Action Flushing(int node) => () => Flush(node);
    }

    private static bool Conflict(LatchKey one, LatchKey other) =>
        one.AsShared() == other.AsShared() && (one.IsExclusive || other.IsExclusive);

    private void Add(int node, bool isRun)
    {
        var commands = new Commands(node, isRun, [.. Enumerable.Range(0, 1 + _random.Next(3)).Select(_ => NextKey())]);
        var kind = isRun ? LatchClaim.Source.Own : LatchClaim.Source.Lone;
        if (_standbys[node].TryDefer(kind, commands.Keys, commands, TimeSpan.Zero)) return;
        if (isRun) _tables[node].AddRun(commands.Keys, commands, TimeSpan.Zero);
        else if (_tables[node].AddLone(commands.Keys, commands, TimeSpan.Zero) is { } claim) Start(commands, claim);
    }

    private LatchKey NextKey() => new((uint)_random.Next(2 * Keys));

    private void Flush(int node)
    {
        var from = _ids[node];
        var claims = _tables[node].Announce([.. _ids.Where(id => id != from)], _idlePeers[node]);
        var released = _tables[node].TakeReleases();
        foreach (var peer in Enumerable.Range(0, _ids.Length).Where(peer => peer != node))
        {
            var grants = _tables[node].TakeGrants(_ids[peer]);
            var idleAt = _standbys[node].ReportIdle(LatchStandby.IdleAfter);
            _links.TryAdd((node, peer), new Queue<Action>());
            _links[(node, peer)].Enqueue(() =>
            {
                _idlePeers[peer].OnUpdate(from, idleAt, claims.AsSpan());
                foreach (var stamp in released) _tables[peer].OnReleased(from, stamp);
                foreach (var stamp in grants) _tables[peer].OnGranted(from, stamp);
                foreach (var claim in claims) _tables[peer].OnAnnounced(from, claim, TimeSpan.Zero);
            });
        }
    }

    private void StartGranted()
    {
        foreach (var standby in _standbys) standby.Resume(TimeSpan.Zero);
        foreach (var table in _tables)
        {
            foreach (var (claim, holders) in table.Granted) holders.ForEach(holder => Start((Commands)holder, claim));
            table.Granted.Clear();
        }
    }

    private void Start(Commands commands, LatchClaim claim)
    {
        Assert.Null(commands.Claim);
        commands.Claim = claim;
        Assert.DoesNotContain(_running, other => other.Claim != claim && commands.ConflictsWith(other));
        _running.Add(commands);
    }

    private void FinishOne()
    {
        var commands = _running[_random.Next(_running.Count)];
        _running.Remove(commands);
        _tables[commands.Node].Release(commands.Claim!);
        _finished++;
    }

    private sealed class Commands(int node, bool isRun, LatchKey[] keys) : ILatchHolder
    {
        public int Node => node;

        public bool IsRun => isRun;

        public LatchKey[] Keys => keys;

        public LatchClaim? Claim { get; set; }

        public bool ConflictsWith(Commands other) =>
            (isRun || other.IsRun) && keys.Any(key => other.Keys.Any(theirs => Conflict(key, theirs)));

        public void OnLatched(LatchClaim claim, IReadOnlyList<ILatchHolder> holders) => throw new NotSupportedException();
    }
}
