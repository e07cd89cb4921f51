using KvStore.Core.Announcements;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Announcements;

/// <summary>
/// Three announcers and the subscriptions of node 0, on a network that delays and loses messages. Each node is a replica of all
/// keys, whose state is a rising number.
/// </summary>
internal sealed class AnnouncingCluster
{
    public static readonly BucketKey[] Keys = [.. "abc".Select(name => new BucketKey(BucketName.Default, Key.Of($"k{name}")))];

    private static readonly NodeId[] Ids = [new(1, 1), new(1, 2), new(1, 3)];

    private readonly Random _random;
    private readonly Announcer[] _announcers = new Announcer[3];
    private readonly InterestFilter[] _filters = new InterestFilter[3];
    private readonly Queue<Registration>[] _toNode = [new(), new(), new()];
    private readonly Queue<AnnouncementBatch>[] _fromNode = [new(), new(), new()];
    private readonly ulong[,] _stored = new ulong[3, Keys.Length];
    private readonly bool[] _isCutOff = new bool[3];
    private readonly List<SubscriptionEffect> _effects = [];
    private readonly AnnouncerView _view;
    private ulong _lastVersion;

    public AnnouncingCluster(Random random)
    {
        _random = random;
        _view = new AnnouncerView(Ids, node => !_isCutOff[Array.IndexOf(Ids, node)], _ => false);
        for (var node = 0; node < 3; node++) Restart(node);
    }

    public Subscriptions Subscriptions { get; } = new(Ids[0], lastSession: 0);

    public Action<Announcement> OnChange { get; set; } = _ => { };

    public Action OnMissed { get; set; } = () => { };

    /// <summary>Whether replicas report what they store. The protocol needs it.</summary>
    public bool ReportsStores { get; init; } = true;

    public bool IsSilent => _toNode.All(queue => queue.Count == 0) && _fromNode.All(queue => queue.Count == 0);

    public int AnnouncersInUse => _filters.Count(filter => !filter.IsEmpty);

    /// <summary>Reads two of the three replicas.</summary>
    public ulong Read(int key) => _random.Next(3) is var first ? Math.Max(_stored[first, key], _stored[(first + 1) % 3, key]) : 0;

    /// <summary>Stores a write on two replicas. Its leader may fail before it announces it.</summary>
    public void Write(int key, bool leaderFails = false, AnnouncementKind kind = AnnouncementKind.Written)
    {
        var leader = _random.Next(3);
        var version = ++_lastVersion;
        Store((leader + 1) % 3, key, version);
        Store(leader, key, version);
        if (leaderFails) Restart(leader);
        else if (_filters[leader].MayContain(Keys[key])) _announcers[leader].Announce(new Announcement(Keys[key], kind, version));
        Flush();
    }

    /// <summary>Stores a write with an unknown outcome on one replica.</summary>
    public void WriteUnknown(int key) => Store(_random.Next(3), key, ++_lastVersion);

    /// <summary>Brings every replica up to date, as hints and anti-entropy do.</summary>
    public void Repair(int key)
    {
        var latest = Enumerable.Range(0, 3).Max(node => _stored[node, key]);
        for (var node = 0; node < 3; node++) Store(node, key, latest);
    }

    /// <summary>Delivers a message, or lets time pass, or causes a fault.</summary>
    public void Step(bool hasFaults)
    {
        var node = _random.Next(3);
        switch (_random.Next(hasFaults ? 100 : 94))
        {
            case < 45: DeliverTo(node); break;
            case < 90: DeliverFrom(node); break;
            case < 94 when hasFaults || IsSilent: Tick(); break;
            case 94: _toNode[node].TryDequeue(out _); break;
            case 95 or 96: _fromNode[node].TryDequeue(out _); break;
            case 97: Restart(node); break;
            case > 97 when node > 0:
                _isCutOff[node] = !_isCutOff[node];
                Subscriptions.OnView(_view, _effects);
                break;
        }
        Flush();
    }

    /// <summary>Delivers all messages, with a number of ticks in between.</summary>
    public void Settle(int ticks, bool heals = true)
    {
        if (heals) Array.Clear(_isCutOff);
        for (Flush(); !IsSilent || ticks > 0; Flush())
        {
            if (IsSilent && ticks-- > 0) Tick();
            for (var node = 0; node < 3; node++)
            {
                DeliverTo(node);
                DeliverFrom(node);
            }
        }
    }

    public void Flush()
    {
        var batches = new List<(NodeId To, AnnouncementBatch Batch)>();
        foreach (var announcer in _announcers) announcer.Flush(batches);
        foreach (var (_, batch) in batches) _fromNode[Array.IndexOf(Ids, batch.From)].Enqueue(batch);
        do
        {
            var effects = _effects.ToList();
            _effects.Clear();
            effects.ForEach(Perform);
            Subscriptions.Flush(_view, _effects);
        }
        while (_effects.Count > 0);
    }

    private void Perform(SubscriptionEffect effect)
    {
        if (effect is SubscriptionEffect.Send send) _toNode[Array.IndexOf(Ids, send.To)].Enqueue(send.Registration);
        else if (effect is SubscriptionEffect.Deliver deliver) OnChange(deliver.Announcement);
        else if (effect is SubscriptionEffect.Confirmed confirmed) ((Action)confirmed.Token)();
        else OnMissed();
    }

    private void DeliverTo(int node)
    {
        if (_toNode[node].TryDequeue(out var registration) && !_isCutOff[node]) _announcers[node].OnRegistration(registration);
    }

    private void DeliverFrom(int node)
    {
        if (_fromNode[node].TryDequeue(out var batch) && !_isCutOff[node]) Subscriptions.OnBatch(batch, now: 0, _effects);
    }

    private void Tick()
    {
        foreach (var announcer in _announcers) announcer.OnTick();
        Subscriptions.OnTick(_view, now: 0, _effects);
    }

    private void Store(int node, int key, ulong version)
    {
        if (_stored[node, key] >= version) return;
        _stored[node, key] = version;
        if (ReportsStores && _filters[node].MayContain(Keys[key])) _announcers[node].OnStored(Keys[key], version);
    }

    private void Restart(int node) => _announcers[node] = new Announcer(Ids[node], _filters[node] = new InterestFilter());
}
