using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Tests.Objects;

/// <summary>The commands on hashes while time passes, which a comparison with redis-server cannot control.</summary>
public sealed class FieldExpirySpec
{
    private readonly TestKeys _keys = new();

    [Theory]
    [InlineData("HLEN h", ":2")]
    [InlineData("HGETALL h", "*4 $1 b $1 2 $1 c $1 3")]
    [InlineData("HMGET h a b", "*2 $-1 $1 2")]
    [InlineData("HEXISTS h a", ":0")]
    [InlineData("HSTRLEN h a", ":0")]
    [InlineData("HSCAN h 0 NOVALUES", "*2 $1 0 *2 $1 b $1 c")]
    [InlineData("HDEL h a", ":0")]
    [InlineData("HSETNX h a 9", ":1")]
    [InlineData("HSET h a 9 b 9|HTTL h FIELDS 2 a b", ":1|*2 :-1 :-1")]
    [InlineData("HINCRBY h a 5|HINCRBY h b 5|HINCRBYFLOAT h b .5|HPTTL h FIELDS 2 a b", ":5|:7|$3 7.5|*2 :-1 :1100")]
    [InlineData("HTTL h FIELDS 3 a b c|HEXPIRETIME h FIELDS 1 b", "*3 :-2 :2 :-1|*1 :4")]
    [InlineData("HPERSIST h FIELDS 3 a b c", "*3 :-2 :1 :-1")]
    [InlineData("HPEXPIRE h 5 FIELDS 2 a c|HPEXPIRETIME h FIELDS 1 c", "*2 :-2 :1|*1 :2005")]
    [InlineData("HPEXPIREAT h 2000 FIELDS 2 b c|EXISTS h", "*2 :2 :2|:0")]
    [InlineData("COPY h copy|RENAME copy to|HPTTL to FIELDS 2 a b", ":1|+OK|*2 :-2 :1100")]
    public void An_expired_field_is_absent(string commands, string replies)
    {
        Ask(1000, "HSET h a 1 b 2 c 3|HEXPIRE h 1 FIELDS 1 a|HPEXPIREAT h 3100 FIELDS 1 b");
        Assert.Equal(replies, Ask(2000, commands));
    }

    [Fact]
    public void A_key_whose_fields_have_all_expired_is_absent()
    {
        Ask(1000, "HSET h a 1|HEXPIRE h 1 FIELDS 1 a|EXPIRE h 100");
        Assert.Equal(":1|:99", Ask(1999, "EXISTS h|TTL h"));
        Assert.Equal(":0|+none|$-1|:-2|:1|:-1", Ask(2000, "EXISTS h|TYPE h|GET h|TTL h|SADD h m|TTL h"));
    }

    [Fact]
    public void A_fast_clock_expires_no_field()
    {
        Ask(1000, "HSET h a 1 b 2|HEXPIRE h 1 FIELDS 1 a");
        var fast = TestKeys.At(9000) with { Majority = new MajorityTime { Reached = 1000 } };
        _keys.Run(TestKeys.Read("HPEXPIREAT", "h", "5000", "FIELDS", "1", "b"), fast);
        Assert.Equal("*2 :1000 :4000", Ask(1000, "HPTTL h FIELDS 2 a b"));
    }

    [Fact]
    public void Expired_fields_do_not_accumulate()
    {
        Ask(0, "HSET h lasting 1");
        for (var now = 1; now < 100; now++)
        {
            string[] fields = [.. Enumerable.Range(0, 100).Select(i => $"{now}:{i}")];
            Ask(now, $"HSET h {string.Join(" v ", fields)} v|HPEXPIRE h 1 FIELDS 100 {string.Join(' ', fields)}");
            Assert.Equal(101, _keys["h"].Members!.Count);
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(50)]
    [InlineData(2500)]
    public void Pages_and_random_fields_of_a_large_hash_skip_expired_fields(int oneIn)
    {
        Member[] fields = [.. Enumerable.Range(1, 5000).Select(
            i => new Member(TestKeys.Bytes($"{i:D4}"), new byte[900]) { ExpiresAt = i % oneIn == 0 ? 9000 : 500 })];
        _keys["h"] = KeyValue.Of(Members.OfSorted(ObjectType.Hash, fields));
        string[] living = [.. fields.Where(field => field.ExpiresAt > 1000).Select(field => Text(field.Name))];
        var at = TestKeys.At(1000) with { Cursors = new MemberCursors() };

        var scanned = new List<string>();
        var cursor = "0";
        do
        {
            var reply = Texts("HSCAN", "h", cursor, "NOVALUES");
            cursor = reply[0];
            scanned.AddRange(reply[1..]);
        }
        while (cursor != "0");
        Assert.Equal(living, scanned);
        Assert.Equal(living, Paged(MembersAfter));
        Assert.Equal(living, Paged(after => ExportPage.Read(Run(ExportPage.Ask(Key.Of("h"), after)))!));
        Assert.Equal(living, Texts("HRANDFIELD", "h", "9999").Order());
        Assert.All([1, 10, -10, -300], count =>
        {
            var chosen = Texts("HRANDFIELD", "h", $"{count}");
            if (count < 0) Assert.Equal(-count, chosen.Length);
            else Assert.Equal(Math.Min(count, living.Length), chosen.Distinct().Count());
            Assert.Empty(chosen.Except(living));
        });

        Reply Run(Invocation invocation) => _keys.Run(invocation, at);

        ExportPage MembersAfter(ReadOnlyMemory<byte>? after)
        {
            var page = MemberPage.Read(Run(MemberPage.Ask(Key.Of("h"), 70, after)))!;
            return new ExportPage(page.Type, page.ExpiresAt, Value: default, page.Members, page.Next);
        }

        string[] Texts(params string[] command) =>
            [.. ObjectCalls.Leaves(Run(TestKeys.Read(command))).Select(ObjectCalls.Bytes).Select(Text)];
    }

    private static IEnumerable<string> Paged(Func<ReadOnlyMemory<byte>?, ExportPage> read)
    {
        for (var page = read(null); page is not null; page = page.Next is null ? null : read(page.Next))
        {
            foreach (var member in page.Members) yield return Text(member.Name);
        }
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => System.Text.Encoding.Latin1.GetString(bytes.Span);

    private string Ask(long now, string commands) =>
        string.Join('|', commands.Split('|').Select(command => Resp.Shown(_keys.Ask(now, command.Split(' ')))));
}
