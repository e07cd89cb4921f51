using KvStore.Core.Routing;

namespace KvStore.Core.Tests.Leaders;

public sealed class SessionNumbersSpec
{
    [Fact]
    public void Numbers_are_settled_up_to_the_first_that_has_not_ended()
    {
        var numbers = new SessionNumbers();
        for (var i = 0; i < 5; i++) numbers.Begin();
        numbers.End(2);
        numbers.End(4);
        Assert.Equal(0UL, numbers.Settled);
        numbers.End(1);
        Assert.Equal(2UL, numbers.Settled);
        numbers.End(3);
        Assert.Equal(4UL, numbers.Settled);
        numbers.End(5);
        Assert.Equal(5UL, numbers.Settled);
        Assert.Equal(6UL, numbers.Begin());
        Assert.Equal(5UL, numbers.Settled);
    }
}
