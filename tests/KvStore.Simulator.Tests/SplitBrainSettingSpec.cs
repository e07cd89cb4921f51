using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.Backups.Full;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Follows a bucket's split-brain protection through changes, upgrades, messages, backups and restores.</summary>
public sealed class SplitBrainSettingSpec
{
    private static readonly BucketName Jobs = BucketName.Create("jobs");
    private static readonly BucketChange.Create Create = new(Jobs, BucketPolicy.Siblings, Quorum.Default);
    private static readonly BucketChange.Alter Alter = new(Jobs, Quorum.Default, TimeSpan.FromHours(1));

    private static readonly Ring Upgraded = RingPlanner
        .Create(new ClusterId(1, 2), [.. Enumerable.Range(1, 3).Select(i => RingMember.Of(new((ulong)i, 1), $"h:{i}"))], 64)
        .Next(level: ClusterVersion.V6);

    private static readonly Ring New = After(Upgraded, Alter with { Name = BucketName.Default, SplitBrainProtection = true });

    [Fact]
    public void At_version_6_only_a_new_bucket_starts_with_it()
    {
        Assert.True(IsProtected(After(Upgraded, Create)));
        Assert.False(IsProtected(After(Upgraded, Create with { SplitBrainProtection = false })));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Other_changes_keep_it_and_databases_inherit_it(bool isOn)
    {
        var ring = After(isOn ? New : Upgraded, Create with { SplitBrainProtection = isOn, MaxBytes = 5 });
        Assert.Equal(isOn, IsProtected(After(After(ring, Alter), new BucketChange.Empty(Jobs))));
        Assert.Equal(!isOn, IsProtected(After(ring, Alter with { SplitBrainProtection = !isOn, MaxBytes = 0 })));
        Assert.Equal(isOn, IsProtected(ring, "db1"));
        Assert.Equal(isOn, IsProtected(After(ring, Create with { Name = BucketName.Create("db1") }), "db1"));
    }

    [Fact]
    public void A_strong_bucket_cannot_do_without_it()
    {
        var strong = new BucketChange.Create(Jobs, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false));
        Assert.NotNull(RingSteps.ChangeBucket(New, strong with { SplitBrainProtection = false }, out _));
        Assert.NotNull(Restored(After(Upgraded, strong)).Buckets.Find(Jobs));
    }

    [Fact]
    public void Version_7_turns_it_on_for_every_bucket_once()
    {
        var before = After(Upgraded, Create with { SplitBrainProtection = false });
        before = After(before, FunctionBucket.CreationIn(before.Buckets));

        var raised = RingSteps.Raise(before, _ => ClusterVersion.V7)!;

        Assert.All(["jobs", "default", "db1"], bucket => Assert.True(IsProtected(raised, bucket)));
        Assert.Equal(before.Buckets.Find(FunctionBucket.Name), raised.Buckets.Find(FunctionBucket.Name));
        var turnedOff = After(raised, Alter with { SplitBrainProtection = false });
        Assert.False(IsProtected(RingSteps.Raise(turnedOff, _ => ClusterVersion.V7 + 1)!));
    }

    [Theory]
    [InlineData(ClusterVersion.V6, true)]
    [InlineData(ClusterVersion.V7, false)]
    public void A_restore_leaves_it_off_only_if_it_was_turned_off_at_version_7(int version, bool isProtected)
    {
        var saved = After(Upgraded.Next(level: version), Create with { SplitBrainProtection = false });

        var logical = Restored(saved);
        var physical = RestoredRing.Of(saved, RestoredRing.NewClusterId(1), new Dictionary<NodeId, string>());

        Assert.All([logical, physical], ring =>
            Assert.Equal((isProtected, isProtected), (IsProtected(ring), IsProtected(ring, "default"))));
    }

    [Fact]
    public void A_manifest_of_version_6_that_has_lost_the_field_keeps_the_protection()
    {
        var manifest = JsonSerializer.SerializeToNode(After(New, Create), BackupJson.Options)!;
        foreach (var bucket in manifest["buckets"]!.AsArray().Cast<JsonObject>())
            Assert.True(bucket.Remove("split_brain_protection"));
        Assert.True(IsProtected(manifest.Deserialize<Ring>(BackupJson.Options)!));
    }

    private static bool IsProtected(Ring ring, string bucket = "jobs") =>
        ring.Buckets.Find(BucketName.Create(bucket))!.SplitBrainProtection;

    /// <summary>Both the change and the resulting ring pass through their encodings.</summary>
    private static Ring After(Ring ring, BucketChange change)
    {
        var sent = WireCodec.EncodeNumbered(new ClientProtocol.ChangeBucket(new RequestId(1, 2), change));
        var received = (ClientProtocol.ChangeBucket)WireCodec.DecodeNumbered(sent);
        Assert.Null(RingSteps.ChangeBucket(ring, received.Change, out var next));
        return WireCodec.DecodeRing(WireCodec.EncodeRing(next!));
    }

    private static Ring Restored(Ring source)
    {
        var saved = JsonSerializer.Deserialize<Ring>(JsonSerializer.Serialize(source, BackupJson.Options), BackupJson.Options)!;
        var plans = saved.Buckets.Definitions.Select(bucket => BucketPlan.Of(bucket, saved.Level, New, isEmpty: true)).ToList();
        Assert.All(plans, plan => Assert.Null(plan.Refusal ?? plan.Warning));
        return plans.SelectMany(plan => plan.Changes).Aggregate(New, After);
    }
}
