using System.Text;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Backups.Restore;
using KvStore.Core.Accounts;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Restoring;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Upgrade.Rings;
using KvStore.Wire;

namespace KvStore.Cli.Backups;

/// <summary>Follows three disks into object storage in memory, plans a physical restore, and builds the directories.</summary>
public sealed class PhysicalPlanSpec : IAsyncLifetime, IDisposable
{
    private static readonly byte[] ValueKey = DataKeys.State(default, new BucketKey(BucketName.Default, Key.Of("value")));

    private readonly MemoryObjects _objects = new();
    private readonly MemoryFileSystem _disk = new() { HasWindowsRules = true };
    private readonly FollowedCluster _cluster;

    public PhysicalPlanSpec() => _cluster = new FollowedCluster(_objects);

    private EngineOptions Engine => new() { FileSystem = _disk, MemtableBytes = 64 << 10, ReserveBytes = 0 };

    public async Task InitializeAsync()
    {
        _cluster.Decide(_cluster.Ring.Next(), _cluster.Nodes);
        await _cluster.Round("base", rounds: 2);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task All_nodes_restore_the_planned_cut_although_the_backup_advances()
    {
        var plan = await PlanOf(await _cluster.Round("planned"));
        for (var node = 0; node < 3; node++)
        {
            await _cluster.Round("later");
            using var data = await Restore(plan, node);
            Assert.Equal("planned", ValueIn(data));
        }
    }

    [Fact]
    public async Task An_unfinished_directory_does_not_open_and_the_next_attempt_keeps_its_tables()
    {
        await _cluster.Round(new string('x', 200_000));
        var plan = await PlanOf(await _cluster.Round("last"));
        var chunk = plan.Nodes[0].Chunks[^1].Name;
        Assert.True(_objects.All.TryRemove(chunk, out var bytes));
        await Assert.ThrowsAsync<BackupException>(() => Restore(plan, 0));

        Assert.Contains("unfinished restore", Assert.Throws<DataSetException>(() => Open(0)).Message, StringComparison.Ordinal);

        _objects.All[chunk] = bytes;
        foreach (var table in plan.Nodes[0].Base.Files.Where(file => CheckpointStore.IsTable(file.Name)))
            _objects.Delete(table.ObjectName);
        using var data = await Restore(plan, 0);
        Assert.Equal("last", ValueIn(data));
    }

    [Fact]
    public async Task A_damaged_table_stops_the_restore_and_the_next_attempt_fetches_it_again()
    {
        var plan = await PlanOf(await _cluster.Round("last"));
        var table = plan.Nodes[0].Base.Files.First(file => CheckpointStore.IsTable(file.Name));
        var intact = _cluster.Folder.ReadVerified(table.ObjectName, table.Sha256);
        _objects.Put(table.ObjectName, [(byte)~intact[0], .. intact[1..]]);

        var refusal = await Assert.ThrowsAsync<BackupException>(() => Restore(plan, 0));
        Assert.Contains($"{table.ObjectName} is damaged", refusal.Message, StringComparison.Ordinal);

        _objects.Put(table.ObjectName, intact);
        using var data = await Restore(plan, 0);
        Assert.Equal("last", ValueIn(data));
    }

    [Fact]
    public async Task A_directory_without_its_first_file_does_not_open_as_an_empty_node()
    {
        var plan = await PlanOf(await _cluster.Round("v"));
        foreach (var file in plan.Nodes[0].Base.Files) _objects.Delete(file.ObjectName);

        await Assert.ThrowsAsync<BackupException>(() => Restore(plan, 0));

        Assert.Throws<DataSetException>(() => Open(0));
    }

    [Fact]
    public async Task A_restored_directory_keeps_its_later_writes()
    {
        var plan = await PlanOf(await _cluster.Round("saved"));
        using (var first = await Restore(plan, 0)) first.Store.Put(ValueKey, "new"u8);

        using var second = await Restore(plan, 0);

        Assert.Equal("new", ValueIn(second));
    }

    [Fact]
    public async Task The_entries_of_the_name_and_due_indexes_are_replayed()
    {
        byte[][] entries = [[.. DataKeys.Names(default), 1], [.. DataKeys.DueIndex(default), 1]];
        foreach (var entry in entries) _cluster.Nodes[0].Data.Store.Put(entry, []);

        using var data = await Restore(await PlanOf(await _cluster.Round("v")), 0);

        Assert.All(entries, entry => Assert.NotNull(data.Store.Get(entry)));
    }

    [Fact]
    public async Task A_directory_has_no_tie_to_the_original_cluster()
    {
        var original = _cluster.Nodes[0].Data;
        original.Store.Put(DataKeys.PeerStart(_cluster.Nodes[1].Id), [1]);
        original.Store.Put(DataKeys.PeerPositions, [1]);
        original.MarkCleanStop();
        await _cluster.Round("u", rounds: 3);
        Assert.NotEmpty(original.Followers.All);
        var time = await _cluster.Round("v");

        using var data = await Restore(await PlanOf(time), 0);

        Assert.Equal(original.Identity.Node, data.Identity.Node);
        Assert.NotEqual(original.Identity.DataSet, data.Identity.DataSet);
        Assert.True(RestoredRing.IsRestored(data.Identity.Cluster));
        Assert.False(RestoredRing.IsRestored(original.Identity.Cluster));
        Assert.NotEqual(data.Identity.Cluster, WireCodec.DecodeRing((await PlanOf(time)).Ring).Cluster);
        Assert.Null(StoredRings.NewestIn(data.Store));
        Assert.Empty(data.PeerStarts());
        Assert.Null(data.Store.Get(DataKeys.PeerPositions));
        Assert.Empty(data.Followers.All);
        Assert.False(data.IsUnbroken);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_context_of_the_original_is_refused_despite_the_same_secret(bool hasIdentity)
    {
        var own = _cluster.Nodes[0].Data.Identity;
        if (hasIdentity)
            _cluster.Decide(_cluster.Ring.Next(level: ClusterVersion.V6).WithIdentity([own.DataSet]), _cluster.Nodes);
        var key = new BucketKey(BucketName.Default, Key.Of("k"));
        var context = new CausalContext(VersionVector.Of(new Dot(new Incarnation(own.Node, 1), 9)), new HybridTimestamp(9));
        var token = CodecOf(_cluster.Ring, own).Seal(key, context);

        using var data = await Restore(await PlanOf(await _cluster.Round("v")), 0);

        var restored = CodecOf(WireCodec.DecodeRing(data.FirstRing!), data.Identity);
        Assert.False(restored.TryOpen(key, token, out _, out _));
        Assert.True(restored.TryOpen(key, restored.Seal(key, context), out _, out _));

        static CausalContextCodec CodecOf(Ring ring, IdentityRecord node) => Node.Calls.ContextSigner.Of(
            new("kv", ring.PartitionCount, [], "the same secret in both"), ring,
            new ClusterIdentity(() => ring, node.Node, node.DataSet, _ => null));
    }

    [Fact]
    public async Task The_ring_is_the_newest_of_the_cut_and_its_accounts_are_listed()
    {
        var accounts = new AccountCatalogue([new Account("former-admin", Rights.All)], []);
        _cluster.Decide(_cluster.Ring.Next(accounts: accounts), [_cluster.Nodes[2]]);
        var time = await _cluster.Round("v");
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        _cluster.Decide(_cluster.Ring.Next(accounts: AccountCatalogue.Empty), _cluster.Nodes);
        await _cluster.Round("w");
        var survey = await Survey(time);
        var plan = survey.PlanAt(["a:1", "b:1", "c:1"]);
        using var output = new StringWriter();

        PhysicalPlanning.Show(survey, plan, output);

        Assert.Matches("(?s)former-admin.*will work again", $"{output}");
        var ring = WireCodec.DecodeRing(plan.Ring);
        Assert.Equal(survey.Saved.Epoch.Next().Next(), ring.Epoch);
        Assert.Equal(ring.Epoch, ring.Next().StrongEpochs.Restored);
        Assert.Equal(0, ring.Rewinds.Count);
    }

    [Fact]
    public async Task One_damaged_copy_is_a_lost_node_and_two_are_refused()
    {
        var time = await _cluster.Round("v");
        var copies = (await Survey(time)).Copies;
        _objects.Delete(copies[0].Chunks[^1].Name);

        Assert.Contains("lost node", Assert.Single((await Survey(time)).Warnings), StringComparison.Ordinal);
        var ring = WireCodec.DecodeRing((await PlanOf(time)).Ring);
        Assert.Equal(["127.0.0.1:0", "a:1", "b:1"], ring.Members.Select(member => member.Address));

        _objects.Delete(copies[1].Chunks[^1].Name);
        var refusal = await Assert.ThrowsAsync<BackupException>(() => Survey(time));
        Assert.Contains("only 1 of 3 nodes", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_in_object_storage_is_downloaded_only_when_it_is_read()
    {
        var store = _cluster.Nodes[0].Data.Store;
        store.Flush();
        store.Put(ValueKey, Encoding.UTF8.GetBytes(new Random(1).GetHexString(30_000)));
        store.Flush();
        var copy = (await _cluster.BackUpOnce()).Manifest.Copies[0];
        var scratch = new MemoryFileSystem();
        scratch.CreateDirectory("/scratch");

        using var opened = CheckpointStore.Open("/copy", new OnDemandCopy(_cluster.Folder, copy, new(scratch, "/scratch")));

        Assert.DoesNotContain(copy.Files.MaxBy(file => file.Bytes)!.StoredAs, scratch.List("/scratch"));
        Assert.Equal(30_000, opened.Get(ValueKey)!.Length);
    }

    [Fact]
    public void Only_a_large_backup_with_a_cut_gets_the_hint()
    {
        var small = _cluster.Folder.Read();
        var copies = small.Copies.Select(copy => copy with { Files = [copy.Files[0] with { Bytes = 1 << 30 }] });
        var large = small with { Copies = [.. copies] };

        Assert.Contains("--write-plan", RestoreAdvice.FasterWay(ChosenCut.Of(large)), StringComparison.Ordinal);
        Assert.Null(RestoreAdvice.FasterWay(ChosenCut.Of(small)));
        Assert.Null(RestoreAdvice.FasterWay(ChosenCut.Of(large with { Cut = null })));
    }

    private static string ValueIn(DataSet data) => Encoding.UTF8.GetString(data.Store.Get(ValueKey)!);

    private Task<PhysicalSurvey> Survey(DateTimeOffset time) => PhysicalPlanning.Survey(
        _cluster.Folder, ChosenCut.Of(_cluster.Folder, _cluster.Stored, time), scratchParent: null, CancellationToken.None);

    private async Task<PhysicalPlan> PlanOf(DateTimeOffset time) =>
        ManifestFile.ReadPlan("plan", ManifestFile.Write((await Survey(time)).PlanAt(["a:1", "b:1", "c:1"])));

    private async Task<DataSet> Restore(PhysicalPlan plan, int node)
    {
        await new DirectoryRestore(_cluster.Folder, plan, $"/{node}", Engine).Run(plan.Nodes[node], 77, CancellationToken.None);
        return Open(node);
    }

    private DataSet Open(int node) => DataSet.Open($"/{node}", Engine, NodeId.None, new NodeId(9, 9), freshBits: 9);
}
