using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using KvStore.TestSupport.InProcess;
using KvStore.TestSupport.Processes;

namespace KvStore.TestSupport.Redis;

/// <summary>A process of Redis, Valkey or Kvrocks, which take the same options for their address and their folder.</summary>
internal sealed class RedisServer : IDisposable
{
    /// <summary>A new directory, because the server loads any dump that it finds.</summary>
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-redis-").FullName;

    private readonly ChildProcess _process;

    private RedisServer(string program, int port, string[] options)
    {
        Port = port;
        // SORT ALPHA depends on the locale.
        _process = new ChildProcess(
            [program, "--bind", "127.0.0.1", "--port", $"{port}", "--dir", _folder, .. options], Path.Combine(_folder, "log"),
            start => start.Environment["LC_ALL"] = "C");
        AppDomain.CurrentDomain.ProcessExit += OnExit;
    }

    public int Port { get; }

    public IPEndPoint Endpoint => new(IPAddress.Loopback, Port);

    public int ProcessId => _process.Id;

    /// <summary>Starts Redis 8 without persistence, the reference for the RESP listener.</summary>
    public static Task<RedisServer> Start(params string[] options) => StartAt(FreePorts.Next(), options);

    public static async Task<RedisServer> StartAt(int port, params string[] options)
    {
        var server = await Start(Executable(), port, ["--save", "", "--appendonly", "no", .. options]);
        if (server._process.Log.Contains("Redis version=8.", StringComparison.Ordinal)) return server;
        server.Dispose();
        throw new IOException("The redis-server on the PATH is not Redis 8. Run eng/install-test-tools.");
    }

    public static async Task<RedisServer> Start(string program, int port, string[] options)
    {
        var server = new RedisServer(program, port, options);
        try
        {
            await server.Until(connection => connection.Call("PING").Error is null, $"{program} serves");
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>Repeats a check on a new connection until it passes.</summary>
    public Task Until(Func<RespConnection, bool> check, string what) => _process.Until(
        () =>
        {
            try
            {
                using var connection = new RespConnection(Endpoint);
                return Task.FromResult(check(connection));
            }
            catch (Exception notYet) when (notYet is SocketException or IOException)
            {
                return Task.FromResult(false);
            }
        },
        what);

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>The server that eng/install-test-tools has installed, or else the one on the PATH.</summary>
    private static string Executable([CallerFilePath] string here = "") =>
        Path.GetFullPath($"{here}/../../../../artifacts/redis/bin/redis-server") is var installed && File.Exists(installed)
            ? installed
            : "redis-server";

    private void OnExit(object? sender, EventArgs arguments) => Dispose();
}
