using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Announcements.AnnouncingCluster;

namespace KvStore.Core.Tests.Announcements;

/// <summary>Runs a cache and blocked commands on an <see cref="AnnouncingCluster"/>, with seeded faults.</summary>
public sealed class AnnouncementModelSpec
{
    private static readonly object Reader = new();

    [Fact]
    public void No_cache_stays_stale_whatever_changes_its_keys() =>
        Seeds.Run(0, 200, fresh: 20_000, seed => Assert.False(EndsStale(seed, reportsStores: true)));

    [Fact]
    public void The_announcements_of_leaders_alone_would_leave_caches_stale() =>
        Assert.Contains(Enumerable.Range(0, 200), seed => EndsStale(seed, reportsStores: false));

    [Fact]
    public void No_command_sleeps_beside_an_element_even_without_periodic_looks()
    {
        Seeds.Run(0, 200, fresh: 20_000, seed =>
        {
            var queues = new Queues(new Random(seed));
            for (var step = 0; step < 300; step++) queues.Step(hasFaults: seed % 2 == 0);
            Assert.True(queues.SettleAndCheck());
        });
    }

    [Fact]
    public void Without_faults_a_change_is_delivered_once_although_three_replicas_store_it()
    {
        var random = new Random(1);
        var changes = new List<Announcement>();
        var cluster = new AnnouncingCluster(random) { OnChange = changes.Add, OnMissed = () => Assert.Fail("Nothing was lost.") };
        cluster.Subscriptions.Add(Reader, Interest.InPrefix(BucketName.Default, "k"u8.ToArray()));
        cluster.Settle(ticks: 0);
        for (var write = 0; write < 200; write++)
        {
            cluster.Write(write % 3);
            cluster.Repair(write % 3);
            for (var step = random.Next(30); step > 0; step--) cluster.Step(hasFaults: false);
        }
        cluster.Settle(ticks: 4);
        Assert.Equal(Enumerable.Range(1, 200), changes.Select(change => (int)change.Version).Order());
    }

    [Fact]
    public void Nothing_remains_and_nothing_is_sent_after_the_last_reader_has_left()
    {
        var cluster = new AnnouncingCluster(new Random(1));
        cluster.Subscriptions.Add(Reader, Interest.In(Keys[0]));
        cluster.Settle(ticks: 1);
        Assert.Equal(3, cluster.AnnouncersInUse);
        cluster.Subscriptions.Remove(Reader, Interest.In(Keys[0]));
        cluster.Settle(ticks: 1);
        cluster.Write(0);
        Assert.Equal((0, true, true), (cluster.AnnouncersInUse, cluster.Subscriptions.IsIdle, cluster.IsSilent));
    }

    [Fact]
    public void Interests_that_fill_many_messages_are_confirmed_only_when_all_are_in_force()
    {
        var cluster = new AnnouncingCluster(new Random(1));
        var changes = new List<Announcement>();
        for (var i = 0; i < 5000; i++) cluster.Subscriptions.Add(Reader, Interest.In(Keys[0] with { Key = Key.Of($"{i}") }));
        cluster.Subscriptions.Add(Reader, Interest.In(Keys[1]));
        cluster.OnChange = changes.Add;
        cluster.Subscriptions.Confirm(new Action(() => cluster.Write(1)));
        cluster.Settle(ticks: 0);
        Assert.Equal(Keys[1], Assert.Single(changes).Key);
    }

    [Fact]
    public void The_periodic_looks_are_limited_and_reach_every_key_in_turn()
    {
        var queues = new WaitQueues();
        var keys = 10 * WaitQueues.LooksPerTick;
        for (var i = 0; i < 3 * keys; i++)
            queues.TryAdd(new Waiter([new WaitTarget(Keys[0] with { Key = Key.Of($"{i % keys}") }, "list", WaitKind.Pop)]));
        for (var tick = 1; tick <= 10; tick++)
        {
            queues.OnTick();
            Assert.Equal(tick * WaitQueues.LooksPerTick, queues.Woken.Count);
        }
        Assert.Equal(keys, queues.Woken.Select(waiter => waiter.Targets[0].Key).Distinct().Count());
    }

