using System.Text;
using System.Text.RegularExpressions;
using KvStore.Http.Api;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests the response to a request that no route handled.</summary>
public sealed class ErrorResponsesSpec
{
    [Theory]
    [InlineData(404, " has nothing at this path.")]
    [InlineData(405, "This path accepts GET, HEAD, not DELETE. Nothing was changed.")]
    [InlineData(400, "The request cannot be read. Nothing was changed.")]
    public async Task A_bare_status_gets_a_text(int status, string words) => Assert.Contains(words, await Ask(status, context =>
    {
        context.Response.StatusCode = status;
        return Task.CompletedTask;
    }), StringComparison.Ordinal);

    [Fact]
    public async Task A_parameter_that_is_missing_is_named() => Assert.Contains(
        "Required parameter 'id' was not provided. Nothing",
        Regex.Unescape(await Ask(
            400, _ => Task.FromException(new BadHttpRequestException("Required parameter \"string id\" was not provided.")))),
        StringComparison.Ordinal);

    [Fact]
    public async Task A_response_that_has_a_message_keeps_it() => Assert.Equal("mine", await Ask(409, context =>
    {
        context.Response.StatusCode = 409;
        context.Response.ContentType = "text/plain";
        return context.Response.WriteAsync("mine");
    }));

    private static async Task<string> Ask(int status, RequestDelegate route)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext();
        context.Request.Method = "DELETE";
        context.Response.Headers.Allow = "GET, HEAD";
        context.Response.Body = body;
        await ErrorResponses.Give(context, route);
        Assert.Equal(status, context.Response.StatusCode);
        return Encoding.UTF8.GetString(body.ToArray());
    }
}
