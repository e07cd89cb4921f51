using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Http.Api;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests how the HTTP port logs clients in, what it shows them, and how it ends revoked requests.</summary>
public sealed class HttpLoginSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    private static readonly TimeSpan Timeout = HangGuard.Timeout;

    [Theory]
    [InlineData("default", AccountsFixture.PortPassword, "default")]
    [InlineData("", AccountsFixture.PortPassword, "default")]
    [InlineData("reader", null, "reader")]
    public async Task A_password_logs_in_as_its_account(string user, string? password, string account)
    {
        using var caller = new HttpCaller(node, user, password);
        Assert.Equal(account, (await caller.Json("GET /v1/whoami")).GetProperty("name").GetString());
    }

    [Fact]
    public async Task Wrong_credentials_get_one_reply_and_are_audited_without_what_was_typed()
    {
        (string User, string Password)[] logins =
            [("default", "typo"), ("writer", AccountsFixture.PortPassword), ("typo", "typo")];
        var replies = await Task.WhenAll(logins.Select(async given =>
        {
            using var caller = new HttpCaller(node, given.User, given.Password);
            return await caller.Send("GET /v1/status");
        }));
        Assert.Equal(401, Assert.Single(replies.Distinct()).Status);
        using var admin = new HttpCaller(node, "admin");
        var entries = await admin.Audit("action=login");
        Assert.Contains("writer | http | login | wrong password | failed", entries);
        Assert.DoesNotContain(entries, entry => entry.Contains("typo", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Basic")]
    [InlineData("Basic %%%")]
    [InlineData("Basic c2VjcmV0")]
    [InlineData("Bearer secret")]
    public async Task A_request_without_valid_credentials_is_challenged(string? header)
    {
        var response = await Checked(RouteRule.Read, header);
        Assert.Equal((401, BasicCredentials.Challenge), (response.StatusCode, response.Headers.WWWAuthenticate.ToString()));
    }

    [Fact]
    public async Task A_route_without_a_rule_is_refused_even_to_an_admin() =>
        Assert.Equal(403, (await Checked(rule: null, HeaderOf("admin"))).StatusCode);

    [Fact]
    public async Task Listings_leave_out_what_the_account_may_not_read()
    {
        using HttpCaller admin = new(node, "admin"), byBucket = new(node, "bucket-writer"), byKey = new(node, "key-reader");
        foreach (var request in (string[])["PUT /v1/buckets/other-gone", "DELETE /v1/buckets/other-gone"])
            await admin.Json(request);
        foreach (var key in (string[])["own", "other"]) await admin.Json($"PUT /v1/buckets/own/keys/{key}", "v");
        // The request of an application that embeds the node.
        await Kv.Get(node.Node.Disk.ActorSystem).Client.OverwriteAsync("own", "v", new() { Bucket = BucketName.Create("other") });
        foreach (var path in (string[])["/v1/buckets", "/v1/buckets?counts=false", "/page/api/cluster", "/v1/status", "/metrics"])
            Assert.DoesNotMatch("\"(other|other-gone|db[0-9]+)\"", (await byBucket.Send($"GET {path}")).Body);
        // A node leaves the count out if counting takes two seconds.
        using var patience = new CancellationTokenSource(Timeout);
        string count;
        while ((count = await CountOf(byBucket)).Length == 0) patience.Token.ThrowIfCancellationRequested();
        Assert.Equal("2", count);
        Assert.Equal("", await CountOf(byKey));
        // A search returns a cursor after one second.
        var found = new List<string?>();
        for (var next = "0"; next is not null;)
        {
            var page = await byKey.Json($"GET /page/api/keys?bucket=own&from={next}");
            found.AddRange(page.GetProperty("keys").EnumerateArray().Select(key => key.GetString()));
            next = page.GetProperty("next").GetString();
        }
        Assert.Equal("6f776e", Assert.Single(found));
        // A refusal must not tell whether the bucket exists.
        Assert.Equal(403, await byBucket.Status("GET /v1/buckets/nowhere/keys/a"));
        Assert.Equal(403, await byBucket.Status("GET /v1/locate?bucket=nowhere&key=a"));

        static async Task<string> CountOf(HttpCaller caller) => (await caller.Json("GET /v1/buckets")).GetProperty("buckets")
            .EnumerateArray().Single(bucket => bucket.GetProperty("name").GetString() == "own").GetProperty("keys").ToString();
    }

    [Fact]
    public async Task An_open_connection_follows_the_changes_of_its_account()
    {
        await node.Create("changing", Rights.Of(Role.Write));
        using var caller = new HttpCaller(node, "changing");
        Assert.Equal(204, await caller.Status("PUT /v1/keys/a", "v"));
        await node.Change(new AccountChange.Alter("changing", account => account with { Rights = Rights.Of(Role.Read) }));
        Assert.Equal(403, await caller.Status("PUT /v1/keys/a", "w"));
        await node.Change(new AccountChange.Drop(["changing"]));
        Assert.Equal(401, await caller.Status("GET /v1/keys/a"));
    }

    [Theory]
    [InlineData("disabled", false)]
    [InlineData("demoted", false)]
    [InlineData("narrowed", false)]
    [InlineData("promoted", true)]
    public async Task An_upload_ends_if_it_loses_its_right(string name, bool completes)
    {
        await node.Create(name, Rights.Of(Role.Write));
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, node.HttpPort);
        using var reader = new StreamReader(socket.GetStream());
        await socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"PUT /v1/keys/{name} HTTP/1.1\r\nHost: localhost\r\nAuthorization: {HeaderOf(name)}\r\n"
            + "Content-Length: 1\r\nExpect: 100-continue\r\n\r\n"));
        Assert.Equal(("HTTP/1.1 100 Continue", ""), (await NextLine(), await NextLine()));

        await node.Change(new AccountChange.Alter(name, account => name switch
        {
            "disabled" => account with { IsEnabled = false },
            "demoted" => account with { Rights = Rights.Of(Role.Read) },
            "narrowed" => account with { Rights = account.Rights with { Keys = new PatternSet(["own*"]) } },
            _ => account with { Rights = Rights.All },
        }));
        if (completes) await socket.GetStream().WriteAsync("v"u8.ToArray());
        Assert.Equal(completes ? "HTTP/1.1 204 No Content" : null, await NextLine());

        async Task<string?> NextLine()
        {
            try
            {
                return await reader.ReadLineAsync().WaitAsync(Timeout);
            }
            catch (IOException)
            {
                return null; // the connection was reset
            }
        }
    }

    [Fact]
    public async Task A_certificate_logs_in_as_its_account_unless_a_password_is_given_or_it_is_revoked()
    {
        var secure = new AccountsFixture { UsesTls = true, Settings = ["kv-store.tls.client-certificates=optional"] };
        await secure.InitializeAsync();
        try
        {
            using HttpCaller reader = With("reader", null), stranger = With("stranger", null), admin = With("stranger", "admin");
            Assert.Equal("reader", (await reader.Json("GET /v1/whoami")).GetProperty("name").GetString());
            Assert.Equal(403, await reader.Status("POST /v1/accounts/reader/passwords", new { generate_password = true }));
            Assert.Equal(401, await stranger.Status("GET /v1/whoami"));

            using var shown = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(secure.Folder, "reader.pem"));
            await admin.Json($"POST /v1/revoked-certificates?issuer=CN%3Dcluster&serial={shown.SerialNumber}");
            var failure = await Record.ExceptionAsync(async () => Assert.Equal(401, await reader.Status("GET /v1/whoami")));
            Assert.True(failure is null or HttpRequestException, failure?.Message);
        }
        finally
        {
            await secure.DisposeAsync();
        }

        HttpCaller With(string certificate, string? account)
        {
            var path = Path.Combine(secure.Folder, certificate);
            secure.Authority.Issue(secure.Folder, certificate, isClient: true);
            var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust };
            trust.RevocationMode = X509RevocationMode.NoCheck;
            trust.CustomTrustStore.ImportFromPem(secure.Authority.Pem);
            var handler = new SocketsHttpHandler();
            handler.SslOptions.CertificateChainPolicy = trust;
            handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile($"{path}.pem", $"{path}.key")];
            return new HttpCaller(secure, account, handler: handler);
        }
    }

    private static string HeaderOf(string account) =>
        new BasicCredentials(account, Encoding.UTF8.GetBytes(AccountsFixture.PasswordOf(account))).ToHeader().ToString();

    /// <summary>Passes a request through the middleware, to a route that must not run.</summary>
    private async Task<HttpResponse> Checked(RouteRule? rule, string? header)
    {
        var context = new DefaultHttpContext { RequestServices = node.Services };
        context.Request.Headers.Authorization = header;
        RequestDelegate route = _ => throw new InvalidOperationException("The route has run.");
        context.SetEndpoint(
            new RouteEndpoint(route, RoutePatternFactory.Parse("/new"), 0, rule is null ? new() : new(rule), displayName: null));
        await new AccessMiddleware(node.Node.Accounts, new LoginPort("http", AccountsFixture.PortPassword)).Check(context, route);
        return context.Response;
    }
}
