using System.Security.Cryptography;
using KvStore.Listeners.Tests.Redis.Announcements;
using KvStore.Listeners.Tests.Redis.Commands;

namespace KvStore.Listeners.Tests.Accounts;

public sealed partial class RedisAccountsSpec
{
    [Theory]
    [InlineData("+@read", "off resetchannels -@all +@read")]
    [InlineData("on ~a* %RW~b &c +@read +@write", "on ~a* ~b resetchannels &c -@all +@read +@write")]
    [InlineData("allkeys allchannels allcommands", "off ~* &* +@all")]
    [InlineData("~a* &* +@all", "off ~a* &* +@all")]
    [InlineData("~* &* +@all -@admin", "off ~* &* +@all -@admin")]
    [InlineData("~* &* +@all -@write", "off ~* &* +@all -@write")]
    [InlineData("~a* +@role-write", "off ~a* resetchannels -@all +@role-write")]
    [InlineData("~* &* +@all bucket=a bucket=b*", "off ~* &* resetbuckets bucket=a bucket=b* +@all")]
    [InlineData("on ~* &* +@all bucket=a reset ~k +@read", "off ~k resetchannels -@all +@read")]
    [InlineData("on skip-sanitize-payload", "on resetchannels -@all")]
    [InlineData("~* &* +@all -@DANGEROUS +info -@search", "off ~* &* +@all -@dangerous +info -@search")]
    [InlineData("+get +config|get +select|0 -debug +get", "off resetchannels -@all +config|get +select|0 -debug +get")]
    [InlineData("%W~w ~b %R~r +@read (+set ~s &c)", "off ~b %R~r %W~w resetchannels -@all +@read (~s &c -@all +set)")]
    public void Rules_give_an_account_no_more_than_they_ask_for_and_its_listing_recreates_it(string rules, string listed)
    {
        using var admin = node.Redis("admin");
        foreach (var given in (string[])[rules, listed])
        {
            Assert.Equal("+OK", admin.Say($"ACL SETUSER ruled {given}"));
            Assert.Contains(ReplyTree.Of(admin.Ask("ACL", "LIST")).Items, line => line.Text == $"user ruled {listed}");
            Assert.Equal(":1", admin.Say("ACL DELUSER ruled ruled nobody"));
        }
    }

    [Theory]
    [InlineData("+@all -@risky", "modifier '-@risky': Unknown command or category name in ACL")]
    [InlineData("+@all -config|sett", "modifier '-config|sett': Unknown command")]
    [InlineData("+@all -select|1", "modifier '-select|1': Unknown command")]
    [InlineData("+@all %X~a*", "modifier '%X~a*': Syntax error")]
    [InlineData("+@all (~a*", "Unmatched parenthesis in acl selector starting at '(~a*'")]
    [InlineData("+@all (>secret)", "modifier '>(redacted)': Syntax error")]
    [InlineData("+@all nopass", "set kv-store.accounts.min-password-length = 0")]
    [InlineData("+@all >short", "lower kv-store.accounts.min-password-length")]
    [InlineData("+@all #abc", "modifier '#(redacted)'")]
    [InlineData("+@all >short", "modifier '>(redacted)': A password has 8")]
    [InlineData("+@all mistyped", "modifier '(redacted)': Syntax error")]
    [InlineData("+@all allkeys ~a", "Adding a pattern after the * pattern")]
    [InlineData("+@all ~", "A pattern or a certificate name has 1 to")]
    [InlineData("+@all >a >b >c >d >e", "at most 256 rules, 4 of them passwords")]
    public void A_rule_that_does_not_map_is_refused_by_name_and_changes_nothing(string rules, string error)
    {
        using var admin = node.Redis("admin");
        Assert.Contains(error, admin.Say($"ACL SETUSER refused {rules}"), StringComparison.Ordinal);
        Assert.Equal("_$", admin.Say("ACL GETUSER refused"));
    }

