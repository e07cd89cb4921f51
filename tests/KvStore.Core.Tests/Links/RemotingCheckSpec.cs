using KvStore.Core.Links;
using Step = KvStore.Core.Links.RemotingCheck.Step;

namespace KvStore.Core.Tests.Links;

public sealed class RemotingCheckSpec
{
    private readonly RemotingCheck _check = new(period: 2);

    [Fact]
    public void Responsive_remoting_is_probed_periodically_and_never_disconnected()
    {
        for (var round = 0; round < 100; round++)
        {
            Assert.Equal([Step.Nothing, Step.SendHello], Ticks(2));
            _check.OnAnswer();
        }
    }

    [Fact]
    public void Open_but_silent_remoting_is_disconnected_and_the_next_connection_gets_a_full_timeout() => Assert.Equal(
        [Step.Nothing, Step.SendHello, Step.Nothing, Step.SendHello, Step.Nothing, Step.Disconnect, Step.Nothing, Step.SendHello],
        Ticks(8));

    [Fact]
    public void Remoting_is_not_probed_while_it_is_disconnected()
    {
        Ticks(5);
        Assert.Equal(Step.Nothing, _check.OnTick(isOpen: false));
        Assert.Equal([Step.Nothing, Step.SendHello], Ticks(2));
    }

    private List<Step> Ticks(int count) => [.. Enumerable.Range(0, count).Select(_ => _check.OnTick(isOpen: true))];
}
