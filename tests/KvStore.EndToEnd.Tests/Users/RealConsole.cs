using System.Net.Sockets;
using KvStore.Simulator.Expectations;
using KvStore.TestSupport.InProcess;
using Petabridge.Cmd.Protocol;

namespace KvStore.EndToEnd.Users;

/// <summary>Runs each request of a <see cref="TextPort"/> in a console session of its own.</summary>
internal sealed class RealConsole(IReadOnlyList<AnnouncedNode> nodes)
{
    public async Task<(string[] Values, string? Error)> Ask(int node, string[] words)
    {
        var isSent = false;
        try
        {
            using var console = await ConsoleClient.Connect(nodes[node].Console);
            await console.Say(new ConsoleMessage.Hello(ConsoleCodec.Version, Password: ""));
            if (await console.Hear() is not ConsoleMessage.Welcome) return ([], TextPort.NotSent);
            isSent = true;
            var value = words is [_, _, var text] ? $" -v {text}" : "";
            await console.Say(new ConsoleMessage.Run($"kv {words[0]} -k {words[1]}{value}"));
            return await Receive(console);
        }
        catch (SocketException)
        {
            return ([], isSent ? TextPort.NoReply : TextPort.NotSent);
        }
    }

    private static async Task<(string[] Values, string? Error)> Receive(ConsoleClient console)
    {
        var lines = new List<string>();
        var message = await console.Hear();
        for (; message is ConsoleMessage.Output output; message = await console.Hear()) lines.Add(output.Text);
        if (message is not ConsoleMessage.End end) return ([], TextPort.NoReply);
        if (end.Text.Length > 0) lines.Add(end.Text);
        if (!end.HasFailed) return ([.. lines], null);
        return lines is ["The key has no value."] ? ([], null) : ([], string.Join(' ', lines));
    }
}
