using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>A node whose disk fills at any step of its start uses its reserve, or else waits for space.</summary>
public sealed class FullDiskStartSpec
{
    private const string Data = "/data";
    private const string Settings = "kv-store.quorum { n = 1, r = 1, w = 1 }\nkv-store.storage.reserve-bytes = 2 MiB";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_node_restarts_on_a_full_disk_and_serves_reads_and_deletes() =>
        Run(step: 1, trial => trial.RestartInTheReserve(isKilled: true));

    [Fact]
    public void A_node_whose_reserve_does_not_help_waits_for_space() =>
        Run(step: 1, trial => trial.RestartWithoutSpace(isKilled: true));

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_uses_the_reserve_at_every_step(bool isKilled) =>
        AtEveryStep(trial => trial.RestartInTheReserve(isKilled));

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_waits_for_space_at_every_step(bool isKilled) =>
        AtEveryStep(trial => trial.RestartWithoutSpace(isKilled));

    [Fact]
    [Trait("Run", "Release")]
    public void A_founder_waits_for_space_at_every_step() => AtEveryStep(trial => trial.Found());

    [Fact]
    [Trait("Run", "Release")]
    public void A_joining_node_waits_for_space_at_every_step() => AtEveryStep(trial => trial.Join());

    [Fact]
    [Trait("Run", "Release")]
    public void A_node_that_waits_for_space_can_be_stopped_at_every_step() => AtEveryStep(trial => trial.StopWhileWaiting());

    [Fact]
    [Trait("Run", "Release")]
    public void A_discarded_end_of_the_log_is_remembered_at_every_step() => AtEveryStep(trial => trial.RestartWithTornLog());

    [Fact]
    public void A_node_without_space_for_its_marker_stops_at_once() => Run(step: 1, trial => trial.StopWithoutSpace());

    private static void AtEveryStep(Func<Trial, Task> script)
    {
        var step = 1;
        while (Run(step, script)) step++;
        Assert.InRange(step, 8, 200);
    }

    /// <summary>Returns whether the script has reached the step.</summary>
    private static bool Run(int step, Func<Trial, Task> script)
    {
        using var world = new World(new SimulationOptions { ReplayLine = $"the disk is full from step {step}" });
        var trial = new Trial(world, step);
        world.Run(() => script(trial));
        return trial.HasFilled;
    }

    /// <summary>A cluster of one node, and a disk that fills at a chosen file operation.</summary>
    private sealed class Trial
    {
        private readonly World _world;
        private readonly SimulatedCluster _cluster;
        private int _stepsLeft;
        private int _victim;
        private Action? _fill;
        private bool _refusesAll;
        private ulong _requests;

        public Trial(World world, int step)
        {
            _world = world;
            _stepsLeft = step;
            _cluster = new SimulatedCluster(world, nodes: 1, Settings)
            {
                WrapFiles = (node, files) => new FaultyFileSystem(files) { Plan = call => FaultOf(node, call) },
            };
        }

        public bool HasFilled { get; private set; }

        public async Task RestartInTheReserve(bool isKilled)
        {
            await WriteAndStop(isKilled);
            var files = _cluster.Files(0);
            _fill = () => files.CapacityBytes -= files.FreeBytes(Data);
            await Finish(_cluster.Start(0));
            _fill = null;
            Assert.True(await Exists("deleted"));
            Assert.Equal(RequestResult.Done, await Put("deleted", value: null));

            await _cluster.Stop(0);
            await Finish(_cluster.Start(0));
            Assert.True(_cluster.Node(0)!.Disk.Data.IsUnbroken);
            Assert.False(await Exists("deleted"));
            files.CapacityBytes = long.MaxValue;
            await CheckServes();
        }

        public async Task RestartWithoutSpace(bool isKilled)
        {
            await WriteAndStop(isKilled);
            await StartWithoutSpace(() => _cluster.Start(0));
            await CheckServes();
            Assert.DoesNotContain(_cluster.Files(0).List(Data), name => name.EndsWith(".tmp", StringComparison.Ordinal));
        }

        public async Task RestartWithTornLog()
        {
            await WriteAndStop(isKilled: true);
            var files = _cluster.Files(0);
            var log = files.List(Data).Where(name => name.EndsWith(".log", StringComparison.Ordinal))
                .Select(name => $"{Data}/{name}").Order(StringComparer.Ordinal).First();
            var bytes = new byte[files.LengthOf(log)];
            using (var file = files.OpenRead(log)) file.Read(0, bytes);
            bytes[bytes.AsSpan().LastIndexOfAnyExcept((byte)0)] ^= 0xFF;
            files.Put(log, bytes);
            await StartWithoutSpace(() => _cluster.Start(0));
            Assert.True(_cluster.Node(0)!.Disk.HasDiscardedTail);
        }

