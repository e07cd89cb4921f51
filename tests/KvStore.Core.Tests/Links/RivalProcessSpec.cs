using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Links;

/// <summary>Tests a later start of a peer that appears while the link to the earlier one is open.</summary>
public sealed class RivalProcessSpec
{
    private static readonly PeerIdentity Self = new(new ClusterId(1, 1), new NodeId(9, 1), 1, 1, 10, ClusterVersion.Highest, 0);
    private static readonly PeerIdentity Old = Self with { Node = new NodeId(9, 2), DataSet = 2, Process = 20 };
    private static readonly PeerIdentity Later = Old with { Start = 2, Process = 21 };

    private readonly PeerLink<long> _link = new(Self, Old.Node, new LinkOptions());
    private readonly List<LinkEffect<long>> _effects = [];

    public RivalProcessSpec() => _link.OnWelcome(Old, ClusterVersion.Highest, TimeSpan.Zero, _effects);

    [Fact]
    public void A_clone_is_rejected_for_good_and_does_not_displace_the_running_process()
    {
        Assert.False(Greet(Later));
        Acknowledge(SendBatch());
        Assert.False(Greet(Later));
        Assert.True(Assert.Single(_effects.OfType<LinkEffect<long>.Refuse>()).IsPermanent);
        Assert.True(_link.IsOpen && Greet(Old));
    }

    [Fact]
    public void Late_messages_of_a_crashed_process_only_delay_its_successor()
    {
        var earlier = SendBatch();
        for (var tick = 0; tick < 7; tick++)
        {
            Assert.False(Greet(Later));
            if (tick < 5) Acknowledge(earlier);
            _link.OnTick(TimeSpan.Zero, _effects);
        }
        Assert.True(Greet(Later));
        Assert.Empty(_effects.OfType<LinkEffect<long>.Refuse>());
    }

    [Fact]
    public void A_restart_after_the_end_of_the_connection_does_not_wait()
    {
        _link.OnConnectionLost(TimeSpan.Zero, _effects);
        Assert.True(Greet(Later));
    }

    private bool Greet(PeerIdentity process) => _link.OnHello(process, ClusterVersion.Highest, TimeSpan.Zero, _effects);

    private ulong SendBatch()
    {
        _link.Tell(new byte[1], TimeSpan.FromSeconds(1), TimeSpan.Zero, _effects);
        _link.OnFlush(TimeSpan.Zero, _effects);
        return _effects.OfType<LinkEffect<long>.Send>().Last().Batch.Number;
    }

    private void Acknowledge(ulong batch) =>
        _link.OnBatch(new LinkBatch(Old.Process, Self.Process, 0, batch, false, TimeSpan.Zero, []), TimeSpan.Zero, [], _effects);
}
