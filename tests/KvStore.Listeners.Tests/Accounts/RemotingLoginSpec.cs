using System.Text;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.SortedRows;
using KvStore.Node;
using KvStore.Node.Clients;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Transport;
using KvStore.Transport.Connections;
using KvStore.Transport.Tls;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Applications at the remoting port of a node with TLS.</summary>
public sealed class RemotingLoginSpec(TlsAccountsFixture node) : IClassFixture<TlsAccountsFixture>
{
    private static readonly TimeSpan Timeout = WireConnection.Timeout;
    private static readonly ClientProtocol.GetRing GetRing = new(RingEpoch.None);

    private KvClient Store => Kv.Get(node.Node.Disk.ActorSystem).Client;

    [Fact]
    public async Task A_password_and_a_certificate_each_give_their_accounts_rights()
    {
        // Attempts and audit entries are counted, so a late reply must not cause another attempt.
        await using var writer = await node.Connect(node.WithPassword("key-writer") with { AttemptTimeout = Timeout });
        await using var reader = await node.Connect(node.WithCertificate("reader") with { AttemptTimeout = Timeout });
        (await writer.OverwriteAsync("own-fruit", "apple")).EnsureDone();
        Assert.Equal("apple", (await reader.GetAsync("own-fruit")).Text);

        var write = await reader.OverwriteAsync("own-fruit", "pear");
        Assert.Equal((WriteStatus.NotDone, 1), (write.Status, write.Attempts));
        Assert.StartsWith("NOPERM Account 'reader' does not have the role write.", write.Problem, StringComparison.Ordinal);
        var read = await writer.GetAsync("other-fruit");
        Assert.Equal(ReadStatus.Refused, read.Status);
        AssertDenied("NOPERM ", await Assert.ThrowsAsync<KvException>(() => writer.EnsureBucketAsync("own-more")));
        await Store.EnsureBucketAsync("locks", BucketPolicy.Strong);
        AssertDenied("NOPERM ", await Assert.ThrowsAsync<KvException>(
            () => reader.TryAcquireLockAsync("gate", options: new LockOptions { Bucket = "locks" })));
        var audited = await node.Node.Accounts.Audit.Read(9, entry => entry.Detail == "own-more");
        Assert.Equal([("key-writer", "bucket create", "denied")], audited.Select(one => (one.Account, one.Action, one.Outcome)));
    }

    [Fact]
    public async Task A_node_certificate_needs_no_login_and_the_password_of_the_HTTP_port_is_that_of_default()
    {
        await using var trusted = await node.Connect(new KvClientOptions { CertificateFile = node.BundleOf("node") });
        await using var usual = await node.Connect(node.WithoutLogin with { Password = AccountsFixture.PortPassword });
        await trusted.EnsureBucketAsync("trusted");
        await usual.EnsureBucketAsync("usual");
    }

    [Theory]
    [InlineData(true, false, "192.0.2.1", false)]
    [InlineData(true, false, "127.0.0.1", true)]
    [InlineData(false, false, "192.0.2.1", true)]
    [InlineData(false, true, "192.0.2.1", false)]
    public void The_password_of_the_HTTP_port_is_valid_only_for_a_client_that_this_port_would_admit(
        bool isOnLoopback, bool needsCertificate, string from, bool isValid) => Assert.Equal(
        isValid,
        new HttpPortPassword("secret", isOnLoopback, needsCertificate).Admits(
            new ClientOrigin(System.Net.IPEndPoint.Parse(from), new PeerCredentials(PeerKind.Application)), "secret"u8));

