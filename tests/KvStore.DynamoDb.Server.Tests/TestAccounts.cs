using Akka.Event;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Storage.Vfs;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Accounts that a test sets by itself, apart from those of the shared node.</summary>
internal static class TestAccounts
{
    public const string Secret = "se/cr+et:x";

    public static Authenticator New(PortNode node)
    {
        var time = node.Node.Disk.ActorSystem.Scheduler;
        var audit = new AuditLog(new MemoryFileSystem(), "/audit", time, NoLogger.Instance);
        var accounts = new Authenticator(DefaultAccountMode.Auto, PortNode.ClusterSecret, time, audit);
        accounts.OnCatalogue(AccountCatalogue.Empty);
        return accounts;
    }

    /// <summary>Returns an account with an access key whose id is the account's name.</summary>
    public static Account WithKey(string name, Rights rights) => new(name, rights)
    {
        AccessKeys = [AccessKey.Of(name, Secret, PortNode.ClusterSecret, new byte[AccessKey.NonceBytes], createdAt: 0)],
    };

    /// <summary>A clock that is some minutes after the time of an <see cref="Endpoint"/>'s requests.</summary>
    public sealed class Clock(int minutes) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => Endpoint.SignedAt.AddMinutes(minutes);
    }
}