    [Theory]
    [InlineData(255, 60_000, "at most 512 KiB of rules")]
    [InlineData(8, 60_000, "A pattern has at most 256 bytes")]
    [InlineData(65, 10, "at most 64 patterns")]
    public void Oversized_rules_are_refused_before_any_password_is_looked_at(int count, int bytes, string error)
    {
        using var admin = node.Redis("admin");
        var rules = Enumerable.Range(0, count).Select(i => $"~{i}{new string('x', bytes)}");
        Assert.Contains(error, admin.Run(["ACL", "SETUSER", "oversized", "<not a password", .. rules]), StringComparison.Ordinal);
        Assert.Equal("_$", admin.Say("ACL GETUSER oversized"));
    }

    [Theory]
    [InlineData("read")]
    [InlineData("write")]
    public async Task A_stored_role_is_listed_by_its_name_and_survives_other_changes(string role)
    {
        var name = $"stored-{role}";
        var rights = Core.Accounts.Rights.Of(Core.Accounts.RoleNames.Parse(role)!.Value);
        await node.Create(name, rights);
        using var admin = node.Redis("admin");
        var listed = $"on ~* &* -@all +@role-{role}";
        Assert.Contains(ReplyTree.Of(admin.Ask("ACL", "LIST")).Items, line => line.Text == $"user {name} {listed}");
        foreach (var rules in (string[])["off allkeys", $"reset {listed}"])
        {
            Assert.Equal("+OK", admin.Say($"ACL SETUSER {name} {rules}"));
            Assert.Equal(rights, node.Node.Accounts.Catalogue.Find(name)!.Rights);
        }
    }

    [Fact]
    public async Task A_password_is_replaced_without_a_gap_and_appears_nowhere()
    {
        await node.Create("rotating", Core.Accounts.Rights.All);
        using RawRedis monitor = node.Redis("admin"), old = node.Redis("rotating"), renewed = new(node.RedisPort);
        old.Say("CONFIG SET slowlog-log-slower-than 0");
        monitor.Say("MONITOR");
        Assert.Equal("+OK", old.Run("ACL", "SETUSER", "rotating", ">password of rotating", ">hunter-two"));
        Assert.Equal("+OK", renewed.Say("AUTH rotating hunter-two"));
        Assert.Equal(2, ReplyTree.Of(old.Ask("ACL", "GETUSER", "rotating")).Items[3].Items.Length);
        Assert.Equal("+OK", old.Run("ACL", "SETUSER", "rotating", "<password of rotating"));
        old.AssertClosed();

        string[] lines =
        [
            "AUTH hunter-two rotating", "ACL SETUSER >hunter-two", "ACL SETUSER rotating hunter-two", "ACL SETUSR a >hunter-two",
            "CONFIG SET kv-store.listeners.resp.password hunter-two", "HELLO 2 AUTH rotating hunter-two", "SLOWLOG GET -1",
            "ACL LOG", "ACL LIST", "CONFIG GET *", "CONFIG SET slowlog-log-slower-than 10000", "ECHO end",
        ];
        var shown = lines.Select(renewed.Say).ToList();
        do shown.Add(monitor.Next());
        while (!shown[^1].EndsWith("\"end\"", StringComparison.Ordinal));
        shown.AddRange((await node.Node.Accounts.Audit.Read(1000, _ => true)).Select(entry => $"{entry}"));
        Assert.DoesNotContain(shown, text => text.Contains("hunter-two", StringComparison.Ordinal));
        Assert.DoesNotContain(shown, text => text.Contains("password of", StringComparison.Ordinal));
    }

    [Fact]
    public void A_password_and_its_digest_are_the_same_credential()
    {
        using RawRedis admin = node.Redis("admin"), client = new(node.RedisPort);
        var digest = Convert.ToHexStringLower(SHA256.HashData("app-password"u8));
        Assert.Equal("+OK", admin.Say($"ACL SETUSER hashed on +ping #{digest} >app-password"));
        var stored = Assert.Single(node.Node.Accounts.Catalogue.Find("hashed")!.Passwords);
        Assert.False(stored.Matches(Convert.FromHexString(digest)));
        Assert.Equal("+OK", client.Say("AUTH hashed app-password"));
        Assert.Equal("+OK", admin.Say("ACL SETUSER hashed <app-password"));
        client.AssertClosed();
        Assert.Equal("+OK", admin.Say($"ACL SETUSER hashed >app-password !{digest}"));
        Assert.Empty(node.Node.Accounts.Catalogue.Find("hashed")!.Passwords);
    }

