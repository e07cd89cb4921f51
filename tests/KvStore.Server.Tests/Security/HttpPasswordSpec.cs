using System.Text;
using KvStore.Listeners.Security;
using Microsoft.AspNetCore.Http;

namespace KvStore.Server.Tests.Security;

/// <summary>Tests authentication on the HTTP listener.</summary>
public sealed class HttpPasswordSpec
{
    [Theory]
    [InlineData("default:secret")]
    [InlineData(":secret")]
    public async Task The_right_password_is_accepted(string said) => Assert.Equal(200, await Ask("secret", Basic(said)));

    [Theory]
    [InlineData("default:wrong")]
    [InlineData("default:")]
    [InlineData("somebody:secret")]
    [InlineData("secret")]
    public async Task A_wrong_password_is_refused(string said) => Assert.Equal(401, await Ask("secret", Basic(said)));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("Basic")]
    [InlineData("Basic %%%")]
    [InlineData("Bearer secret")]
    public async Task A_request_without_valid_credentials_is_refused(string? said) =>
        Assert.Equal(401, await Ask("secret", said));

    [Theory]
    [InlineData("/health/ready")]
    [InlineData("/")]
    public async Task The_liveness_check_needs_no_password(string path) =>
        Assert.Equal(200, await Ask("secret", null, path));

    [Fact]
    public async Task A_listener_without_a_password_requires_none() => Assert.Equal(200, await Ask("", null));

    private static string Basic(string said) => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(said))}";

    private static async Task<int> Ask(string password, string? said, string path = "/v1/status")
    {
        var context = new DefaultHttpContext();
        context.Request.Path = path;
        context.Response.Body = Stream.Null;
        if (said is not null) context.Request.Headers.Authorization = said;
        var passed = false;
        await new HttpPassword(password).Check(context, _ =>
        {
            passed = true;
            return Task.CompletedTask;
        });
        Assert.Equal(passed, context.Response.StatusCode == 200);
        if (!passed) Assert.StartsWith("Basic", context.Response.Headers.WWWAuthenticate.ToString(), StringComparison.Ordinal);
        return context.Response.StatusCode;
    }
}
