using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Redis.Commands.Tests.Streams;

/// <summary>Idempotent additions, and released and claimed entries, while time passes.</summary>
public sealed class StreamRetriesSpec
{
    private readonly TestKeys _keys = new();

    [Theory]
    [InlineData("IDMP p i * a 1", "IDMP p i * a 2", true)]
    [InlineData("IDMP p i * a 1", "IDMP q i * a 1", false)]
    [InlineData("IDMPAUTO p * a 1 b 2", "IDMPAUTO p * b 2 a 1", true)]
    [InlineData("IDMPAUTO p * a 1 a 1", "IDMPAUTO p * b 2 b 2", false)]
    [InlineData("IDMPAUTO p * a bc", "IDMPAUTO p * ab c", false)]
    public void Only_a_repeated_addition_returns_the_first_ID(string first, string second, bool isRepeated) =>
        Assert.Equal(isRepeated, Ask(1, $"XADD s {first}") == Ask(2, $"XADD s {second}"));

    [Fact]
    public void Additions_are_forgotten_by_age_and_by_number()
    {
        Ask(1, "XADD s * f v");
        Ask(1, "XCFGSET s IDMP-DURATION 1 IDMP-MAXSIZE 2");
        Assert.Equal("+OK", Ask(1, "XIDMPRECORD s p a 1"));
        Assert.Equal("1-0 2-0 2-1 2-0 2-2", string.Join(' ', "abcba".Select(name => Ask(2, $"XADD s IDMP p {name} * f v"))));
        Assert.Contains(
            "pids-tracked :1 iids-tracked :2 iids-added :4 iids-duplicates :2", Ask(2, "XINFO STREAM s"),
            StringComparison.Ordinal);
        Assert.Equal("1003-0", Ask(1003, "XADD s IDMP p a MAXLEN 0 * f v"));
        // The header, the settings, and the cells of the last addition.
        Assert.Equal(5, _keys["s"].Members!.Count);
    }

    [Fact]
    public void A_claim_takes_released_then_idle_then_new_entries_also_after_a_dump()
    {
        foreach (var id in "1234") Ask(1, $"XADD s {id} f v");
        Ask(1, "XGROUP CREATE s g 0");
        Ask(100, "XREADGROUP GROUP g a COUNT 1 STREAMS s >");
        Ask(190, "XREADGROUP GROUP g a COUNT 2 STREAMS s >");
        Assert.DoesNotMatch("idmp|nacked", Ask(190, "XINFO STREAM s FULL"));
        Ask(190, "XNACK s g SILENT IDS 1 3");
        _keys["s"] = Payload.Read(Payload.Write(_keys["s"], TestKeys.At(190)), TestKeys.At(190));

        Assert.Contains("nacked-count :1", Ask(190, "XINFO STREAM s FULL"), StringComparison.Ordinal);
        Assert.Equal("s 3-0 f v :200 :0 1-0 f v :100 :1 4-0 f v :0 :0", Ask(200, "XREADGROUP GROUP g b CLAIM 50 STREAMS s >"));
    }

    [Theory]
    [InlineData("XADD s IDMP p i * f v")]
    [InlineData("XCFGSET s IDMP-MAXSIZE 1")]
    [InlineData("XNACK s g FAIL IDS 1 1 FORCE")]
    public void The_cells_of_idempotent_additions_and_released_entries_leave_a_valid_export(string line)
    {
        Ask(1, "XADD s 1 f v");
        Ask(1, "XGROUP CREATE s g 0");

        Assert.DoesNotMatch("^-", Ask(2, line));
        var check = new StreamCheck();
        Assert.All(_keys["s"].Members!.From(0).Select(StreamItem.Of).OfType<StreamItem>(), item => Assert.Null(check.Add(item)));
    }

    [Fact]
    public void A_stream_that_is_built_from_its_exported_items_recognizes_a_repeated_addition()
    {
        Ask(1, "XADD s 1 f v");
        Ask(1, "XCFGSET s IDMP-DURATION 5000");
        var first = Ask(2, "XADD s IDMP p i * f v");
        var info = Ask(2, "XINFO STREAM s");
        using var entries = new MemberSpool(() => throw new InvalidOperationException("A small stream needs no file."));
        var spool = new StreamSpool(entries);
        foreach (var cell in _keys["s"].Members!.From(0)) spool.Add(cell);

        var cells = spool.ToItems().SelectMany(item => item.ToCells()).OrderBy(cell => cell.Name, BytesComparer.Order);
        _keys["s"] = KeyValue.Of(Members.OfSorted(ObjectType.Stream, cells));

        Assert.Equal(info, Ask(2, "XINFO STREAM s"));
        Assert.Equal(first, Ask(1_000_000, "XADD s IDMP p i * f v"));
    }

    private string Ask(long now, string line) =>
        string.Join(' ', _keys.Ask(now, line.Split(' ')).Split("\r\n").Where(part => part is [not ('*' or '$'), ..]));
}
