using KvStore.Node.Accounts;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server.Tests;

[Collection(nameof(PortNode))]
public sealed class UnexpectedFailureSpec(PortNode node)
{
    [Fact]
    public async Task A_request_that_meets_a_bug_counts_as_failed()
    {
        var tally = new PortRequests().DynamoDb;
        using var metrics = new DynamoDbMetrics { Outcomes = tally };
        var api = new DynamoDbApi(
            node.Node.OpenTables(waitsForIndexes: false), TestAccounts.New(node), new BrokenGuard(), node.Node.RequestMemory,
            metrics, new TestAccounts.Clock(minutes: 0));
        var context = new DefaultHttpContext { Request = { Method = HttpMethods.Post } };

        await Assert.ThrowsAsync<InvalidOperationException>(() => api.Serve(context));

        Assert.Equal(1, tally.Failed);
        Assert.Equal(0, tally.Done);
    }

    private sealed class BrokenGuard : IRequestGuard
    {
        public Caller Admit(HttpRequest request) => throw new InvalidOperationException("planted");

        public ValueTask<ReadOnlyMemory<byte>> ReadBody(HttpRequest request, RequestMemory.Share share) => default;
    }
}
