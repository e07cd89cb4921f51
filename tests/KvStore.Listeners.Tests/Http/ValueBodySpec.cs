using KvStore.Node.Memory;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests the memory budget for values in request bodies.</summary>
public sealed class ValueBodySpec
{
    [Fact]
    public async Task A_body_that_exceeds_the_shared_memory_budget_is_refused_until_another_finishes()
    {
        var held = new RequestMemory(100_000 * RequestMemory.CopiesOfWrite) { MaxWait = TimeSpan.Zero };
        using var second = held.Open();
        using (var first = held.Open())
        {
            Assert.Null(await Read(100_000, first));
            Assert.Equal("BUSY", await Read(100_000, second));
        }
        Assert.Null(await Read(100_000, second));
    }

    [Fact]
    public async Task An_announced_length_alone_reserves_little_memory()
    {
        using var share = new RequestMemory(20_000).Open();
        Assert.Null(await Read(10, share, announced: 1_000_000));
        Assert.InRange(share.Held, 1, RequestMemory.SmallBytes);
    }

    /// <summary>The problem's code; null for none.</summary>
    private static async Task<string?> Read(int length, RequestMemory.Share share, long? announced = null)
    {
        var request = new DefaultHttpContext().Request;
        request.Body = new MemoryStream(new byte[length]);
        request.ContentLength = announced ?? length;
        return (await ValueBody.Read(request, 1024 * 1024, share)).Problem?.Code;
    }
}
