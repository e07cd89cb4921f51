using System.Diagnostics;
using System.Runtime.CompilerServices;
using KvStore.TestSupport.Processes;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>A process of dynalite in memory, on a free port of loopback. eng/install-test-tools installs it.</summary>
internal sealed class DynaliteServer(Process process, Endpoint port) : IDisposable
{
    private const string Script = """
        const server = require('dynalite')({ createTableMs: 0, deleteTableMs: 0, updateTableMs: 0 });
        // Some invalid requests make dynalite throw. The tests send one request at a time.
        let response;
        server.prependListener('request', (_, current) => response = current);
        process.on('uncaughtException', error => response.writeHead(500).end(JSON.stringify({ message: error.message })));
        server.listen(0, '127.0.0.1', () => console.log(server.address().port));
        process.stdin.on('end', () => process.exit()).resume();
        """;

    public Endpoint Port => port;

    public static async Task<DynaliteServer> Start()
    {
        var process = Process.Start(new ProcessStartInfo(InstalledPrograms.Require("node"), ["-e", Script])
        {
            WorkingDirectory = InRepository("artifacts/real-clients"),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        var port = await process.StandardOutput.ReadLineAsync();
        Assert.True(port is not null, "dynalite did not start. Run eng/install-test-tools.");
        return new DynaliteServer(process, new Endpoint(new Uri($"http://127.0.0.1:{port}")));
    }

    public static string InRepository(string path, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", path));

    public void Dispose()
    {
        process.Kill();
        process.Dispose();
    }
}
