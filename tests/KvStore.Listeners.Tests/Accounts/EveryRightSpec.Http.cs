using System.Text.RegularExpressions;
using KvStore.Core.Accounts;
using KvStore.Http.Api;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The routes of the HTTP port, including those of the web UI.</summary>
public sealed partial class EveryRightSpec
{
    /// <summary>The bucket and the account that the administrative requests would change.</summary>
    private const string HttpTarget = "http-target";

    private static readonly string[] OpenRoutes =
        ["GET /", "OPTIONS /", "GET /health/live", "GET /health/ready", "GET /health/safe"];

    private static readonly string[] RoutesOfEveryAccount =
    [
        "* /metrics", "GET /login", "GET /page/{file?}", "GET /page/api/cluster", "GET /page/api/report", "GET /v1/status",
        "GET /v1/stats", "GET /v1/links", "GET /v1/hints", "GET /v1/anti-entropy", "GET /v1/compaction", "GET /v1/ring",
        "GET /v1/ring/transfers", "GET /v1/ring/departure", "GET /v1/buckets", "GET /v1/whoami", "GET /v1/tables",
        "GET /v1/sites", "GET /openapi.json",
    ];

    /// <summary>Administrative routes that change nothing, each with its query.</summary>
    private static readonly string[] AdminRoutes =
    [
        "GET /v1/explain ?key=own", "GET /page/api/accepted ?hex=00", "* /page/api/through/{node}/{**path}", "GET /v1/ring/plan",
        "GET /v1/checkpoints", "POST /v1/checkpoints/{id}/renew", "GET /v1/checkpoints/{id}/files/{name}",
        "GET /v1/checkpoints/{id}/checksums/{name}", "GET /v1/restore", "GET /v1/restore/journal ?bucket=own",
        "POST /v1/restore/accounts/plan", "GET /v1/accounts", "GET /v1/accounts/{account}", "GET /v1/revoked-certificates",
        "GET /v1/audit", "GET /v1/restore/occupied ?bucket=own", "GET /page/api/slow-log",
        "GET /v1/log", "POST /v1/log/seal ?stamp=1", "GET /v1/log/readers/{name} ?after=0",
        "POST /v1/log/readers/{name}/release ?through=0",
    ];

    /// <summary>Administrative changes, each with its query or its body.</summary>
    private static readonly string[] ChangeRoutes =
    [
        "POST /v1/repair", "POST /v1/compaction", "POST /page/api/playground/{action}", "POST /v1/ring/leave ?id=6f1d",
        "POST /v1/ring/remove ?id=6f1d", "POST /v1/ring/replace ?id=6f1d&by=6f1d", "POST /v1/ring/commit", "POST /v1/ring/cancel",
        "POST /v1/ring/membership ?mode=manual", "POST /v1/ring/departure", "PUT /v1/sites ?order=a,b", "DELETE /v1/sites",
        "POST /v1/ring/clear", "PUT /v1/buckets/{name} ?ttl=5", "POST /v1/buckets/{name}/empty", "DELETE /v1/buckets/{name}",
        "POST /v1/checkpoints ?holder=spec&onlyForHints=true", "DELETE /v1/checkpoints/{id}", "POST /v1/restore/buckets",
        "POST /v1/restore/keys ?bucket=own", "POST /v1/restore/rows", "POST /v1/restore/items", "POST /v1/restore/accounts",
        """PUT /v1/accounts/{account} {"role":"admin"}""", """PATCH /v1/accounts/{account} {"role":"admin"}""",
        """POST /v1/accounts/{account}/passwords {"generate_password":true}""", "DELETE /v1/accounts/{account}/passwords/{id}",
        "POST /v1/accounts/{account}/certificates ?name=spec", "DELETE /v1/accounts/{account}/certificates ?name=spec",
        "POST /v1/accounts/{account}/access-keys", "DELETE /v1/accounts/{account}/access-keys/{id}",
        "DELETE /v1/accounts/{account}", "POST /v1/revoked-certificates ?issuer=CN%3Dspec&serial=1",
        "DELETE /v1/revoked-certificates ?issuer=CN%3Dspec&serial=1", "PUT /v1/tables/{table}",
        "POST /v1/journals/{bucket}/purge ?id=a", "DELETE /v1/log/readers/{name}",
    ];

