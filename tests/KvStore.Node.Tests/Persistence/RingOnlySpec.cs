using Akka.Persistence;

namespace KvStore.Node.Tests.Persistence;

/// <summary>The node's plugins are not replicated, so a program's own persistent actors cannot recover from them.</summary>
public sealed class RingOnlySpec : PluginSpec
{
    private PersistenceExtension Plugins => Akka.Persistence.Persistence.Instance.Apply(Sys);

    [Fact]
    public void The_journal_fails_the_recovery_of_another_actor()
    {
        Plugins.JournalFor("").Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, "account-1", TestActor), TestActor);

        AssertRefused(ExpectMsg<ReplayMessagesFailure>(Soon).Cause);
    }

    [Fact]
    public void The_snapshot_store_fails_the_recovery_of_another_actor()
    {
        Plugins.SnapshotStoreFor("")
            .Tell(new LoadSnapshot("account-1", SnapshotSelectionCriteria.Latest, long.MaxValue), TestActor);

        AssertRefused(ExpectMsg<LoadSnapshotFailed>(Soon).Cause);
    }

    private static void AssertRefused(Exception cause) =>
        Assert.Contains("is not replicated", cause.GetBaseException().Message, StringComparison.Ordinal);
}
