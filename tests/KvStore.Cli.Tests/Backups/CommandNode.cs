using System.CommandLine;
using System.Diagnostics;
using KvStore.Cli.Accounts;
using KvStore.Cli.Backups.Restore;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Core.Accounts;
using KvStore.Node;
using KvStore.TestSupport.Processes;
using KvStore.TestSupport.Redis;

namespace KvStore.Cli.Backups;

/// <summary>A node in this process, on which a test runs kv and Redis commands. Its tests must not run in parallel.</summary>
internal sealed class CommandNode(AccountCommandsSpec.OpenNode node) : IAsyncDisposable
{
    public static Task<CommandNode> Start(string policy = "siblings") => StartWith($"kv-store.cluster.policy={policy}");

    public static async Task<CommandNode> StartWith(string setting)
    {
        var node = new AccountCommandsSpec.OpenNode(setting);
        await node.InitializeAsync();
        return new CommandNode(node);
    }

    public KvNode Node => node.Node;

    public string PathOf(string name) => Path.Combine(node.Folder, name);

    /// <summary>Runs a command whose arguments have no spaces, and returns all that it has printed.</summary>
    public async Task<string> Kv(string line, int? expected = ExitCode.Done)
    {
        var (code, output, errors) = await JsonOutputSpec.Kv([.. line.Split(' '), "--node", $"127.0.0.1:{node.HttpPort}"]);
        Assert.True(expected is null || code == expected, $"kv {line}: {output}{errors}");
        return output + errors;
    }

    /// <summary>Starts a command in a process, which waits whenever the pipe of its output is full.</summary>
    public Process StartKv(string line)
    {
        string[] arguments = [Programs.Beside("KvStore.Cli"), .. line.Split(' '), "--node", $"127.0.0.1:{node.HttpPort}"];
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        return Process.Start(start)!;
    }

    /// <summary>Runs a command as an account that <see cref="CreateAccount"/> has made.</summary>
    public async Task<string> KvAs(string account, string line)
    {
        Environment.SetEnvironmentVariable("KV_USER", account);
        Environment.SetEnvironmentVariable("KV_PASSWORD", AccountsFixture.PasswordOf(account));
        try
        {
            return await Kv(line);
        }
        finally
        {
            Environment.SetEnvironmentVariable("KV_USER", null);
            Environment.SetEnvironmentVariable("KV_PASSWORD", null);
        }
    }

    public Task CreateAccount(string name, Rights rights) => node.Create(name, rights);

    public async Task Says(string line, string words) => Assert.Contains(words, await Kv(line), StringComparison.Ordinal);

    public async Task Refuses(string line, string words) =>
        Assert.Contains(words, await Kv(line, ExitCode.Failed), StringComparison.Ordinal);

    /// <summary>Runs a command with --json, which must report that some of its work is left.</summary>
    public async Task<string> IsIncomplete(string line)
    {
        var printed = await Kv($"{line} --json", ExitCode.Unknown);
        Assert.Contains("\"outcome\":\"incomplete\"", printed, StringComparison.Ordinal);
        return printed;
    }

    public VerbContext AsContext() => new(
        ClusterAccess.Named($"127.0.0.1:{node.HttpPort}", isTls: false, ClusterDirectory.At(node.Folder)),
        new RootCommand().Parse(""), WantsJson: false, CancellationToken.None);

    public Task<TargetCluster> AsTarget() => TargetCluster.Open(AsContext().Cluster, CancellationToken.None);

    public string Ask(string bucket, string command) => Send(bucket, command.Split(' '));

    public string Send(string bucket, params string[] command)
    {
        using var redis = new RawRedis(node.RedisPort);
        Assert.Equal("+OK\r\n", redis.Ask("KV.USE", bucket));
        return redis.Ask(command).TrimEnd();
    }

    public async ValueTask DisposeAsync() => await node.DisposeAsync();
}