    /// <summary>For each kind of key, its methods with their queries. The first creates the key.</summary>
    private static readonly Dictionary<string, string[]> KeyRoutes = new()
    {
        ["keys"] = ["PUT ", "GET ", "POST ?increment=1", "DELETE "],
        ["objects"] = ["GET ", "PATCH ?ttl=500", "DELETE "],
        ["hashes"] = ["PUT ?field=f", "GET ", "POST ?field=g&increment=1", "DELETE ?field=f"],
        ["lists"] = ["POST ?push=last", "GET ", "PUT ?index=0", "DELETE ?value=1"],
        ["sets"] = ["PUT ?member=m", "GET ", "POST ", "DELETE ?member=m"],
        ["sorted-sets"] = ["PUT ?member=m&score=1", "GET ", "POST ?member=m&increment=1", "DELETE ?member=m"],
        ["streams"] = ["POST ?field=f", "GET ", "DELETE ?id=1-1"],
    };

    [Fact]
    public void Every_route_has_a_rule_and_an_expectation()
    {
        var routes = Fixture.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>().ToList();
        Assert.All(routes, route => Assert.NotNull(route.Metadata.GetMetadata<RouteRule>()));
        var mapped =
            from route in routes
            from method in route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["*"]
            where method != "HEAD"
            select $"{method} {route.RoutePattern.RawText}";
        string[] expected =
        [
            .. OpenRoutes, .. RoutesOfEveryAccount, "GET /v1/locate", "GET /page/api/keys",
            "GET /v1/tables/{table}", "GET /v1/tables/{table}/items", "POST /v1/tables/{table}/items",
            "GET /v1/journals", .. JournalLists.Select(list => "GET /v1/journals/{bucket}/" + list),
            .. AdminRoutes.Concat(ChangeRoutes).Concat(FeedRoutes).Select(route => string.Join(' ', route.Split(' ')[..2])),
            .. from kind in KeyRoutes
               from request in kind.Value
               from start in (string[])["/v1", "/v1/buckets/{bucket}"]
               select $"{request.Split(' ')[0]} {start}/{kind.Key}/{{**key}}",
        ];
        Assert.Equal(expected.Order(StringComparer.Ordinal), mapped.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Only_the_health_checks_are_served_without_a_login()
    {
        using var nobody = new HttpCaller(Fixture, account: null);
        foreach (var route in Fixture.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>())
        {
            foreach (var method in route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["*"])
            {
                var name = $"{method} {route.RoutePattern.RawText}";
                var isOpen = OpenRoutes.Contains(name.Replace("HEAD", "GET", StringComparison.Ordinal));
                Assert.Equal((name, isOpen ? 200 : 401), (name, (await SendRoute(nobody, name)).Status));
            }
        }
    }

    [Theory]
    [MemberData(nameof(AccountNames))]
    public async Task Administrative_routes_need_an_admin_and_changes_are_audited(string account)
    {
        using HttpCaller caller = new(Fixture, account), admin = new(Fixture, "admin");
        foreach (var route in OpenRoutes.Concat(RoutesOfEveryAccount))
            Assert.Equal((route, route == "GET /login" ? 302 : 200), (route, (await SendRoute(caller, route)).Status));
        await Fixture.Create(HttpTarget, Rights.Of(Role.Read));
        await admin.Json($"PUT /v1/buckets/{HttpTarget}");
        var before = await admin.Send("GET /v1/ring");
        foreach (var route in AdminRoutes.Concat(ChangeRoutes))
        {
            var entries = (await admin.Audit($"account={account}&limit=10000")).Length;
            Assert.Equal((route, account != "admin"), (route, IsDeniedOverHttp(await SendRoute(caller, route), account)));
            var added = (await admin.Audit($"account={account}&limit=10000")).Length - entries;
            Assert.Equal((route, account != "admin" || ChangeRoutes.Contains(route) ? 1 : 0), (route, added));
        }
        if (account == "admin") return;
        Assert.Equal(before, await admin.Send("GET /v1/ring"));
        await admin.Json($"DELETE /v1/buckets/{HttpTarget}");
        await admin.Json($"DELETE /v1/accounts/{HttpTarget}");
    }

    [Theory]
    [MemberData(nameof(AccountNames))]
    public async Task Routes_on_keys_follow_the_role_and_the_patterns(string account)
    {
        using HttpCaller caller = new(Fixture, account), admin = new(Fixture, "admin");
        foreach (var (bucket, prefix) in ((string, string)[])
            [("default", "own"), ("default", "other"), ("own", "own"), ("own", "other"), ("other", "own")])
        {
            var start = bucket == "default" ? "/v1" : $"/v1/buckets/{bucket}";
            var (mayRead, mayWrite) = MayUseKey(account, bucket, prefix);
            foreach (var (kind, requests) in KeyRoutes)
            {
                var key = $"{prefix}-http-{kind}";
                await admin.Json(
                    Url(kind == "objects" ? "keys" : kind, kind == "objects" ? "PUT " : requests[0]), ValueFor(kind));
                var before = await admin.Send($"GET {start}/objects/{key}");
                foreach (var request in requests.Append("HEAD "))
                {
                    var url = Url(kind, request);
                    var isRead = request is "GET " or "HEAD ";
                    var hasValue = !isRead && request is not ("POST ?increment=1" or ['D', ..]) && ValueFor(kind) is not null;
                    var status = await caller.Status(url, hasValue ? "2" : null);
                    Assert.Equal((url, !(isRead ? mayRead : mayWrite)), (url, status == 403));
                }
                if (!mayWrite) Assert.Equal(before, await admin.Send($"GET {start}/objects/{key}"));
                await admin.Json($"DELETE {start}/objects/{key}");

                string Url(string path, string request) =>
                    request.Replace(" ", $" {start}/{path}/{key}", StringComparison.Ordinal);
            }
            Assert.Equal(mayRead ? 200 : 403, await caller.Status($"GET /v1/locate?bucket={bucket}&key={prefix}"));
            Assert.Equal(
                MayUseKey(account, bucket, "own").Read ? 200 : 403,
                await caller.Status($"GET /page/api/keys?bucket={bucket}&from=0"));
        }

        static string? ValueFor(string kind) => kind is "sets" or "sorted-sets" ? null : "1";
    }

    [Theory]
    [MemberData(nameof(AccountNames))]
    public async Task Routes_on_tables_follow_the_role_and_the_patterns(string account)
    {
        const string Items = """{"items":[{"id":{"S":"a"}}]}""", Definition = """
            {"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
            "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}
            """;
        using HttpCaller caller = new(Fixture, account), admin = new(Fixture, "admin");
        foreach (var prefix in (string[])["other", "own"])
        {
            var path = $"/v1/tables/{prefix}-http";
            var (mayRead, mayWrite) = MayUseKey(account, "other", prefix);
            await admin.Json($"PUT {path}", Definition);
            var listed = (await caller.Send("GET /v1/tables")).Body;
            Assert.Equal(mayRead, listed.Contains($"{prefix}-http", StringComparison.Ordinal));
            Assert.Equal(mayRead ? 200 : 403, await caller.Status($"GET {path}"));
            Assert.Equal(mayRead ? 404 : 403, await caller.Status($"GET {path}-missing"));
            Assert.Equal(mayRead ? 200 : 403, await caller.Status($"GET {path}/items"));
            Assert.Equal(mayWrite ? 200 : 403, await caller.Status($"POST {path}/items", Items));
            Assert.Equal(account == "admin" ? 200 : 403, await caller.Status($"POST {path}/items?allow_unindexed=true", Items));
        }
    }

    /// <summary>What each account of the fixture may do with a key that begins with <c>own</c> or <c>other</c>.</summary>
    private static (bool Read, bool Write) MayUseKey(string account, string bucket, string key) => account switch
    {
        "admin" or "writer" or "channel-writer" => (true, true),
        "reader" => (true, false),
        "bucket-writer" => (bucket != "other", bucket != "other"),
        "key-writer" => (key == "own", key == "own"),
        "key-reader" => (key == "own", false),
        _ => throw new ArgumentException($"There is no expectation for {account}.", nameof(account)),
    };

    /// <summary>A node without a playground also replies 403, so the message decides.</summary>
    private static bool IsDeniedOverHttp((int Status, string Body) response, string account) =>
        response.Status == 403
        && Regex.Unescape(response.Body).Contains($"Account '{account}' does not have", StringComparison.Ordinal);

    private static Task<(int Status, string Body)> SendRoute(HttpCaller caller, string route)
    {
        var parts = route.Replace("{file?}", "", StringComparison.Ordinal).Split(' ');
        var path = RouteValue().Replace(parts[1], HttpTarget);
        var rest = parts.ElementAtOrDefault(2);
        return caller.Send(
            $"{(parts[0] == "*" ? "GET" : parts[0])} {path}{(rest is ['?', ..] ? rest : "")}", rest is ['{', ..] ? rest : null);
    }

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex RouteValue();
}
