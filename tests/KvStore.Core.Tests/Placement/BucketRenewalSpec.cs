using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;

namespace KvStore.Core.Tests.Placement;

public sealed class BucketRenewalSpec
{
    private static readonly Ring Before = Rings.Of(3).Next(level: ClusterVersion.V6);
    private static readonly BucketDefinition Begun = Before.Buckets.Find(BucketName.Default)!;
    private static readonly BucketChange Change = new BucketChange.Empty(BucketName.Default) { Policy = BucketPolicy.Strong };

    [Fact]
    public void An_empty_bucket_changes_only_while_no_member_is_absent()
    {
        Assert.Null(BucketRenewal.ProblemOf(absent: []));
        Assert.Contains("needs all nodes", BucketRenewal.ProblemOf([Rings.Node(2)]), StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_changes_a_policy_only_if_the_bucket_and_all_its_databases_are_vacant()
    {
        var atRisk = BucketRenewal.AtRisk(Before.Buckets, Change);

        Assert.Equal(Databases.Count, atRisk.Length);
        Assert.Null(BucketRenewal.Apply(Before, Change, atRisk, out _));
        Assert.All(atRisk, used => Assert.NotNull(BucketRenewal.Apply(Before, Change, atRisk.Remove(used), out _)));
    }

    [Fact]
    public void A_restore_guards_a_change_of_the_placement_too()
    {
        var saved = Before.Buckets.Find(BucketName.Default)! with { Placement = KeyPlacement.Together };

        Assert.True(BucketRenewal.NeedsAllVacant(BucketPlan.Of(saved, ClusterVersion.V7, Before, isEmpty: true).Changes[0]));
    }

    [Fact]
    public void A_write_in_flight_is_acknowledged_neither_during_the_pause_nor_after_the_change()
    {
        var paused = Before.NextPausing([BucketName.Default]);
        Assert.Null(BucketRenewal.Apply(paused, Change, BucketRenewal.AtRisk(paused.Buckets, Change), out var changed));

        Assert.False(BucketRenewal.MayAcknowledge(paused, Begun, Before.Epoch));
        Assert.False(BucketRenewal.MayAcknowledge(changed!, Begun, Before.Epoch));
        Assert.True(BucketRenewal.MayAcknowledge(paused, Before.Buckets.Find(Databases.NameOf(1))!, Before.Epoch));
        Assert.True(BucketRenewal.MayAcknowledge(paused.Next(), Begun, Before.Epoch));
        Assert.True(BucketRenewal.MayAcknowledge(changed!, changed!.Buckets.Find(BucketName.Default)!, changed.Epoch));
    }

    [Fact]
    public void A_write_in_flight_during_a_flush_is_acknowledged()
    {
        Assert.Null(RingSteps.ChangeBucket(Before, new BucketChange.Empty(BucketName.Default), out var flushed));

        Assert.True(BucketRenewal.MayAcknowledge(flushed!, Begun, Before.Epoch));
    }
}
