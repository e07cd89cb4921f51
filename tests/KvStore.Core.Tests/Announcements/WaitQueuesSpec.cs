using KvStore.Core.Announcements;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Announcements;

public sealed class WaitQueuesSpec
{
    [Fact]
    public void A_waiter_that_cannot_take_an_element_lets_the_next_one_look()
    {
        var queues = new WaitQueues();
        var key = new BucketKey(BucketName.Default, Key.Of("jobs"));
        Waiter[] waiters = [.. Enumerable.Range(0, 3).Select(_ => new Waiter([new WaitTarget(key, "list", WaitKind.Pop)]))];
        Assert.All(waiters, waiter => Assert.True(queues.TryAdd(waiter)));
        queues.OnChange(key, AnnouncementKind.Written);
        Assert.True(WaitQueues.BeginLook(waiters[0]));

        queues.OnStalled(waiters[0]);
        Assert.Equal(waiters[..2], queues.Woken);
    }
}
