using System.Text;
using Akka.Actor;
using KvStore.Http.Api;
using KvStore.Http.Contracts;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests the response when an actor of the node does not reply.</summary>
public sealed class TimeoutMiddlewareSpec
{
    [Theory]
    [InlineData("GET", "No answer in time. Nothing was changed. Try again, or ask another node.")]
    [InlineData("POST", "No answer in time. The change may still be made. Check its outcome before you try again.")]
    public async Task A_timeout_is_reported_with_a_message(string method, string words)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext();
        context.Request.Method = method;
        context.Response.Body = body;
        await TimeoutMiddleware.Check(context, _ => Task.FromException(new AskTimeoutException("Timeout after 5 seconds")));
        Assert.Equal(503, context.Response.StatusCode);
        Assert.Contains($"\"message\":\"{words}\"", Encoding.UTF8.GetString(body.ToArray()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1000, "1970-01-01T00:00:01.000Z")]
    [InlineData(9_000_000_000_000_000, "9999-12-31T23:59:59.999Z")]
    [InlineData(long.MaxValue, "9999-12-31T23:59:59.999Z")]
    public void An_expiry_beyond_the_calendar_is_shown_as_the_last_representable_day(long milliseconds, string? shown) =>
        Assert.Equal(shown, ApiTime.Of(milliseconds));
}
