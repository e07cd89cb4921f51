namespace KvStore.Containers;

/// <summary>
/// A copy of the checkout with a Compose project of its own name, so that no volume of an existing project can be deleted.
/// </summary>
internal sealed class ComposeProject(Terminal terminal) : IAsyncDisposable
{
    private readonly string _name = $"kvstore-test-{Guid.NewGuid().ToString("N")[..8]}";

    public string Folder => Path.Combine(terminal.Folder, "docker");

    public Task CopyCheckout()
    {
        terminal.Variables["COMPOSE_PROJECT_NAME"] = _name;
        terminal.Variables["KV_PASSWORD"] = "secret";
        return terminal.Run($"""
            git -C '{Programs.Root}' ls-files -z --cached --others --exclude-standard |
              tar -C '{Programs.Root}' --null -T - --ignore-failed-read -c | tar -x
            """);
    }

    /// <summary>Runs commands beside the Compose file. The manual's volume names become those of this project.</summary>
    public Task<string> Run(string commands) =>
        terminal.Run($"cd docker\n{commands.Replace("kvstore_", $"{_name}_", StringComparison.Ordinal)}");

    public Task<string> Redis(string command) =>
        Run($"redis-cli --tls --cacert ca.pem --no-auth-warning -a secret -p 6379 {command}");

    public Task UntilSafe(int nodes) => terminal.Until(
        "cd docker && docker compose exec n1 sh -c 'kv-probe safe && kv status'",
        status => status.Split('\n').Count(line => line.Contains(":4053", StringComparison.Ordinal)) == nodes);

    /// <summary>Changes the Compose file as the manual tells its reader to.</summary>
    public async Task Edit(string before, string after)
    {
        var file = Path.Combine(Folder, "compose.yaml");
        var text = await File.ReadAllTextAsync(file);
        Assert.Contains(before, text, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, text.Replace(before, after, StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        var compose = $"docker compose --project-directory docker --project-name {_name} --profile backup";
        await terminal.Try($"{compose} ps --all; {compose} logs --tail 50");
        await terminal.Try($"{compose} down --volumes --remove-orphans");
    }
}
