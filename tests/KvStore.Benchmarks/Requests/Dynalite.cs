using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace KvStore.Benchmarks.Requests;

/// <summary>A process of dynalite on LevelDB. It is killed when it is disposed, or when this process exits.</summary>
internal sealed class Dynalite : IDisposable
{
    private static readonly string Package = Path.Combine(RequestsPlan.Artifacts, "real-clients", "node_modules", "dynalite");

    private readonly ChildProcess _process;

    public Dynalite(IPEndPoint endpoint, string directory)
    {
        Endpoint = endpoint;
        string[] command =
        [
            "node", Path.Combine(Package, "cli.js"), "--host", $"{endpoint.Address}", "--port", $"{endpoint.Port}",
            "--path", directory, "--createTableMs", "0",
        ];
        _process = new ChildProcess(command, $"{directory}.log");
        _process.Until(() => Task.FromResult(IsListening()), "dynalite listens").GetAwaiter().GetResult();
    }

    public static bool IsInstalled => Directory.Exists(Package);

    public static string Name =>
        $"dynalite {JsonNode.Parse(File.ReadAllText(Path.Combine(Package, "package.json")))!["version"]}";

    public IPEndPoint Endpoint { get; }

    public int ProcessId => _process.Id;

    public void Dispose() => _process.Dispose();

    private bool IsListening()
    {
        try
        {
            using var connection = new DynamoDbConnection(Endpoint);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
