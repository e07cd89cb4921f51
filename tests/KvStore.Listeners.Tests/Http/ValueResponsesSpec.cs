using KvStore.Http.Api;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests the status codes that tell a client whether anything was changed.</summary>
public sealed class ValueResponsesSpec
{
    [Theory]
    [InlineData("BUSY", 503, "1")]
    [InlineData("TRYAGAIN", 503, "1")]
    [InlineData("UNKNOWN", 504, "")]
    [InlineData("MISMATCH", 412, "")]
    [InlineData("ERR", 400, "")]
    public async Task Only_a_request_that_was_not_done_gets_a_Retry_After_header(string code, int status, string retryAfter)
    {
        await using var services = new ServiceCollection().AddLogging().BuildServiceProvider();
        var context = new DefaultHttpContext { RequestServices = services };
        await ValueResponses.Of(new Problem(code, "so it is")).ExecuteAsync(context);
        Assert.Equal((status, retryAfter), (context.Response.StatusCode, context.Response.Headers.RetryAfter.ToString()));
    }
}
