using System.CommandLine;
using System.Globalization;
using System.Net;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using Petabridge.Cmd.Protocol;

namespace KvStore.Cli.Shell;

/// <summary>kv console: a node's operator console, as a shell or for one command.</summary>
internal static class ConsoleCommand
{
    public const string Name = "console";

    private const string Json = "--json";

    /// <summary>
    /// The environment variable for the password. An argument would be visible to every process on the machine.
    /// </summary>
    private const string PasswordVariable = "KV_CONSOLE_PASSWORD";

    public static Command Create()
    {
        var words = new Argument<string[]>("command")
        {
            Description = "HOST:PORT or tls://HOST:PORT of the console (default: the first node on this machine), "
                + "then a command. Without a command: a shell",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var data = DataOption.Create();
        var json = new Option<bool>(Json) { Description = "print each line as a JSON object, and the outcome at the end" };
        var command = new Command(Name, $"Open the console of a node. It logs in with KV_USER and {PasswordVariable}.")
        {
            words, data, json,
        };
        command.SetAction(
            (parsed, cancelled) => Run(parsed.GetValue(words) ?? [], parsed.GetValue(data), parsed.GetValue(json), cancelled));
        return command;
    }

    private static async Task<int> Run(string[] words, string? data, bool wantsJson, CancellationToken cancelled)
    {
        var isNamed = words.Length > 0 && IsPlace(words[0]);
        if (isNamed && ClusterOptions.HasCredentials(words[0]))
            throw new CliException(
                ExitCode.Usage,
                $"the address must not include a user or a password; nothing was done. Set KV_USER and {PasswordVariable}.");
        var directory = ClusterDirectory.At(data);
        var local = isNamed ? null : FirstNodeOf(directory);
        var place = local is null ? words[0] : $"127.0.0.1:{local.ConsolePort}";
        var typed = isNamed ? words[1..] : words;
        var user = Environment.GetEnvironmentVariable("KV_USER") is { } name and not "default" ? name : "";
        using var link = await ConsoleLink.Open(
            place, user, ClientCredentials.PasswordIn(PasswordVariable) ?? "", cancelled);
        if (local is not null) await RequireOwn(directory, local, link.Welcome.Host, cancelled);
        if (wantsJson && link.Welcome.Palettes.Any(palette => IsSwitchOf(palette, typed)))
        {
            typed = [.. typed, Json];
            wantsJson = false;
        }
        var shell = new ConsoleShell(link, place, wantsJson);
        if (typed.Length > 0) return await shell.RunOne(typed, cancelled);
        await Console.Error.WriteLineAsync(
            $"connected to {place}, {link.Welcome.Host}; 'help' lists the commands, 'exit' ends", CancellationToken.None);
        return await shell.RunAll(cancelled);
    }

    /// <summary>
    /// Returns whether the typed command has its own --json switch, as a command of an embedding application may.
    /// </summary>
    private static bool IsSwitchOf(PaletteInfo palette, string[] typed) =>
        typed.Length > 1 && palette.Name == typed[0]
        && palette.Commands.Any(
            command => command.Name == typed[1] && command.Arguments.Any(argument => argument.Switches.Contains(Json)));

    /// <summary>A console tells only its remoting address, which a later cluster may have taken over.</summary>
    private static async Task RequireOwn(ClusterDirectory directory, LocalNode node, string host, CancellationToken cancelled)
    {
        if (directory.Load() is { } layout) await TwinNodes.RequireNone(directory, layout, cancelled);
        var hasAddress = host.EndsWith($":{node.RemotingPort}", StringComparison.Ordinal);
        var holdsPorts = NodeProcess.IsRunning(node) || await AnswersOverHttp(directory, node, cancelled);
        if (hasAddress && holdsPorts) return;
        var addressee = new Addressee { Directory = directory };
        throw new CliException(ExitCode.NothingThere, addressee.DescribeStranger($"127.0.0.1:{node.ConsolePort}"));
    }

    /// <summary>Finds a node that was started by hand.</summary>
    private static async Task<bool> AnswersOverHttp(ClusterDirectory directory, LocalNode node, CancellationToken cancelled)
    {
        var keys = ClusterAccess.Local(directory).Keys.For(directory, node);
        // The console's password is not that of the HTTP port.
        if (keys.Password is null) keys = keys with { User = null };
        using var endpoint = new NodeHttpClient($"127.0.0.1:{node.HttpPort}", keys);
        try
        {
            await endpoint.GetStatus(cancelled);
            return true;
        }
        catch (CliException problem)
        {
            // A node checks the addressee before it refuses a login.
            return problem.ExitCode == ExitCode.Failed;
        }
    }

    private static LocalNode FirstNodeOf(ClusterDirectory directory) => directory.Load()?.Active.FirstOrDefault()
        ?? throw new CliException(
            ExitCode.NothingThere,
            $"there is no cluster in {directory.Path}; nothing was done. {Installation.Kv} up starts one, "
            + $"{Installation.Kv} console HOST:PORT connects to another node, such as 127.0.0.1:9110 in its container.");

    private static bool IsPlace(string word)
    {
        var colon = word.LastIndexOf(':');
        return colon > 0 && int.TryParse(word[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is > 0 and <= IPEndPoint.MaxPort;
    }
}
