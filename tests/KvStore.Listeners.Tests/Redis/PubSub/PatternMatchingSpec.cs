using KvStore.Core.PubSub;
using KvStore.Node.PubSub;

namespace KvStore.Listeners.Tests.Redis.PubSub;

public sealed class PatternMatchingSpec
{
    [Fact]
    public async Task Others_publish_and_subscribe_while_a_channel_is_being_matched()
    {
        var isMatching = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var mayFinish = new ManualResetEventSlim();
        var hub = new PubSubHub(matcher: (_, channel) =>
            channel.Length == 1 || (isMatching.TrySetResult() && mayFinish.Wait(HangGuard.Timeout)));
        hub.SetSubscribers(new Topic(TopicKind.Pattern, "*"u8.ToArray()), 1);
        var costly = Task.Run(() => hub.ReceiversOf(new Topic(TopicKind.Channel, "costly"u8.ToArray())));
        await isMatching.Task;

        var cheap = new Topic(TopicKind.Channel, "c"u8.ToArray());
        hub.SetSubscribers(cheap, 1);
        hub.Publish(new Publication(cheap, default));
        Assert.Equal(2, hub.ReceiversOf(cheap));
        mayFinish.Set();

        Assert.Equal(1, await costly);
    }
}
