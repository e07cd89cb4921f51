using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Tests.Objects;

/// <summary>Tests commands on objects of a few hundred pages, and counts the page reads.</summary>
public sealed class LargeObjectsSpec
{
    private const int Count = 20_000;

    [Theory]
    [InlineData(
        ObjectType.Hash,
        "HSET k 10000 v; HGET k 10000; HDEL k 10000; HLEN k; HRANDFIELD k 2; HSCAN k 0; KV.MEMBERS k 9 10000; OBJECT ENCODING k")]
    [InlineData(
        ObjectType.List,
        "LPUSH k x; RPOP k 3; LINDEX k 9000; LSET k 9000 x; LRANGE k 9000 9005; LTRIM k 1 -2; "
        + "LTRIM k 9000 9005; LREM k -1 19999")]
    [InlineData(ObjectType.List, "LMOVE k k LEFT RIGHT; LPOS k x MAXLEN 9; SORT k BY nosort LIMIT 9000 2; MEMORY USAGE k; DEL k")]
    [InlineData(
        ObjectType.Set,
        "SADD k x; SPOP k 2; SRANDMEMBER k -2; SINTER k few; SDIFF few k; SINTERCARD 2 k k LIMIT 5; SMOVE k few 10000")]
    [InlineData(
        ObjectType.SortedSet,
        "ZINCRBY k 1 10000; ZRANK k 10000; ZCOUNT k 9 19000; ZRANGE k 0 inf BYSCORE LIMIT 9000 2; ZPOPMAX k; ZINTER 2 k few")]
    [InlineData(ObjectType.SortedSet, "ZLEXCOUNT k [1 +; ZREMRANGEBYSCORE k 9 inf; ZRANGESTORE few k 9000 9002")]
    public void A_command_on_few_members_reads_few_pages(ObjectType type, string commands)
    {
        var disk = new Disk(type);
        Assert.True(disk.Pages.Count > 200);
        Assert.All(commands.Split("; "), command =>
        {
            Assert.IsNotType<Reply.Error>(disk.Run(command.Split(' ')));
            Assert.InRange(disk.Reads, 0, 10);
        });
    }

    [Theory]
    [InlineData("SCARD", "k")]
    [InlineData("EVAL", "return redis.call('scard', KEYS[1])", "1", "k")]
    public void A_lost_page_fails_a_command_even_if_its_script_catches_errors_and_the_next_one_runs(params string[] next)
    {
        var disk = new Disk(ObjectType.Set);
        disk.Pages.Clear();
        Assert.Throws<CellsException>(() => disk.Run("SMEMBERS", "k"));
        Assert.Throws<CellsException>(() => disk.Run("SINTER", "k", "few"));
        Assert.Throws<CellsException>(() => disk.Run("EVAL", "pcall(redis.pcall, 'smembers', KEYS[1]) return 1", "1", "k"));
        Assert.Equal(new Reply.Integer(Count), disk.Run(next));
    }

    [Fact]
    public void A_list_is_trimmed_though_its_rest_is_too_large_to_be_written_again()
    {
        var value = new byte[4000];
        Cell[] cells = [.. Enumerable.Range(0, 10_000).Select(i => new Cell(ListPosition.Of(i, 0), value, CellWrite.None))];
        var keys = new TestKeys
        {
            ["k"] = KeyValue.Of(Members.Of(ObjectType.List, CellMap.Of(type => type == ObjectType.List ? cells : []))),
        };
        Assert.IsNotType<Reply.Error>(keys.Run(TestKeys.Read(["LTRIM", "k", "0", "4499"]), TestKeys.At(now: 0)));
        Assert.Equal(4500, keys["k"].Members!.Count);
    }

    [Theory]
    [InlineData("ASC", "2 3")]
    [InlineData("DESC", "9997 9996")]
    public void A_sort_with_a_limit_is_not_bounded_by_the_size_of_its_input(string direction, string expected)
    {
        Cell[] cells = [.. Enumerable.Range(0, 10_000).Select(i => new Cell(
            ListPosition.Of(i, 0), TestKeys.Bytes($"{i * 7919 % 10_000}".PadLeft(2000, '0')), CellWrite.None))];
        var keys = new TestKeys
        {
            ["k"] = KeyValue.Of(Members.Of(ObjectType.List, CellMap.Of(type => type == ObjectType.List ? cells : []))),
        };

        var reply = keys.Run(TestKeys.Read(["SORT", "k", "ALPHA", direction, "LIMIT", "2", "2"]), TestKeys.At(now: 0));

        var elements = Assert.IsType<Reply.List>(reply).Items.Cast<Reply.Bytes>();
        Assert.Equal(expected, string.Join(' ', elements.Select(one => Encoding.ASCII.GetString(one.Value.Span).TrimStart('0'))));
    }

    [Fact]
    public void A_trim_by_score_is_not_charged_for_reading_the_versions_of_the_rest()
    {
        var disk = new Disk(ObjectType.SortedSet) { ReadBudget = new PageReadBudget(250_000) };
        Assert.Equal(new Reply.Integer(15_000), disk.Run("ZREMRANGEBYSCORE", "k", "5000", "inf"));
    }

    private sealed class Disk : IPageStore
    {
        private readonly ObjectType _type;
        private readonly CellMap _digest;

        public Disk(ObjectType type)
        {
            var write = new CellWrite(new Dot(new Incarnation(Holder, 1), 1), new HybridTimestamp(1));
            Cell[] cells = [.. Enumerable.Range(0, Count).Select(i => type == ObjectType.List
                ? new Cell(ListPosition.Of(i, 0), TestKeys.Bytes($"{i}"), write)
                : new Cell(TestKeys.Bytes($"{i:D5}"), type == ObjectType.Set ? default : Score.Write(i), write))];
            var batch = new PageBatch(this, new BucketKey(BucketName.Default, Key.Of("k")));
            _type = type;
            _digest = batch.ToStoredForm(CellMap.None, CellMap.Of(of => of == type ? cells : []), smallBytes: 0);
            Pages = batch.Pages.ToDictionary(page => page.Page, page => page.Bytes);
        }

        public NodeId Holder => new(1, 1);

        public Dictionary<long, byte[]?> Pages { get; } = [];

        public PageReadBudget? ReadBudget { get; init; }

        /// <summary>The number of pages that the last command read.</summary>
        public int Reads { get; private set; }

        public byte[]? Read(BucketKey key, long page)
        {
            Reads++;
            return Pages.GetValueOrDefault(page);
        }

        public Reply Run(params string[] command)
        {
            var keys = new TestKeys
            {
                ["k"] = KeyValue.Of(Members.Of(_type, _digest.On(this, new BucketKey(BucketName.Default, Key.Of("k"))))),
            };
            keys.Ask(now: 0, "SADD", "few", "10000", "x");
            keys["k"].Members!.Cells.Pages!.ReadBudget = ReadBudget;
            Reads = 0;
            return keys.Run(TestKeys.Read(command), TestKeys.At(now: 0) with { Cursors = new MemberCursors() });
        }
    }
}
