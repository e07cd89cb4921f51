using KvStore.Core.Announcements;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Announcements;

public sealed class FieldExpiryScheduleSpec
{
    private readonly FieldExpirySchedule _schedule = new(capacity: 2);

    [Fact]
    public void A_full_schedule_keeps_the_earliest_hashes_and_says_when_it_lacks_one()
    {
        foreach (var time in (long[])[300, 100, 200, 400]) _schedule.OnFound(Hash($"h{time}", nextAt: time));

        Assert.Equal(300, _schedule.CompleteUntil);
        Assert.Equal(Hash("h100", 100), _schedule.TakeDue(now: 999));
        Assert.Equal(Hash("h200", 200), _schedule.TakeDue(now: 999));
        Assert.Null(_schedule.TakeDue(now: 999));
    }

    [Fact]
    public void A_loss_of_fields_is_reported_once_and_only_when_the_leader_has_seen_it()
    {
        var hash = Hash("h", nextAt: 1000);
        Assert.Null(_schedule.OnCounted(hash, count: 3, timeToNext: 700, now: 1000));
        Assert.Null(_schedule.TakeDue(now: 1699));

        Assert.NotNull(_schedule.OnCounted(_schedule.TakeDue(now: 1700)!.Value, count: 2, timeToNext: -1, now: 1700));

        Assert.Null(_schedule.OnCounted(hash, count: 2, timeToNext: -1, now: 1800));
        Assert.Null(_schedule.TakeDue(now: 99_999));
    }

    [Fact]
    public void Frequent_writes_of_a_large_hash_do_not_postpone_its_count()
    {
        var key = Hash("h", nextAt: 0).Key;
        for (var now = 1000; now < 1000 + FieldExpirySchedule.Pause; now++)
            _schedule.OnStored(new StoredVersion(key, (ulong)now, ExpiresAt: 0) { Fields = new(Count: 9000, NextAt: 0) }, now);

        Assert.Equal(1000 + FieldExpirySchedule.Pause, _schedule.NextAt);
    }

    [Fact]
    public void A_scan_of_another_version_hides_no_expiry()
    {
        _schedule.OnFound(Hash("h", nextAt: 100));
        _schedule.OnFound(Hash("h", nextAt: 0) with { Version = 2, Fields = new(Count: 5, NextAt: 900) });

        Assert.Equal(new ExpiringFields(Count: 5, NextAt: 100), _schedule.TakeDue(now: 100)?.Fields);
    }

    private static ExpiringHash Hash(string name, long nextAt) =>
        new(new BucketKey(BucketName.Default, Key.Of(name)), Version: 1, new ExpiringFields(Count: 3, nextAt));
}
