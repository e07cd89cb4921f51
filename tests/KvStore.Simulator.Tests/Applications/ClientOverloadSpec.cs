using KvStore.Client;
using KvStore.Simulator.Applications;
using KvStore.TestSupport.InProcess;

namespace KvStore.Simulator.Tests.Applications;

public sealed class ClientOverloadSpec : ApplicationScript
{
    [Fact]
    public void A_change_waits_briefly_and_is_then_refused_with_a_known_outcome() => Run(async app =>
    {
        var kinds = Enum.GetValues<ChangeKind>();
        await ChangeAll("warm");
        var gates = Enumerable.Range(0, 3).Select(node => new FullGate(Cluster.Node(node)!.Admission)).ToList();

        Assert.All(await Takes(1, 5, ChangeAll("refused")), status => Assert.Equal(WriteStatus.NotDone, status));
        var waiting = ChangeAll("delayed");
        await World.Delay(Second / 2);
        gates.ForEach(gate => gate.Dispose());

        Assert.All(await Takes(0, 0.2, waiting), status => Assert.Equal(WriteStatus.Done, status));
        foreach (var kind in kinds) Assert.Equal("0", await KeyWorkload.Read(app.Client, kind, $"refused{kind}"));

        Task<WriteStatus[]> ChangeAll(string key) =>
            Task.WhenAll(kinds.Select(kind => KeyWorkload.Change(app.Client, kind, $"{key}{kind}")));
    });
}
