using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Listeners.Tests.Redis.Announcements;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Server.Commands;
using KvStore.Wire;
using static KvStore.Listeners.Tests.Accounts.RedisSamples;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Accounts with rules for commands, at every port.</summary>
public sealed partial class EveryRightSpec
{
    private const string Ruled = "ruled";

    [Fact]
    public void Rules_can_name_every_Redis_command_and_subcommand() => Assert.Empty(
        from command in RedisCommands.All
        where command.Name != "SENTINEL"
        from one in CommandDescription.Subcommands(command).Prepend(command)
        where NamedCommand.Find(one.Name) is null
        select one.Name);

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(0)]
    [InlineData(1)]
    public void A_command_that_a_rule_removes_runs_neither_directly_nor_in_a_script_or_a_transaction(int half)
    {
        string[] needed = ["AUTH", "HELLO", "QUIT", "RESET", "SELECT", "EVAL", "MULTI", "EXEC"];
        var removed = All.Select(sample => NameOf(sample.Words)).Except(needed).Where((_, i) => i % 2 == half).ToList();
        using var admin = Fixture.Redis("admin");
        SetRules($"~* &* +@all -{string.Join(" -", removed)}");
        using var redis = Fixture.Redis(Ruled);
        foreach (var (need, sample) in All)
        {
            var use = new RedisUse(need, Filled(sample, -1), 0, IsVariant: false, IsAllowed: !removed.Contains(NameOf(sample)));
            IEnumerable<string> replies =
                use.IsAllowed ? [admin.Run(["ACL", "DRYRUN", Ruled, .. use.Words])] : RedisReplies(redis, use);
            foreach (var reply in replies)
                Assert.True(use.IsAllowed ? reply == "+OK" : !use.IsSurprise(reply), $"{string.Join(' ', sample)}: {reply}");
        }

        static string NameOf(string[] words) => words[0] switch
        {
            "KV.GET" or "KV.DEL" => words[0][3..],
            "KV.PUT" => "SET",
            "KV.USE" => "SELECT",
            "ACL" or "CLIENT" or "CONFIG" or "FUNCTION" or "SCRIPT" or "XGROUP" => $"{words[0]}|{words[1]}",
            _ => words[0],
        };
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Generated_rules_allow_what_they_allow_in_Redis_also_in_scripts()
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = Fixture.Redis("admin");
        var random = new Random(69);
        var differences = new Dictionary<string, string>();
        var samples = All.Where(one => one.Words[0] is not ("SENTINEL" or ['K', 'V', '.', ..])).ToList();
        string[] categories = [.. NamedCommand.NamesOf(~CommandCategories.None).Select(name => $"@{name}")];
        for (var round = 0; round < 2 * categories.Length; round++)
        {
            // With patterns, administration and commands on all keys differ on purpose.
            var hasPatterns = round >= categories.Length;
            var rules = hasPatterns
                ? $"~b %R~r %W~w &b +@all {Some()} (~s %R~w {Some()})"
                : $"~* &* +{categories[round]}";
            SetRules(rules);
            Assert.Equal("+OK", theirs.Say($"ACL SETUSER {Ruled} reset {rules}"));
            foreach (var (_, sample) in samples.Where(one => !hasPatterns || one.Need <= Need.Publish))
            {
                var words = Array.ConvertAll(sample, word => word is "@" or "&" ? $"{"bbrrwwsx"[random.Next(8)]}" : word);
                string[] dryRun = ["ACL", "DRYRUN", Ruled, .. words];
                var expected = theirs.Run(dryRun);
                var actual = ours.Run(dryRun);
                var inScript = IsAllowedInScript(words);
                var isAllowed = expected == "+OK";
                if (isAllowed != (actual == "+OK") || inScript == !isAllowed)
                    differences.TryAdd(words[0], $"{rules}: {string.Join(' ', words)}: {expected}, {actual}, {inScript}");
            }
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences.Values));

        string Some() => string.Join(' ', Enumerable.Range(0, 6).Select(i => "++-"[random.Next(3)]
            + (i % 2 == 0 ? categories[random.Next(categories.Length)] : samples[random.Next(samples.Count)].Words[0])));
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("~* +publish", false, false)]
    [InlineData("~* +@read +publish", true, false)]
    [InlineData("%R~* +@all", true, false)]
    [InlineData("+publish (~* +@all -@admin)", true, true)]
    public async Task Rules_apply_to_every_request_on_data_at_the_other_ports(string rules, bool reads, bool writes)
    {
        await Remoting.Prepare(Fixture);
        SetRules(rules);
        using var connection = await WireConnection.LogIn(Fixture, Ruled);
        foreach (var (request, need) in Remoting.Cases().Where(one => one.Need is { Bucket: "other" } or { Role: Role.Admin }))
        {
            var isAllowed = need.Role == Role.Read ? reads : need.Role == Role.Write && writes;
            Assert.True(isAllowed != await IsDeniedOnWire(connection, request), $"{request}");
        }
        using var http = new HttpCaller(Fixture, Ruled);
        string[] lines =
        [
            .. from kind in KeyRoutes
               from request in kind.Value
               select request.Replace(" ", $" /v1/buckets/other-wire/{kind.Key}/{kind.Key}", StringComparison.Ordinal),
            "GET /page/api/keys?bucket=own&from=0", "GET /v1/journals/own/ids", "GET /v1/tables/none/items",
            "POST /v1/tables/none/items",
        ];
        // Adding several members needs a body of its own form, and is SADD like PUT.
        foreach (var line in lines.Where(line => !line.EndsWith("/sets", StringComparison.Ordinal) || line[0] == 'G'))
            Assert.Equal((line, line[0] == 'G' ? reads : writes), (line, await http.Status(line) != 403));
        using var console = await ConsoleOf(Ruled);
        foreach (var line in ConsoleOnKeys.Skip(1))
            Assert.Equal(line == "kv get" ? reads : writes, !await IsDeniedAtConsole(console, $"{line} -k ruled", Ruled));
    }

    [Fact]
    public async Task A_request_at_another_port_counts_as_the_command_that_does_the_same()
    {
        await Remoting.Prepare(Fixture);
        SetRules("~* &* +@all -del -flushdb -lrange");
        using var connection = await WireConnection.LogIn(Fixture, Ruled);
        foreach (var (request, _) in Remoting.Cases().Where(one => one.Need.Bucket == "other"))
        {
            var removes = request is Put { Value: null } or ChangeBucket
                or StrongKeyRequest { Command: Core.StrongCalls.StrongOperation.Delete };
            Assert.True(removes == await IsDeniedOnWire(connection, request), $"{request}");
        }
        using var http = new HttpCaller(Fixture, Ruled);
        string[] denied =
        [
            "DELETE /v1/keys/k", "DELETE /v1/objects/k", "GET /v1/lists/k", "GET /v1/objects/k", "DELETE /v1/buckets/none",
            "PUT /v1/tables/own-ruled",
        ];
        foreach (var line in denied) Assert.Equal((line, 403), (line, await http.Status(line)));
        Assert.Equal(404, await http.Status("GET /v1/hashes/k"));
        await using var program = new TextClient(Fixture);
        var reply = await program.AskWords(["auth", Ruled, AccountsFixture.PasswordOf(Ruled), "delete", "k"]);
        Assert.StartsWith("NOPERM Account 'ruled' does not have the right +del.", reply, StringComparison.Ordinal);

        SetRules("~own* +kv.table|create");
        Assert.Equal(
            (400, 403), (await http.Status("PUT /v1/tables/own", "{}"), await http.Status("PUT /v1/tables/other", "{}")));
    }

    [Theory]
    [InlineData("~* &* +@all", true)]
    [InlineData("~own* +slowlog|get", true)]
    [InlineData("~own* +@all", false)]
    [InlineData("~* &* +@all -slowlog", false)]
    [InlineData("~* &* +@read +slowlog|len", false)]
    public async Task The_web_UI_shows_the_slow_log_to_the_accounts_that_may_run_SLOWLOG_GET(string rules, bool isAllowed)
    {
        SetRules(rules);
        using var redis = Fixture.Redis(Ruled);
        Assert.Equal(isAllowed, !redis.Run(["SLOWLOG", "GET"]).StartsWith("-NOPERM", StringComparison.Ordinal));
        using var http = new HttpCaller(Fixture, Ruled);
        Assert.Equal(isAllowed ? 200 : 403, await http.Status("GET /page/api/slow-log"));
        var account = (await http.Json("GET /page/api/cluster")).GetProperty("account");
        Assert.Equal(isAllowed, account.GetProperty("mayReadSlowLog").GetBoolean());
    }

    private static async Task<bool> IsDeniedOnWire(WireConnection connection, IWireMessage request) =>
        await connection.Ask(request) is BadRequest bad && bad.Text.StartsWith("NOPERM ", StringComparison.Ordinal);

    private void SetRules(string rules)
    {
        using var admin = Fixture.Redis("admin");
        Assert.Equal(
            "+OK",
            admin.Run(["ACL", "SETUSER", Ruled, "reset", "on", $">{AccountsFixture.PasswordOf(Ruled)}", .. rules.Split(' ')]));
    }

    /// <summary>Decides as a leader does, with the rights that a script has carried. Null if no script can call it.</summary>
    private bool? IsAllowedInScript(string[] words)
    {
        var call = InvocationOf(words);
        var rights = Fixture.Node.Accounts.Catalogue.Find(Ruled)!.Rights;
        if (CommandTable.Find(call.Name)?.Has(CommandFlags.Internal) != false) return null;
        if (!CommandTable.TryParse(call, out var command, out _)) return null;
        Assert.True(CommandTable.TryParse(RestrictedCommand.Of(rights, InvocationOf(["EVAL", "", "0"])), out var script, out _));
        return CommandRights.Check(((RestrictedCommand)script).Rights, BucketName.Default, command, call) == Denial.None;

        static Invocation InvocationOf(string[] line) =>
            new(line[0], [.. line.Skip(1).Select(one => Encoding.UTF8.GetBytes(one))]);
    }
}