    [Fact]
    public async Task Wrong_or_missing_credentials_fail_the_connection_with_the_reason_and_without_the_password()
    {
        KvClientOptions[] refused =
        [
            node.WithPassword("writer") with { Password = "mistyped" }, node.WithoutLogin, node.WithCertificate("nobody"),
            new() { CertificateFile = node.BundleOf("nobody") },
            node.WithoutLogin with { PasswordFile = Path.Combine(node.Folder, "absent") },
        ];
        foreach (var options in refused)
        {
            var problem = await Assert.ThrowsAsync<KvConnectException>(() => node.Connect(options));
            AssertDenied("NOAUTH ", problem);
            Assert.DoesNotContain("mistyped", $"{problem} {options}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Before_a_login_an_application_gets_no_ring_and_it_never_gets_a_link()
    {
        using var stranger = await WireConnection.Open(node, ClientHandshake.ForRing);
        Assert.IsType<ClientConnectionProtocol.LoginRefused>(await stranger.Ask(GetRing));
        Assert.Null(await stranger.Receive());

        var accepted = 0;
        SocketTransport.Of(node.Node.Disk.ActorSystem)!.Connections.Answer("link-test", 1024, connection =>
        {
            Interlocked.Increment(ref accepted);
            connection.End();
        });
        node.WithCertificate("admin");
        foreach (var (certificate, links) in new[] { (null, 0), ("admin", 0), ("node", 1) })
        {
            using var link = await WireConnection.Open(node, "link-test", certificate);
            Assert.Null(await link.Receive());
            Assert.Equal(links, accepted);
        }
    }

    [Fact]
    public async Task Applications_that_have_not_logged_in_are_limited_in_number_and_in_the_size_of_their_frames()
    {
        using var loggedIn = await WireConnection.LogIn(node, "reader");
        var strangers = new List<WireConnection>();
        while (strangers.Count <= TlsAccountsFixture.MaxStrangers)
        {
            strangers.Add(await WireConnection.Open(node, Connector.ForAssociations));
            Assert.NotNull(await strangers[^1].ReceiveFrame());
        }
        Assert.Null(await strangers[0].ReceiveFrame());
        await strangers[^1].SendLength(DirectConnection.MaxBytesBeforeLogin + 1);
        Assert.Null(await strangers[^1].ReceiveFrame());
        Assert.IsType<ClientProtocol.RingReply>(await loggedIn.Ask(GetRing));
        strangers.ForEach(stranger => stranger.Dispose());
    }

    [Fact]
    public async Task Listings_watches_and_the_ring_show_only_what_the_account_may_read()
    {
        await node.Create("narrow", Rights.Of(Role.Read) with { Buckets = new(["own"]), Keys = new(["seen*"]) });
        await using var client = await node.Connect(node.WithPassword("narrow"));
        await using var changes = client.WatchPrefixAsync(default, BucketName.Create("own")).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Timeout));
        foreach (var key in (string[])["hidden", "seen"]) await Store.Bucket<string>("own").SetAsync(key, "1");
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Timeout));
        Assert.Equal("Changed seen", $"{changes.Current}");
        Assert.Equal(["seen"], await client.Bucket<string>("own").ListKeysAsync().Select(key => $"{key}").ToListAsync());
        Assert.Equal(["default", "own"], (await client.GetBucketsAsync()).Select(bucket => bucket.Name.Value));
    }

    [Fact]
    public async Task A_repeated_request_gets_its_first_reply_and_another_account_with_the_same_id_does_not()
    {
        var key = new BucketKey(BucketName.Default, Key.Of("own-counter"));
        var request = new ClientProtocol.RunCommand(
            new RequestId(77, 1), key, InvocationCodec.Encode(new Invocation("INCR", [key.Key.Memory])), Timeout);
        var stored = new RequestId(AccountSession.Of("writer", 77), 1);
        Assert.Equal(1, await Count("writer", request));
        Assert.Equal(1, await Count("writer", request with { IsRepeat = true }));
        Assert.Equal(2, await Count("key-writer", request));
        Assert.Equal(3, await Count("key-writer", request with { Request = stored }));

        async Task<long> Count(string account, ClientProtocol.RunCommand command)
        {
            using var connection = await WireConnection.LogIn(node, account);
            var done = Assert.IsType<ClientProtocol.CommandDone>(await connection.Ask(command));
            Assert.True(ReplyCodec.TryRead(done.Answer, out var reply));
            return Assert.IsType<Reply.Integer>(reply).Value;
        }
    }

    [Fact]
    public async Task The_routing_key_does_not_hide_another_bucket_and_a_script_keeps_to_the_accounts_keys()
    {
        await Store.EnsureBucketAsync("other-rows", BucketPolicy.Strong);
        var key = new BucketKey(BucketName.Default, Key.Of("own"));
        var rows = new GetRows(key with { Bucket = BucketName.Create("other-rows") }, []);
        using var connection = await WireConnection.LogIn(node, "bucket-writer");
        Assert.IsType<ClientProtocol.BadRequest>(
            await connection.Ask(new ClientProtocol.RunCommand(new RequestId(78, 1), key, rows.Encode(), Timeout)));

        await using var client = await node.Connect(node.WithPassword("key-writer"));
        string[] words = ["return redis.call('SET', 'x{own}', 1)", "1", "own"];
        var result = await client.Invoke(key, new Invocation("EVAL", [.. words.Select(Encoding.UTF8.GetBytes)]), default);
        Assert.False(result.IsDone);
        Assert.Equal(ReadStatus.Absent, (await Store.GetAsync("x{own}")).Status);
    }

    [Fact]
    public async Task A_client_follows_a_changed_password_and_a_dropped_account_is_disconnected()
    {
        await node.Create("rotated", Rights.Of(Role.Write));
        var file = Path.Combine(node.Folder, "password");
        await File.WriteAllTextAsync(file, $"{AccountsFixture.PasswordOf("rotated")}\n");
        await using var client = await node.Connect(node.WithoutLogin with { User = "rotated", PasswordFile = file });
        (await client.OverwriteAsync("rotated", "1")).EnsureDone();
        using var old = await WireConnection.LogIn(node, "rotated");

        var second = AccountsFixture.HashOf("second");
        await node.Change(
            new AccountChange.Alter("rotated", account => account with { Passwords = account.Passwords.Add(second) }));
        await File.WriteAllTextAsync(file, "second");
        var change = node.Change(new AccountChange.Alter("rotated", account => account with { Passwords = [second] }));
        for (var count = 1; !change.IsCompleted; count++)
            Assert.Equal(count, (await client.IncrementAsync("rotations")).EnsureDone().Value);
        await change;
        Assert.True(Assert.IsType<ClientConnectionProtocol.LoginRefused>(await old.Receive()).IsTemporary);
        var get = new ClientProtocol.Get(new RequestId(79, 1), new BucketKey(BucketName.Default, Key.Of("rotated")), Timeout);
        Assert.True(await old.Ask(get) is null or ClientProtocol.BadRequest { IsTemporary: true });
        Assert.Null(await old.Receive());
        (await client.OverwriteAsync("rotated", "2")).EnsureDone();

        await node.Change(new AccountChange.Drop(["rotated"]));
        var read = await client.GetAsync("rotated");
        Assert.Equal(ReadStatus.Refused, read.Status);
        Assert.True(DenialText.IsDenial(read.Problem), read.Problem);
    }

    [Fact]
    public async Task A_plugin_takes_its_credentials_from_its_settings()
    {
        using var system = ActorSystem.Create("plugin");
        var client = SharedClients.Of(system).For(ConfigurationFactory.ParseString($"""
            contact-points = ["127.0.0.1:{node.RemotingPort}"], ca-file = "{node.AuthorityFile}"
            user = reader, password = "{AccountsFixture.PasswordOf("reader")}"
            """));
        Assert.Contains("'reader'", (await client.OverwriteAsync("plugin", "1")).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_client_on_the_transport_of_Akka_runs_under_the_account_of_its_certificate()
    {
        node.WithCertificate("key-writer");
        await using var program = new TextClient(node, $$"""
            enable-ssl = on, ssl.suppress-validation = on
            ssl.certificate { path = "{{node.BundleOf("key-writer")}}", password = "" }
            """);
        Assert.Equal("OK", await program.Ask("put own-text grüß dich"));
        Assert.Equal("grüß dich", await program.AskWords("get", "own-text"));
        Assert.Equal("OK", await program.AskWords("put", "own-large", new string('x', 100_000)));
        Assert.StartsWith("NOPERM ", await program.Ask("put other-text 1"), StringComparison.Ordinal);
        Assert.Equal("OK", await program.AskWords("auth", "writer", AccountsFixture.PasswordOf("writer"), "put", "text", "1"));
    }

    [Fact]
    public async Task A_cluster_client_without_a_certificate_needs_a_password_and_reaches_nothing_else()
    {
        await node.Change(new AccountChange.Create(
            new Account("texts", Rights.Of(Role.Write)) { Passwords = [AccountsFixture.HashOf("secret")] }));
        // It claims the address of the node itself.
        await using var program = new TextClient(node, $"""
            transport-class = "KvStore.Transport.SocketTransport, KvStore.Transport", enable-ssl = on
            ssl.pem.ca = "{node.AuthorityFile}", public-hostname = localhost, public-port = {node.RemotingPort}
            """);
        Assert.StartsWith("NOAUTH ", await program.Ask("get text"), StringComparison.Ordinal);
        Assert.StartsWith("NOAUTH ", await program.Ask("auth texts wrong get text"), StringComparison.Ordinal);
        Assert.Equal("OK", await program.Ask("auth texts secret put text 2"));

        var target = node.Node.Disk.ActorSystem.ActorOf(Props.Empty, "target");
        program.System.ActorSelection($"{program.Node}/user/target").Tell(PoisonPill.Instance);
        object[] others =
        [
            new ClusterClient.Send("/user/target", PoisonPill.Instance), new ClusterClient.Publish("topic", "text"),
            new ClusterClient.SendToAll(TextClient.Coordinator, "auth texts secret delete text"),
        ];
        foreach (var message in others)
            Assert.StartsWith("An application can use only", await program.AskClient(message), StringComparison.Ordinal);
        foreach (var message in (object[])[PoisonPill.Instance, new Uri("urn:text"), new List<int> { 1 }])
            Assert.StartsWith("NOAUTH ", await program.Ask(message), StringComparison.Ordinal);
        Assert.Equal("2", await program.Ask("auth texts secret get text"));
        Assert.Equal(target, (await target.Ask<ActorIdentity>(new Identify(1), Timeout)).Subject);
        var claimed = ((ExtendedActorSystem)program.System).Provider.DefaultAddress;
        Assert.False(SocketTransport.Of(node.Node.Disk.ActorSystem)!.IsConnected(claimed));
    }

    private static void AssertDenied(string mark, Exception problem) =>
        Assert.StartsWith(mark, problem.Message, StringComparison.Ordinal);
}
