using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Ports.Security;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Accounts;
using KvStore.Storage.Vfs;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>A Redis port without accounts or a password, for the tests that are not about rights.</summary>
internal static class TestAccounts
{
    private static readonly HashedWheelTimerScheduler Time = new(ConfigurationFactory.Default(), NoLogger.Instance);

    public static RespAccounts Open()
    {
        var audit = new AuditLog(new MemoryFileSystem(), "/audit", Time, NoLogger.Instance);
        var authenticator = new Authenticator(DefaultAccountMode.Auto, clusterSecret: "", Time, audit);
        authenticator.OnCatalogue(AccountCatalogue.Empty);
        return new RespAccounts(authenticator, new AccountChanges(ActorRefs.Nobody), new LoginPort("redis", password: ""));
    }

    /// <summary>Returns a connection that has logged in as <c>default</c>.</summary>
    public static RespSession Session()
    {
        var session = new RespSession(1, "test");
        session.Login.Caller = new Caller(new LoginPort("redis", password: ""), Remote: null);
        session.Login.Set(new Login(Account.DefaultName, Rights.All));
        return session;
    }

    /// <summary>Returns a table in which any account may run the commands that have no rule.</summary>
    public static RespCommandTable Table(IEnumerable<RespCommandInfo> commands) => new(
        commands.Select(command => command with { Rule = command.Rule ?? CommandRules.AnyAccount }), new CommandGuard(Open()));
}
