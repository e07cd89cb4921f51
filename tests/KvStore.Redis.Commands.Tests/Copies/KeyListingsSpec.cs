using KvStore.Core.Placement;
using KvStore.Redis.Commands.Copies;
using static KvStore.Redis.Commands.Tests.TestKeys;

namespace KvStore.Redis.Commands.Tests.Copies;

/// <summary>The listings of a script. A key's position is its length.</summary>
public sealed class KeyListingsSpec
{
    private static readonly KeyFilter All = new(Bytes("*"), only: null, rights: null);

    private readonly KeyListings _listings = new(static key => new ScanPosition((ulong)key.Length));

    [Fact]
    public void A_page_does_not_end_between_keys_of_one_position()
    {
        List(ScanPosition.Start, ["ccc", "bb", "aa", "a"], next: new ScanPosition(9));
        var range = _listings.Find(All, ScanPosition.Start, count: 2)!;
        var (first, next) = range.Page(ScanPosition.Start, count: 2);
        Assert.Equal((3, 3UL), (first.Count, next!.Value.Value));
        var (last, end) = range.Page(next.Value, count: 2);
        Assert.Single(last);
        Assert.Equal(new ScanPosition(9), end);
    }

    [Fact]
    public void A_scan_that_continues_reads_further_ahead()
    {
        List(ScanPosition.Start, ["a"], next: new ScanPosition(9));
        Assert.Null(_listings.Find(All, new ScanPosition(9), count: 10));
        Assert.Equal(40, Assert.Single(_listings.Wanted).Keys);
    }

    [Fact]
    public void The_limit_on_keys_refuses_only_a_script_that_needs_more()
    {
        List(ScanPosition.Start, Enumerable.Repeat("a", KeyListings.MaxKeys + 1), next: new ScanPosition(9));
        Assert.Null(_listings.Excess);
        Assert.Null(_listings.Find(All, new ScanPosition(9), count: 10));
        Assert.Contains("lists too many keys", _listings.Excess!.Text, StringComparison.Ordinal);
    }

    private void List(ScanPosition from, IEnumerable<string> keys, ScanPosition? next)
    {
        Assert.Null(_listings.Find(All, from, count: 10));
        _listings.Add(Assert.Single(_listings.Wanted), keys.Select(key => _listings.Count(Bytes(key))), next);
    }
}
