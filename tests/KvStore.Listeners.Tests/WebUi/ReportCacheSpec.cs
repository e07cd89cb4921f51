using KvStore.Core.Identity;
using KvStore.Http.WebUi;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Listeners.Tests.WebUi;

public sealed class ReportCacheSpec
{
    private static readonly NodeId[] Hundred = [.. Enumerable.Range(1, 100).Select(number => new NodeId(1, (ulong)number))];

    private readonly FakeTimeProvider _time = new();
    private readonly List<NodeId> _asked = [];

    [Fact]
    public async Task Many_open_pages_query_no_more_members_than_one_page()
    {
        var book = Book(Task.FromResult<object?>("well"));
        foreach (var focus in Hundred) await book.Refresh(Hundred, focus);
        Assert.Equal(ReportCache.MaxAsked, _asked.Count);
    }

    [Fact]
    public async Task All_members_are_polled_in_rotation_and_the_viewed_member_in_every_round()
    {
        var book = Book(Task.FromResult<object?>("well"));
        for (var round = 0; round < 9; round++, _time.Advance(ReportCache.Round)) await book.Refresh(Hundred, Hundred[50]);
        Assert.All(Hundred, member => Assert.Equal(("well", false), book.Of(member)));
        Assert.Equal(9, _asked.Count(member => member == Hundred[50]));
    }

    [Fact]
    public async Task A_silent_member_delays_one_round_and_is_not_asked_twice()
    {
        var book = Book(new TaskCompletionSource<object?>().Task);
        var first = book.Refresh(Hundred[..1], Hundred[0]);
        Assert.False(book.Of(Hundred[0]).IsSilent);
        _time.Advance(ReportCache.Round);
        await first;
        Assert.True(book.Of(Hundred[0]).IsSilent);
        Assert.True(book.Refresh(Hundred[..1], Hundred[0]).IsCompleted);
        Assert.Single(_asked);
    }

    private ReportCache Book(Task<object?> answer) => new(member =>
    {
        _asked.Add(member);
        return answer;
    }, _time);
}
