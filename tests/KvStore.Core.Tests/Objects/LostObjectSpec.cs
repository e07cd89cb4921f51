using KvStore.Core.Coordination;
using static KvStore.Core.Tests.Objects.Orders;

namespace KvStore.Core.Tests.Objects;

/// <summary>A home's replica drops an object between two turns, because another node's fetch has met a damaged page.</summary>
public sealed class LostObjectSpec
{
    private readonly Owner _home = new Owners(Owners.Paged).All[0];

    [Fact]
    public void A_command_whose_change_went_with_it_is_not_answered_as_done()
    {
        var request = _home.Turn(HSet("f", "1")).Calls[0].Request;
        Assert.True(_home.Replica.Answers.TryFind(request, out _));
        Lose();
        Assert.False(_home.Replica.Answers.TryFind(request, out _));
    }

    [Fact]
    public void The_next_turn_does_not_take_the_key_for_absent()
    {
        _home.Run(HSet("f", "1"));
        Lose();
        _home.Run(HSet("g", "2"));
        _home.Step(_ => _home.Replica.OnTenureBegun(Core.Identity.Incarnation.Of(Nodes.A, 2, 1), 100, _home.Now, _home.Effects));
        Assert.Equal((Refusal.NotReady, null), (_home.Refusal, _home.Shown));
    }

    private void Lose() => _home.Step(_ => _home.Replica.OnPageLost(Nodes.SomeKey, _home.Now, _home.Effects));
}
