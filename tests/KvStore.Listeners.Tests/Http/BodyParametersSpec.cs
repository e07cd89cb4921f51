using System.Text;
using KvStore.Http.Api;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests parameters that a modifying request sends in its body.</summary>
public sealed class BodyParametersSpec
{
    [Theory]
    [InlineData("application/x-www-form-urlencoded", "n=2&policy=lww", "n=2&policy=lww")]
    [InlineData("application/x-www-form-urlencoded; charset=utf-8", "ttl=%39%30", "ttl=90")]
    [InlineData("application/json", """{"n": 2, "sloppy": false, "policy": "lww", "ttl": null}""", "n=2&sloppy=false&policy=lww")]
    [InlineData("application/json", "{}", "")]
    [InlineData("application/json", "null", "")]
    [InlineData("application/json", "", "")]
    [InlineData("text/plain", "", "")]
    public async Task A_form_and_a_JSON_object_count_as_parameters_of_the_URL(string type, string body, string parameters) =>
        Assert.Equal((200, parameters), await Send("PUT", type, body));

    [Fact]
    public async Task A_parameter_in_both_the_URL_and_the_body_counts_as_given_twice() =>
        Assert.Equal((200, "n=1,2"), await Send("PUT", "application/x-www-form-urlencoded", "n=2", "?n=1"));

    [Fact]
    public async Task A_read_has_its_parameters_in_the_URL_alone() =>
        Assert.Equal((400, ""), await Send("GET", "application/x-www-form-urlencoded", "n=2", "?n=1"));

    [Theory]
    [InlineData("[1]")]
    [InlineData("""{"n": [2]}""")]
    [InlineData("""{"n": 2""")]
    [InlineData("""{"policy": "\ud800"}""")]
    [InlineData("""{"\ud800": 2}""")]
    [InlineData("""{"n": 2, "n": 3}""")]
    [InlineData("n=2")]
    public async Task JSON_that_is_not_a_flat_object_changes_nothing(string body) =>
        Assert.Equal((400, ""), await Send("PUT", "application/json", body));

    [Theory]
    [InlineData("text/plain;charset=UTF-8")]
    [InlineData("")]
    public async Task A_body_of_another_type_is_refused(string type) =>
        Assert.Equal((415, ""), await Send("PUT", type, """{"policy": "strong"}"""));

    [Fact]
    public async Task A_body_that_no_request_needs_is_refused() =>
        Assert.Equal((413, ""), await Send("POST", "application/json", new string(' ', BodyParameters.MaxBytes + 1)));

    /// <summary>The status, and the parameters that the route sees.</summary>
    private static async Task<(int Status, string Parameters)> Send(string method, string type, string body, string query = "")
    {
        var context = new DefaultHttpContext();
        context.SetEndpoint(new Endpoint(requestDelegate: null, new EndpointMetadataCollection(RouteRule.Admin), "change"));
        context.Request.Method = method;
        context.Request.ContentType = type;
        context.Request.QueryString = new QueryString(query);
        context.Request.Body = new MemoryStream(Encoding.UTF8.GetBytes(body));
        var seen = "";
        await BodyParameters.Read(context, reached =>
        {
            seen = string.Join('&', reached.Request.Query.Select(pair => $"{pair.Key}={pair.Value}"));
            return Task.CompletedTask;
        });
        return (context.Response.StatusCode, seen.ToLowerInvariant());
    }
}
