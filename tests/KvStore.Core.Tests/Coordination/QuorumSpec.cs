using KvStore.Core.Coordination;

namespace KvStore.Core.Tests.Coordination;

public sealed class QuorumSpec
{
    [Theory]
    [InlineData(0, 1, 1, 0, "N is 0")]
    [InlineData(3, 4, 1, 0, "R is 4")]
    [InlineData(3, 1, 0, 0, "W is 0")]
    [InlineData(3, 1, 1, 4, "PR is 4")]
    public void Quorums_out_of_range_are_named(int n, int r, int w, int pr, string expected)
    {
        Assert.False(Quorum.TryCreate(n, r, w, pr, 0, 0, true, out _, out var error));
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public void No_quorum_asks_for_more_primaries_than_there_are()
    {
        var asked = Quorum.Create(5, 2, 4, pr: 1, pw: 3, dw: 5, sloppy: false);
        Assert.Equal(Quorum.Create(3, 2, 3, pr: 1, pw: 3, dw: 3, sloppy: false), asked.Among(3));
        Assert.Equal(Quorum.Create(1, 1, 1, pr: 1, pw: 1, dw: 1, sloppy: false), asked.Among(1));
        Assert.Same(asked, asked.Among(5));
    }

    /// <summary>The combinations are few enough to test exhaustively.</summary>
    [Fact]
    public void Overlapping_quorums_overlap_for_any_number_of_primaries_and_as_that_number_grows()
    {
        foreach (var quorum in AllThatOverlap())
        {
            for (var primaries = 1; primaries <= quorum.N; primaries++)
            {
                var now = quorum.Among(primaries);
                var then = quorum.Among(primaries + 1);
                Assert.True(now.Overlaps, $"{quorum} among {primaries}");
                Assert.True(
                    now.W == primaries || now.W + then.R > then.N,
                    $"{quorum}: what was written among {primaries} can be missed by the next ring");
            }
        }
    }

    private static IEnumerable<Quorum> AllThatOverlap() =>
        from n in Enumerable.Range(1, Quorum.MaxN)
        from r in Enumerable.Range(1, n)
        from w in Enumerable.Range(1, n)
        where r + w > n
        select Quorum.Create(n, r, w);
}