    [Fact]
    public void A_rule_takes_only_its_command_from_a_role_and_applies_to_an_open_transaction()
    {
        using RawRedis admin = node.Redis("admin"), client = new(node.RedisPort);
        Assert.Equal("+OK", admin.Say("ACL SETUSER narrowed on >app-password ~* &* +@role-write"));
        Assert.All(["AUTH narrowed app-password", "MULTI", "DEL narrowed", "PING"], line => client.Say(line));
        Assert.Equal("+OK", admin.Say("ACL SETUSER narrowed -del"));
        Assert.Matches(@"^\*\[-NOPERM ACLs rules changed .* \+PONG\]$", client.Say("EXEC"));
        Assert.StartsWith("-NOPERM", client.Say("ACL LIST"), StringComparison.Ordinal);
        Assert.Equal("+OK", admin.Say("ACL SETUSER narrowed -exec"));
        client.Say("MULTI");
        Assert.StartsWith("-EXECABORT Transaction discarded because of: NOPERM", client.Say("EXEC"), StringComparison.Ordinal);
        Assert.Equal("+PONG", client.Say("PING"));
    }

    [Theory]
    [InlineData("~* &* +@all -flushall", "ACL LIST", true)]
    [InlineData("~a* &* +@all -flushall", "ACL LIST", false)]
    [InlineData("~* &* -@all +@read +@write", "SET w v", true)]
    [InlineData("~* &* -@all +@read +@write", "EVAL return(1) 0", false)]
    [InlineData("~* &* -@all +@read +@write", "SELECT 1", false)]
    [InlineData("~* &* -@all +@read +@write", "PUBLISH news x", false)]
    [InlineData("~* &* -@all +@read +@write", "CONFIG GET maxmemory", false)]
    [InlineData("~* &* +@read", "SUBSCRIBE news", false)]
    [InlineData("~* &* +@read", "INFO", false)]
    [InlineData("~* &* +@all -@admin", "CLIENT LIST", false)]
    [InlineData("~* &* +@all -@write", "PUBLISH news x", true)]
    [InlineData("~* &* +@read +@write +@admin", "EVAL return(1) 0", false)]
    [InlineData("+slowlog", "SLOWLOG LEN", true)]
    [InlineData("+acl|deluser", "ACL DELUSER nobody", true)]
    [InlineData("+select|1", "SELECT 1", true)]
    [InlineData("+select|1", "SELECT 2", false)]
    [InlineData("~* +@all -xgroup|destroy", "XGROUP DESTROY\0x k g", false)]
    [InlineData("~* +@all -function", "KV.DEL k BUCKET kv.functions", false)]
    [InlineData("%W~w +set", "SET w v", true)]
    [InlineData("%W~w +set", "SET w v GET", false)]
    [InlineData("%R~r +sort", "SORT r STORE r", false)]
    [InlineData("+copy ~a (+copy ~b)", "COPY a b", false)]
    [InlineData("+eval (+set %W~w)", "EVAL return(redis.call('set','w',1)) 0", true)]
    [InlineData("+eval", "EVAL return(redis.call('time')) 0", false)]
    [InlineData("+sort ~{s}list (+set ~*)", "SORT {s}list GET {s}*", false)]
    [InlineData("+sort ~{s}list (+sort ~{s}1)", "SORT {s}list GET {s}*", false)]
    [InlineData("+sort %R~{s}*", "SORT {s}list GET {s}*", true)]
    [InlineData("~* +get +select|12", "KV.GET k BUCKET db12", true)]
    [InlineData("~* +get +select|12", "KV.GET k BUCKET db1", false)]
    [InlineData("~* +move +select bucket=default", "MOVE k 1", false)]
    [InlineData("~* +copy +select bucket=default", "COPY k k DB 1", false)]
    [InlineData("~* +move +select|2", "MOVE k 1", false)]
    [InlineData("~* +@all -select", "COPY k k DB 1 REPLACE", false)]
    [InlineData("~* +copy +select|12", "COPY absent absent DB 12", true)]
    public void Rules_decide_by_the_arguments_and_the_patterns(string rules, string line, bool isAllowed)
    {
        using RawRedis admin = node.Redis("admin"), client = new(node.RedisPort);
        admin.Say("RPUSH {s}list 1");
        Assert.Equal("+OK", admin.Say($"ACL SETUSER decided reset on >app-password {rules}"));
        Assert.Equal("+OK", client.Say("AUTH decided app-password"));
        Assert.Matches(isAllowed ? "^[^-]" : "^-(NOPERM|ERR .*ACL )", client.Say(line));
        admin.Say("DEL w {s}list");
    }

