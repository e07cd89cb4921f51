namespace KvStore.EndToEnd;

/// <summary>
/// Two nodes connect to each other simultaneously, and one handshake exceeds remoting's timeout. Remoting can then be left with
/// an open connection that delivers nothing.
/// </summary>
[Trait("Part", "faults")]
public sealed class LateHandshakeSpec
{
    private static readonly TimeSpan LongerThanRemotingWaits = TimeSpan.FromSeconds(2.2);

    [Fact]
    public async Task Two_nodes_whose_first_handshake_is_late_connect_soon_after()
    {
        await using var group = await NodeGroup.Up(
            nodes: 2, TestPorts.OffsetOf(nameof(LateHandshakeSpec)), "kv-store.quorum { n = 2, r = 2, w = 2 }", cuttable: true,
            connections => connections.DelayNext(from: 1, to: 2, LongerThanRemotingWaits));
        using var client = await RespClient.Connect(group[1].Ports.Resp);
        await Waiting.Until(async () => (await client.Ask("SET", "k", "v")).Error is null, "both nodes have stored it");
        foreach (var node in group.Nodes) await node.UntilReady();
    }
}
