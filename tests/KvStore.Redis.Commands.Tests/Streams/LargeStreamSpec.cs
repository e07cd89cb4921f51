using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Streams;
using StreamContent = KvStore.Redis.Commands.Streams.StreamContent;

namespace KvStore.Redis.Commands.Tests.Streams;

/// <summary>Tests commands on a stream of thousands of pages, and counts the page reads.</summary>
public sealed class LargeStreamSpec
{
    private const int Count = 40_000, Delivered = 20_000;

    private static readonly StreamContent Content = new(
        Count, Enumerable.Range(1, Count).Select(i => StreamEntry.Of(Id(i), [TestKeys.Bytes("f"), TestKeys.Bytes($"{i}")])),
        Id(Count), StreamId.Zero, Count,
        [
            new StreamContent.Group(
                TestKeys.Bytes("g"), Id(Delivered), Delivered,
                [new Consumer(TestKeys.Bytes("many"), 5, 5), new Consumer(TestKeys.Bytes("one"), 5, Consumer.Never)],
                [.. Enumerable.Range(1, Delivered).Select(i =>
                    new PendingEntry(Id(i), TestKeys.Bytes(i == Delivered ? "one" : "many"), DeliveredAt: 5, Deliveries: 1))]),
        ]);

    private static readonly Lazy<Disk> Stored = new(() => new Disk());

    [Theory]
    [InlineData("XADD k * f v; XADD k MAXLEN ~ 39950 * f v; XADD k MAXLEN ~ 39900 * f v; XTRIM k MINID 5; XDEL k 30000; XLEN k")]
    [InlineData("XRANGE k 9000 + COUNT 5; XREVRANGE k + - COUNT 5; XREAD COUNT 5 STREAMS k 9000; XREAD STREAMS k +")]
    [InlineData("XREADGROUP GROUP g new COUNT 5 STREAMS k >; XREADGROUP GROUP g one STREAMS k 0; XACK k g 9000")]
    [InlineData("XPENDING k g; XPENDING k g - + 10 one; XCLAIM k g one 0 9000; XAUTOCLAIM k g one 0 9000 COUNT 5")]
    [InlineData("XINFO STREAM k FULL; XINFO GROUPS k; XINFO CONSUMERS k g; XGROUP CREATE k h $; XGROUP DELCONSUMER k g one")]
    [InlineData("XSETID k 50000; KV.XLASTID k; KV.MEMBERS k 5 LOWEST 9000-0; KV.MEMBERS k 5 HIGHEST 0")]
    public void A_command_on_few_entries_reads_few_pages(string commands)
    {
        Assert.True(Stored.Value.PageCount > 1000);
        Assert.All(commands.Split("; "), command =>
        {
            Assert.IsNotType<Reply.Error>(Stored.Value.Run(command));
            Assert.InRange(Stored.Value.Reads, 1, 30);
        });
    }

    [Fact]
    public void A_call_without_a_count_does_a_bounded_part_of_the_work()
    {
        Assert.Equal(new Reply.Integer(10_000), Stored.Value.Run("XTRIM k MAXLEN ~ 10"));
        Assert.Equal(1 + 3 * 10_000, StreamReplica.Texts(Stored.Value.Run("XREADGROUP GROUP g new STREAMS k >")).Length);
    }

    [Fact]
    public void An_approximate_trim_of_large_entries_removes_them_one_by_one()
    {
        var keys = new TestKeys();
        for (var i = 0; i < 20; i++)
            keys.Run(TestKeys.Read("XADD", "k", "MAXLEN", "~", "5", "*", "f", new string('v', 8000)), new(1, 0, 10_000));
        Assert.Equal(":5\r\n", keys.Ask(1, "XLEN", "k"));
    }

    [Fact]
    public void The_content_of_a_stream_survives_conversion_to_cells_and_back()
    {
        var members = Content.ToMembers()!;
        var read = StreamContent.Of(members);
        Assert.Equal((Count, Id(1), Id(Count), Count), ((int)read.Length, read.FirstId, read.LastId, (int)read.EntriesAdded));
        Assert.Equal(MembersCodec.Encode(members), MembersCodec.Encode(read.ToMembers()!));
    }

    [Fact]
    public void Inconsistent_content_has_no_cells()
    {
        var small = Content with { Length = 2, Entries = Content.Entries.Take(2), Groups = [] };
        var group = Content.Groups[0] with { Pending = [Content.Groups[0].Pending[0]] };
        Assert.NotNull((small with { Groups = [group] }).ToMembers());
        StreamContent[] wrong =
        [
            small with { Length = 3 }, small with { Entries = small.Entries.Reverse() }, small with { LastId = Id(1) },
            small with { Length = 1, Entries = [StreamEntry.Of(Id(1), [TestKeys.Bytes("f")])] },
            small with { Groups = [group, group] }, small with { Groups = [group with { Consumers = [] }] },
            small with { Groups = [group with { Pending = [.. group.Pending, .. group.Pending] }] },
        ];
        Assert.All(wrong, content => Assert.Null(content.ToMembers()));
    }

    private static StreamId Id(int milliseconds) => new((ulong)milliseconds, 0);

    private sealed class Disk : IPageStore
    {
        private readonly CellMap _digest;
        private readonly Dictionary<long, byte[]?> _pages = [];

        public Disk()
        {
            var write = new CellWrite(new Dot(new Incarnation(Holder, 1), 1), new HybridTimestamp(1));
            Cell[] cells = [.. Content.ToMembers()!.From(0).Select(member => new Cell(member.Name, member.Value, write))];
            var batch = new PageBatch(this, new BucketKey(BucketName.Default, Key.Of("k")));
            _digest = batch.ToStoredForm(CellMap.None, CellMap.Of(type => type == ObjectType.Stream ? cells : []), smallBytes: 0);
            _pages = batch.Pages.ToDictionary(page => page.Page, page => page.Bytes);
        }

        public NodeId Holder => new(1, 1);

        public int PageCount => _pages.Count;

        /// <summary>The number of pages that the last command read.</summary>
        public int Reads { get; private set; }

        public byte[]? Read(BucketKey key, long page)
        {
            Reads++;
            return _pages.GetValueOrDefault(page);
        }

        public Reply Run(string command)
        {
            var cells = _digest.On(this, new BucketKey(BucketName.Default, Key.Of("k")));
            Reads = 0;
            return new TestKeys { ["k"] = KeyValue.Of(Members.Of(ObjectType.Stream, cells)) }
                .Run(TestKeys.Read(command.Split(' ')), TestKeys.At(now: 100));
        }
    }
}