    [Fact]
    public void The_same_change_from_several_connections_at_once_succeeds_for_each()
    {
        using RawRedis one = node.Redis("admin"), other = node.Redis("admin");
        Assert.All([one, other], redis => redis.Send("ACL", "SETUSER", "twice", "+@read", ">the same password"));
        Assert.Equal(("+OK", "+OK"), (one.Next(), other.Next()));
        Assert.Single(node.Node.Accounts.Catalogue.Find("twice")!.Passwords);
        Assert.All([one, other], redis => redis.Send("ACL", "DELUSER", "twice"));
        Assert.Equal([":0", ":1"], new[] { one.Next(), other.Next() }.Order());
    }

    [Fact]
    public async Task Administrative_commands_are_audited_also_when_denied_or_queued()
    {
        await node.Create("audited", Core.Accounts.Rights.All);
        using var redis = node.Redis("audited");
        Assert.All(
            "SELECT 9;FLUSHDB;FLUSHDB NOW;GET a;MULTI;CONFIG SET slowlog-max-len 128;EXEC;ACL SETUSER audited -@admin;MONITOR"
                .Split(';'),
            line => redis.Say(line));
        Assert.Equal(
            [
                "redis acl setuser audited -@admin: done", "redis config set slowlog-max-len 128: done",
                "redis flushdb bucket db9: done", "redis flushdb bucket db9: refused", "redis monitor : denied",
            ],
            (await node.Node.Accounts.Audit.Read(100, entry => entry.Account == "audited"))
                .Select(entry => $"{entry.Port} {entry.Action} {entry.Detail}: {entry.Outcome}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void ACL_describes_accounts_and_denials_as_Redis_does()
    {
        using RawRedis admin = node.Redis("admin"), limited = node.Redis("key-reader");
        admin.Say("ACL LOG RESET");
        Assert.All(["GET a", "GET a", "DEL own"], line => limited.Say(line));
        Assert.Equal(
            ["1 command toplevel del key-reader", "2 key toplevel a key-reader"],
            ReplyTree.Of(admin.Ask("ACL", "LOG")).Items
                .Select(entry => string.Join(' ', entry.Items.Chunk(2).Take(5).Select(field => field[1].Text))));
        Assert.Equal("+OK", admin.Say("ACL DRYRUN key-reader GET own"));
        Assert.Equal("$User key-reader has no permissions to access the 'a' key", admin.Say("ACL DRYRUN key-reader MGET own a"));
        Assert.Equal("$User reader has no permissions to run the 'set' command", admin.Say("ACL DRYRUN reader SET a b"));
        Assert.Equal("-ERR wrong number of arguments for 'get' command", admin.Say("ACL DRYRUN reader GET"));
        Assert.Matches(
            @"^\*\[\$flags \*\[\$on\] \$passwords \*\[\$\w{8}\] \$commands \$-@all \+@role-read \$keys \$~own\* "
            + @"\$channels \$&\* ",
            admin.Say("ACL GETUSER key-reader"));
        Assert.StartsWith("*[$keyspace $read $write $set ", limited.Say("ACL CAT"), StringComparison.Ordinal);
        Assert.Contains("$config|set ", limited.Say("ACL CAT admin"), StringComparison.Ordinal);
        Assert.Matches("^.[0-9a-f]{64}.[0-9a-f]{2}$", limited.Say("ACL GENPASS") + limited.Say("ACL GENPASS 5"));
        Assert.Equal("-ERR The 'default' user cannot be removed", admin.Say("ACL DELUSER default"));
        Assert.StartsWith("-ERR ACL SAVE is not offered", admin.Say("ACL SAVE"), StringComparison.Ordinal);
    }
}