    private static bool EndsStale(int seed, bool reportsStores)
    {
        var random = new Random(seed);
        var cluster = new AnnouncingCluster(random) { ReportsStores = reportsStores };
        // An entry is null until its interest is confirmed.
        var cache = new Dictionary<BucketKey, ulong?[]>();
        cluster.OnChange = change => Drop(change.Key);
        cluster.OnMissed = () => Array.ForEach(Keys, Drop);
        for (var step = 0; step < 300; step++)
        {
            var key = random.Next(Keys.Length);
            switch (random.Next(40))
            {
                case 0: cluster.Write(key, leaderFails: random.Next(4) == 0); break;
                case 1: cluster.WriteUnknown(key); break;
                case 2: cluster.Repair(key); break;
                case < 10 when cache.TryAdd(Keys[key], [null]):
                    var entry = cache[Keys[key]];
                    cluster.Subscriptions.Add(Reader, Interest.In(Keys[key]));
                    cluster.Subscriptions.Confirm(new Action(() => entry[0] = cluster.Read(key)));
                    break;
            }
            cluster.Step(hasFaults: step < seed % 300);
        }
        for (var key = 0; key < Keys.Length; key++) cluster.Repair(key);
        cluster.Settle(ticks: 12);
        return cache.Any(cached => cached.Value[0] != cluster.Read(Array.IndexOf(Keys, cached.Key)));

        void Drop(BucketKey key)
        {
            if (cache.Remove(key)) cluster.Subscriptions.Remove(Reader, Interest.In(key));
        }
    }

    /// <summary>Lists, and commands whose looks begin, reach the leader and end in separate steps.</summary>
    private sealed class Queues
    {
        private readonly Random _random;
        private readonly AnnouncingCluster _cluster;
        private readonly WaitQueues _queues = new();
        private readonly List<Command> _commands = [];
        private readonly int[] _lengths = new int[Keys.Length];
        private int _pushed, _served;

        public Queues(Random random)
        {
            _random = random;
            _cluster = new AnnouncingCluster(random);
            _cluster.OnChange = change => _queues.OnChange(change.Key, change.Kind);
            _cluster.OnMissed = _queues.OnMissed;
        }

        public void Step(bool hasFaults)
        {
            var key = _random.Next(Keys.Length);
            switch (_random.Next(30))
            {
                case 0: Push(key, _random.Next(1, 4), _random.Next(hasFaults ? 5 : 3)); break;
                case 1 or 2: Arrive([.. new[] { key, _random.Next(Keys.Length) }.Take(_random.Next(1, 3))]); break;
                case 3 when _commands.Count > 0: _commands[_random.Next(_commands.Count)].HasTimedOut = true; break;
                case < 20 when _commands.Count > 0: Advance(_commands[_random.Next(_commands.Count)]); break;
            }
            _cluster.Step(hasFaults);
        }

        public bool SettleAndCheck()
        {
            do _cluster.Settle(ticks: 8);
            while (_commands.ToList().FindAll(Advance).Count > 0);
            return _pushed == _served + _lengths.Sum() && _commands.All(command => command.Keys.All(key => _lengths[key] == 0));
        }

        private void Push(int key, int count, int way)
        {
            _lengths[key] = _lengths[key] + count;
            _pushed += count;
            if (way < 4) _cluster.Write(key, leaderFails: way == 3);
            else
            {
                _cluster.WriteUnknown(key);
                _cluster.Repair(key);
            }
        }

        private void Arrive(int[] keys)
        {
            _commands.Add(new Command(keys) { Looking = keys });
            Assert.True(_queues.TryAdd(_commands[^1]));
            foreach (var (key, _) in _queues.Registrations)
            {
                _cluster.Subscriptions.Add(Reader, Interest.In(key));
                _cluster.Subscriptions.Confirm(new Action(() => _queues.OnRegistered(key)));
            }
            _queues.Registrations.Clear();
        }

        /// <summary>Returns false if the command is asleep. It wakes only if it is in the list of the woken.</summary>
        private bool Advance(Command command)
        {
            if (command.Looking is { } keys)
            {
                command.Looking = null;
                command.HasElement = false;
                if (keys.FirstOrDefault(key => _lengths[key] > 0, -1) is < 0) return true;
                var found = keys.First(key => _lengths[key] > 0);
                command.HasElement = true;
                _cluster.Write(found, kind: --_lengths[found] > 0 ? AnnouncementKind.Written : AnnouncementKind.Deleted);
            }
            else if (command.HasElement == true || (command.HasTimedOut && command.HasElement is null))
            {
                _served += command.HasElement == true ? 1 : 0;
                _commands.Remove(command);
                _queues.Remove(command);
            }
            else if (command.HasElement == false)
            {
                WaitQueues.OnNothingFound(command);
                command.HasElement = null;
            }
            else if (_queues.Woken.RemoveAll(woken => woken == command) == 0) return false;
            else if (WaitQueues.BeginLook(command))
                command.Looking = [.. command.Keys.Where((_, i) => command.Taken[i] != WakeUp.None)];
            return true;
        }
    }

    private sealed class Command(int[] keys)
        : Waiter([.. keys.Select(key => new WaitTarget(AnnouncingCluster.Keys[key], "list", WaitKind.Pop))])
    {
        public int[] Keys => keys;

        /// <summary>The keys of a look that is on its way to the leader.</summary>
        public int[]? Looking { get; set; }

        /// <summary>The result of a look that is on its way back.</summary>
        public bool? HasElement { get; set; }

        public bool HasTimedOut { get; set; }
    }
}