        public async Task Found()
        {
            await StartWithoutSpace(_cluster.StartAll);
            await _world.Delay(2 * Second);
            Assert.Equal(RequestResult.Done, await Put("kept", [1]));
            await CheckServes();
        }

        public async Task Join()
        {
            await _cluster.StartAll();
            Assert.Equal(RequestResult.Done, await Put("kept", [1]));
            _victim = 1;
            await StartWithoutSpace(async () =>
            {
                _cluster.Add();
                await _cluster.CommitStaged(0, ring => ring.Members.Length == 2);
                while (_cluster.Node(1) is null) await _world.Delay(Second / 100);
            });
            Assert.Equal(_cluster.Ring(0)!.Cluster, _cluster.Node(1)!.Disk.Data.Identity.Cluster);
            Assert.True(await Exists("kept"));
        }

        public async Task StopWhileWaiting()
        {
            await WriteAndStop(isKilled: true);
            var start = await BeginWithoutSpace(() => _cluster.Start(0));
            var isWaiting = !start.IsCompletedSuccessfully;
            await Finish(_cluster.Stop(0));
            if (isWaiting) await Assert.ThrowsAsync<NodeStoppedException>(() => Finish(start));
            _refusesAll = false;
            await Finish(_cluster.Start(0));
            await CheckServes();
        }

        public async Task StopWithoutSpace()
        {
            await _cluster.StartAll();
            Assert.Equal(RequestResult.Done, await Put("kept", [1]));
            var began = _world.Now;
            // Every earlier write of the stop has found room.
            _cluster.Machine(0).Process.Observer = message => _refusesAll |= message is StorageProtocol.CloseDisk;
            await Finish(_cluster.Stop(0));
            Assert.InRange(_world.Now - began, TimeSpan.Zero, 3 * Second);
            _refusesAll = false;
            await Finish(_cluster.Start(0));
            Assert.False(_cluster.Node(0)!.Disk.Data.IsUnbroken);
            await CheckServes();
        }

        private Fault FaultOf(int node, FileCall call)
        {
            var needsSpace = call.Operation is FileOperation.Create or FileOperation.CreateDirectory or FileOperation.Write
                or FileOperation.Allocate or FileOperation.Rename or FileOperation.Link;
            if (node != _victim || !needsSpace) return Fault.None;
            if (_fill is not null) _stepsLeft--;
            if (_stepsLeft == 0 && !HasFilled)
            {
                HasFilled = true;
                _fill!();
            }
            return _refusesAll ? Fault.NoSpace : Fault.None;
        }

        private async Task WriteAndStop(bool isKilled)
        {
            await _cluster.StartAll();
            Assert.Equal(RequestResult.Done, await Put("kept", [1]));
            Assert.Equal(RequestResult.Done, await Put("deleted", [2]));
            if (isKilled) _cluster.Crash(0, CrashKind.Reset);
            else await _cluster.Stop(0);
        }

        /// <summary>Another program takes whatever the node frees. Returns the start, when it has ended or is waiting.</summary>
        private async Task<Task> BeginWithoutSpace(Func<Task> begin)
        {
            _fill = () => _refusesAll = true;
            var start = begin();
            while (!HasFilled && !start.IsCompleted) await _world.Delay(Second / 100);
            _fill = null;
            if (HasFilled) await _world.Delay(3 * Second);
            return start;
        }

        private async Task StartWithoutSpace(Func<Task> begin)
        {
            var start = await BeginWithoutSpace(begin);
            _refusesAll = false;
            await Finish(start);
        }

        private async Task Finish(Task task)
        {
            Assert.Same(task, await Task.WhenAny(task, _world.Delay(30 * Second)));
            await task;
        }

        private async Task CheckServes()
        {
            Assert.True(await Exists("kept"));
            await _world.Delay(2 * Second);
            Assert.Equal(RequestResult.Done, await Put("new", [3]));
        }

        private async Task<bool> Exists(string key)
        {
            var get = new ClientProtocol.Get(new RequestId(9, ++_requests), KeyOf(key), 3 * Second);
            var done = await _cluster.Coordinator(0)!.Ask<ClientProtocol.GetDone>(get, Timeout.InfiniteTimeSpan);
            Assert.Equal(GetResult.Done, done.Result);
            return done.State.Siblings.ToArray().Any(sibling => !sibling.IsTombstone);
        }

        private async Task<RequestResult> Put(string key, byte[]? value)
        {
            ReadOnlyMemory<byte>? bytes = null;
            if (value is not null) bytes = value;
            var put = new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(key), bytes, 3 * Second);
            return (await _cluster.Coordinator(0)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan)).Result;
        }

        private static BucketKey KeyOf(string key) => new(BucketName.Default, Key.Of(key));
    }
}
