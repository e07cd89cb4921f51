using KvStore.Core.Links;

namespace KvStore.Core.Tests.Links;

public sealed class InboundStreamSpec
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);

    [Fact]
    public void A_partial_message_from_a_broken_connection_is_released_after_its_timeout()
    {
        var connection = new InboundStream<int>(new LinkOptions { MaxBytes = 1_000 });
        for (ulong number = 1; number <= 3; number++)
            Assert.Empty(Take(connection, Part(number)));
        connection.Expire(Now + TimeSpan.FromSeconds(6));
        Assert.Empty(Take(connection, Part(7)));
        var whole = Assert.Single(Take(
            connection,
            new LinkItem(LinkItemKind.Tell, 0, Now + TimeSpan.FromSeconds(5), PartsOf: 7, Offset: 400, new byte[50])));
        Assert.Equal(450, whole.Body.Length);
    }

    [Fact]
    public void An_empty_part_of_a_message_is_ignored()
    {
        var connection = new InboundStream<int>(new LinkOptions());
        Assert.Empty(Take(connection, Part(1, size: 0)));
        Assert.Empty(Take(connection, Part(1)));
        Assert.Single(Take(
            connection,
            new LinkItem(LinkItemKind.Tell, 0, Now + TimeSpan.FromSeconds(5), PartsOf: 1, Offset: 400, new byte[50])));
    }

    [Fact]
    public void Barely_started_messages_count_against_the_buffer_limit_too()
    {
        var connection = new InboundStream<int>(new LinkOptions { MaxBytes = 10_000 });
        for (ulong number = 1; number <= 1_000; number++)
            Assert.Empty(Take(connection, Part(number, size: 1)));
        var last = new LinkItem(LinkItemKind.Tell, 0, Now + TimeSpan.FromSeconds(5), PartsOf: 1_000, Offset: 1, new byte[1]);
        Assert.Empty(Take(connection, last));
        Assert.Single(Take(connection, last with { PartsOf = 1 }));
    }

    private static LinkItem Part(ulong number, int size = 400) =>
        new(LinkItemKind.Part, number, Now + TimeSpan.FromSeconds(5), PartsOf: 0, Offset: 0, new byte[size]);

    private static List<LinkItem> Take(InboundStream<int> connection, LinkItem item)
    {
        var taken = new List<LinkItem>();
        connection.OnBatch(
            new LinkBatch(1, 2, Number: item.Correlation, Acknowledged: 0, WantsAck: false, Now, [item]), Now, taken, []);
        return taken;
    }
}
