using KvStore.Redis.Commands;
using KvStore.Redis.Server;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>The codes after which a client repeats a pipeline, on a connection that has not named its library.</summary>
public sealed class RetryCodesSpec
{
    [Theory]
    [InlineData("FAIL TRYAGAIN|", "-TRYAGAIN x|")]
    [InlineData("FAIL CLUSTERDOWN|", "-CLUSTERDOWN x|")]
    [InlineData("FAIL TRYAGAIN|*", "-BUSY x|")]
    [InlineData("FAIL TRYAGAIN|FAIL TRYAGAIN|PING|", "-BUSY x|-TRYAGAIN x|+PONG|")]
    [InlineData("PING|FAIL LOADING|FAIL CLUSTERDOWN|", "+PONG|-BUSY x|-BUSY x|")]
    [InlineData("FAIL MOVED|PING|", "-MOVED x|+PONG|")]
    public async Task A_code_is_replaced_only_if_it_would_repeat_other_commands(string input, string output)
    {
        using var listener = new PipedListener(RespCommandGroup.Generic.Sync(
            "FAIL", 2, CommandFlags.None, "", request => new RespReply.Error(RespArguments.Text(request.Arguments[0]), "x")));
        var client = listener.Connect();
        await client.Send(input.Replace("|", "\r\n", StringComparison.Ordinal));
        await client.Expect(output.Replace("|", "\r\n", StringComparison.Ordinal));
    }
}
