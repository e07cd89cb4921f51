using KvStore.Core.Calls;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Restoring;

public sealed class PostingHistorySpec
{
    [Theory]
    [InlineData("-5 5", 1, "")]
    [InlineData("", -1, "")]
    [InlineData("", 1, "lost")]
    [InlineData("-5", 0, "torn")]
    [InlineData("-5 10", 1, "doubled")]
    [InlineData("-5 5", -1, "too new")]
    [InlineData("-5 5 5", 1, "invented")]
    public async Task A_transfer_must_be_whole_and_of_its_time(string amounts, int seconds, string violation)
    {
        var history = new PostingHistory(() => World.Epoch);
        var books = new RestoredBooks();
        await history.Post("bank", [("a0", -5), ("a1", 5)], _ => Task.FromResult(RequestResult.Done));
        foreach (var (account, amount) in amounts.Split(' ', StringSplitOptions.RemoveEmptyEntries).Index())
        {
            books.Add("bank", $"a{account}", "t1", amount);
            books.AddString("bank", $"{{a{account}}}", amount);
        }
        Assert.Equal(violation, KindsOf(history.Check(books, World.Epoch.AddSeconds(seconds), World.Epoch.AddSeconds(seconds))));
    }

    [Fact]
    public void Balances_tags_and_offsets_must_match_their_entries()
    {
        var books = new RestoredBooks { Projection = "1:t2" };
        books.Add("bank", "a0", "t1", "5");
        books.Add(RestoredBooks.Journal, "e0", "t2", "1");
        Assert.Equal("wrong balance,wrong tag,wrong offset", KindsOf(books.Contradictions()));
    }

    private static string KindsOf(IEnumerable<string> violations) =>
        string.Join(',', violations.Select(one => one.Split(':')[0]));
}
