using System.Diagnostics;

namespace KvStore.Containers;

/// <summary>
/// An operator's shell in a temporary folder, in which docker, kubectl and helm reach only the <see cref="Target"/>. The commands
/// and their output go to a transcript beside the test results.
/// </summary>
internal sealed class Terminal : IDisposable
{
    /// <summary>Only guards against a hang.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(20);

    private static readonly string[] ForeignPrefixes = ["KV_", "DOCKER_CONTEXT", "COMPOSE_", "KUBERNETES_", "HELM_", "AWS_"];

    private readonly string _transcript;

    public Terminal(string name)
    {
        var results = Environment.GetEnvironmentVariable("KV_TEST_RESULTS") ?? Path.Combine(Programs.Root, "artifacts");
        _transcript = Path.Combine(Directory.CreateDirectory(results).FullName, $"{name}.transcript.log");
        File.Delete(_transcript);
        Variables["DOCKER_HOST"] = Target.DockerHost;
        // The file is missing until a test has copied the given context into it.
        Variables["KUBECONFIG"] = Path.Combine(Folder, "kubeconfig");
        Variables["PATH"] = $"{Programs.Root}/artifacts/kubernetes-helm/bin:{Environment.GetEnvironmentVariable("PATH")}";
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("kv-containers-").FullName;

    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>Runs commands, all of which must succeed, and returns their output.</summary>
    public async Task<string> Run(string commands) => (await Try(commands)).EnsureSuccess(commands);

    public async Task<Ended> Try(string commands)
    {
        await Record($"$ {commands}");
        var ended = await Execute(commands);
        await Record($"{ended.Output}\n{ended.Errors}".Trim());
        return ended;
    }

    /// <summary>Repeats commands until they succeed with the wanted output, and returns that.</summary>
    public async Task<string> Until(string commands, Func<string, bool> isWanted)
    {
        await Record($"$ until: {commands}");
        var clock = Stopwatch.StartNew();
        using var polls = new PeriodicTimer(TimeSpan.FromSeconds(2));
        while (true)
        {
            var ended = await Execute(commands);
            if (ended.ExitCode == 0 && isWanted(ended.Output)) return ended.Output;
            Assert.True(clock.Elapsed < Timeout, $"{commands}\nnever gave the wanted result:\n{ended.Output}\n{ended.Errors}");
            await polls.WaitForNextTickAsync();
        }
    }

    public Task UntilPrints(string commands, string text) =>
        Until(commands, output => output.Contains(text, StringComparison.Ordinal));

    public Task Write(string file, string text) => File.WriteAllTextAsync(Path.Combine(Folder, file), text);

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private Task Record(string text) => File.AppendAllTextAsync(_transcript, $"[{DateTime.UtcNow:HH:mm:ss}] {text}\n");

    private Task<Ended> Execute(string commands)
    {
        var removals = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => ForeignPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
            .Select(name => $"--unset={name}");
        var assignments = Variables.Select(variable => $"{variable.Key}={variable.Value}");
        var script = $"kv() {{ dotnet '{Programs.Beside("KvStore.Cli")}' \"$@\"; }}\ncd '{Folder}'\n{commands}";
        return Programs.Run("env", [.. removals, .. assignments, "bash", "-eo", "pipefail", "-c", script], timeout: Timeout);
    }
}
