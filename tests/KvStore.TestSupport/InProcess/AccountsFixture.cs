using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Http.Palettes;
using KvStore.Node;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Ports.Security;
using KvStore.Ports.Settings;
using KvStore.Server.Settings;
using Microsoft.AspNetCore.Builder;
using Xunit;

namespace KvStore.TestSupport.InProcess;

/// <summary>
/// A node in this process, with all its ports on loopback and an account for each role and each kind of pattern. Accounts with
/// patterns may use the buckets <c>default</c> and <c>own*</c>, or the keys or channels <c>own*</c>, and never <c>other</c>.
/// </summary>
public class AccountsFixture : NodeFixture
{
    /// <summary>The password of <c>default</c> at every port.</summary>
    public const string PortPassword = "the port's password";

    private static readonly PatternSet Own = new(["own*"]);

    /// <summary>The accounts that the node starts with. <see cref="PasswordOf"/> returns their passwords.</summary>
    internal static IReadOnlyDictionary<string, Rights> Accounts { get; } = new Dictionary<string, Rights>
    {
        ["admin"] = Rights.All,
        ["writer"] = Rights.Of(Role.Write),
        ["reader"] = Rights.Of(Role.Read),
        ["bucket-writer"] = Rights.Of(Role.Write) with { Buckets = new PatternSet(["default", "own*"]) },
        ["key-writer"] = Rights.Of(Role.Write) with { Keys = Own },
        ["key-reader"] = Rights.Of(Role.Read) with { Keys = Own },
        ["channel-writer"] = Rights.Of(Role.Write) with { Channels = Own },
    };

    /// <summary>Holds the data, and with TLS the files <c>node.pem</c>, <c>node.key</c> and <c>node.ca.pem</c>.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("kv-test-accounts-").FullName;

    public int RemotingPort { get; } = FreePorts.Next();

    public int ConsolePort { get; } = FreePorts.Next();

    public int RedisClusterPort => PortOf(2);

    public bool UsesTls { get; init; }

    /// <summary>The intermediate authority that signs the node's certificate; null for the root.</summary>
    public string? Issuer { get; init; }

    /// <summary>The extended key usages of the node's certificate.</summary>
    public IReadOnlyList<string> Uses { get; init; } = [TestAuthority.ServerUse, TestAuthority.ClientUse];

    /// <summary>Issues the node's certificate, and those of clients.</summary>
    internal TestAuthority Authority { get; } = new("cluster");

    public static string PasswordOf(string account) => account == Account.DefaultName ? PortPassword : $"password of {account}";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Assert.Equal(PasswordHash.DefaultIterations, Node.Accounts.Hasher.Iterations);
        Node.Accounts.Hasher.Iterations = 1000;
        foreach (var (name, rights) in Accounts) await Create(name, rights);
        foreach (var name in (string[])["own", "other"])
            await ChangeBuckets(new BucketChange.Create(BucketName.Create(name), BucketPolicy.Siblings, Quorum.Create(1, 1, 1)));
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        Authority.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Returns a hash with a single iteration, so that logins are quick.</summary>
    internal static PasswordHash HashOf(string password) => PasswordHash.Of(
        Encoding.UTF8.GetBytes(password), RandomNumberGenerator.GetBytes(PasswordHash.SaltBytes), createdAt: 0, iterations: 1);

    /// <summary>Creates an account with <see cref="PasswordOf"/> its name, which is also its certificate name.</summary>
    internal Task Create(string name, Rights rights) => Change(
        new AccountChange.Create(
            new Account(name, rights) { Passwords = [HashOf(PasswordOf(name))], CertificateNames = [name] }));

    internal async Task Change(AccountChange change)
    {
        var answer = await new AccountChanges(Node.RingOwner).Make(change);
        Assert.True(answer.Outcome == RingCommands.Outcome.Done, answer.Message);
    }

    /// <summary>Starts the node as the server does, on a real disk and with the remoting port and the console.</summary>
    protected override async Task<(KvNode Node, WebApplication Listeners)> Start()
    {
        var configuration = Configuration();
        var reader = configuration.NewReader();
        var settings = NodeSettings.Read(reader).Under(Folder);
        var listeners = ListenerSettings.Read(reader);
        var tls = TlsSettings.Read(reader, Folder);
        reader.ThrowIfAny();
        var system = NewSystem(
            settings.Cluster.Name, configuration.Settings,
            new KvSetup { Settings = settings, Startup = new NodeStartup(settings.Id) { Init = true } }, Kv.LogFilter());
        ConsoleListener.Prepare(system);
        var node = await Kv.Get(system).Started;
        return (node, await TestListeners.Open(node, listeners, tls));
    }

    private NodeConfiguration Configuration()
    {
        const string id = "6f1d3c5a8e7b4290a1c3e5f708192a3b";
        string[] tls = ["kv-store.tls.certificate=node.pem", "kv-store.tls.key=node.key", "kv-store.tls.ca=node.ca.pem"];
        var configuration = NodeConfiguration.Load(null, [],
        [
            $"kv-store.node.id={id}", $"kv-store.cluster.members=[\"{id}@127.0.0.1:{RemotingPort}\"]",
            "kv-store.cluster.partitions=64", $"kv-store.cluster.secret={ClusterSecret}", "kv-store.storage.directory=data",
            $"akka.remote.dot-netty.tcp.port={RemotingPort}", $"petabridge.cmd.port={ConsolePort}",
            "kv-store.timeouts.request=30s", "kv-store.timeouts.replica=30s",
            "kv-store.listeners.resp.port=0", "kv-store.listeners.http.port=0", "kv-store.listeners.resp.cluster.port=0",
            "kv-store.listeners.resp.cluster.enabled=on", $"kv-store.listeners.resp.password={PortPassword}",
            $"kv-store.listeners.http.password={PortPassword}", .. UsesTls ? tls : [], .. Settings,
        ]);
        if (!UsesTls) return configuration;
        Authority.IssueBy(Folder, "node", Issuer, [.. Uses]);
        using var keys = new RemotingKeys(configuration.Settings, Folder);
        return configuration.With(keys.Settings);
    }
}
