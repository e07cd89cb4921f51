using System.Runtime.CompilerServices;
using KvStore.TestSupport.InProcess;

namespace KvStore.TestSupport.Processes;

/// <summary>A process of SeaweedFS with one bucket. It listens only on loopback, and checks signatures of a dummy key.</summary>
internal sealed class S3Server : IDisposable
{
    public const string AccessKey = "dummy", SecretKey = "dummy-secret";

    private const string Bucket = "backups";

    /// <summary>Anonymous requests may create the bucket, which spares the harness an S3 client.</summary>
    private const string Identities = $$"""
        {"identities": [
          {"name": "test", "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}"}], "actions": ["Admin"]},
          {"name": "anonymous", "actions": ["Admin"]}]}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-s3-").FullName;
    private readonly Dictionary<string, int> _grpcPorts =
        ((string[])["master", "volume", "filer", "s3"]).ToDictionary(part => part, _ => FreePorts.Next());
    private readonly ChildProcess _process;

    private S3Server()
    {
        File.WriteAllText($"{_folder}/s3.json", Identities);
        _process = new ChildProcess(
            [
                Executable(), "-logtostderr", "server", $"-dir={_folder}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
                "-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=256", "-volume.max=64",
                "-volume.minFreeSpace=0", "-s3", "-s3.port.iceberg=0",
                $"-s3.config={_folder}/s3.json", $"-s3.localSocket={_folder}/s3.sock", $"-filer.localSocket={_folder}/f.sock",
                .. _grpcPorts.Keys.Select(part => $"-{part}.port={(part == "s3" ? Port : FreePorts.Next())}"),
                .. _grpcPorts.Select(part => $"-{part.Key}.port.grpc={part.Value}"),
            ],
            $"{_folder}/log", start => start.WorkingDirectory = _folder);
    }

    public int Port { get; } = FreePorts.Next();

    public string Endpoint => $"http://127.0.0.1:{Port}";

    /// <summary>An empty prefix in the bucket.</summary>
    public string Url { get; } = $"s3://{Bucket}/cluster";

    public static async Task<S3Server> Start()
    {
        var server = new S3Server();
        try
        {
            await server._process.Until(server.AcceptsWrites, "SeaweedFS stores an object");
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>The environment, as NAME=VALUE, in which the AWS SDK uses nothing but this server, or a relay to it.</summary>
    public string[] Variables(int? port = null) =>
    [
        $"AWS_ENDPOINT_URL_S3=http://127.0.0.1:{port ?? Port}", $"AWS_ENDPOINT_URL=http://127.0.0.1:{port ?? Port}",
        $"AWS_ACCESS_KEY_ID={AccessKey}", $"AWS_SECRET_ACCESS_KEY={SecretKey}", "AWS_SESSION_TOKEN=", "AWS_REGION=us-east-1",
        "AWS_EC2_METADATA_DISABLED=true", $"AWS_CONFIG_FILE={_folder}/none", $"AWS_SHARED_CREDENTIALS_FILE={_folder}/none",
        "no_proxy=127.0.0.1,localhost",
    ];

    /// <summary>Sets the <see cref="Variables"/> in this process. They stay, so that no late request finds a default.</summary>
    public void UseInThisProcess()
    {
        foreach (var variable in Variables().Select(one => one.Split('=', 2)))
            Environment.SetEnvironmentVariable(variable[0], variable[1]);
    }

    public void Dispose()
    {
        _process.Dispose();
        foreach (var (part, port) in _grpcPorts) File.Delete($"/tmp/seaweedfs-{part}-grpc-{port}.sock");
        if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
    }

    /// <summary>The server that eng/install-test-tools has installed, or else the one on the PATH.</summary>
    private static string Executable([CallerFilePath] string here = "") =>
        Path.GetFullPath($"{here}/../../../../artifacts/seaweedfs/bin/weed") is var installed && File.Exists(installed)
            ? installed
            : "weed";

    private async Task<bool> AcceptsWrites()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using var bucket = await http.PutAsync($"{Endpoint}/{Bucket}", content: null);
            using var written = await http.PutAsync($"{Endpoint}/{Bucket}/ready", new ByteArrayContent(new byte[4096]));
            return written.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
