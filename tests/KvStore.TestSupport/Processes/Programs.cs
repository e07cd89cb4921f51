using System.Diagnostics;
using System.Text;

namespace KvStore.TestSupport.Processes;

/// <summary>Runs real programs and captures their output.</summary>
internal static class Programs
{
    /// <summary>The CLI that was built with these tests.</summary>
    public static string Cli { get; } = InApp("KvStore.Cli");

    /// <summary>The node's executable, from the same build.</summary>
    public static string Server { get; } = InApp("KvStore.Server");

    /// <summary>The lock contender program, from the same build.</summary>
    public static string LockContender { get; } = Beside("KvStore.LockContender");

    /// <summary>The programs that use Hangfire, SignalR and FusionCache, from the same build.</summary>
    public static string RedisApplications { get; } = Beside("KvStore.RedisApplications");

    /// <summary>The current release version, from Directory.Build.props.</summary>
    public static string Version { get; } = typeof(Programs).Assembly.GetName().Version!.ToString(3);

    /// <summary>The root of the repository.</summary>
    public static string Root => FindRoot(new DirectoryInfo(AppContext.BaseDirectory));

    public static Task<Ended> Kv(params string[] arguments) => Run("dotnet", [Cli, .. arguments]);

    /// <summary>Runs the CLI with the given standard input.</summary>
    public static Task<Ended> Kv(string typed, string[] arguments) => Run("dotnet", [Cli, .. arguments], typed);

    /// <summary>One of the programs under examples/.</summary>
    public static Task<Ended> Example(string name, params string[] arguments) => Run("dotnet", [Beside(name), .. arguments]);

    /// <summary>`./kv bench`.</summary>
    public static Task<Ended> Bench(params string[] arguments) => Run("dotnet", [Beside("KvStore.Benchmarks"), .. arguments]);

    /// <summary>Returns the installed path of a Node.js program, which is next to its packages.</summary>
    public static string NodeScript(string name) => Path.Combine(Root, "artifacts", "real-clients", name);

    private static string FindRoot(DirectoryInfo folder) =>
        File.Exists(Path.Combine(folder.FullName, "KvStore.sln")) ? folder.FullName : FindRoot(folder.Parent!);

    /// <summary>Returns the path of a program that ./kv also runs.</summary>
    private static string InApp(string project) => Path.GetFullPath($"{AppContext.BaseDirectory}/../../../app/{project}.dll");

    public static string Beside(string project) => Path.GetFullPath(Path.Combine(
        AppContext.BaseDirectory, "..", "..", project, Path.GetFileName(AppContext.BaseDirectory.TrimEnd('/')),
        $"{project}.dll"));

    public static Task<Ended> RedisCli(int port, params string[] arguments) =>
        Run("redis-cli", ["-h", "127.0.0.1", "-p", $"{port}", .. arguments]);

    /// <summary>Runs a program without a time limit, and returns its standard output and its duration.</summary>
    /// <exception cref="IOException">The program failed.</exception>
    public static (string Output, double Seconds) Execute(string program, params string[] arguments)
    {
        var clock = Stopwatch.StartNew();
        var ended = Run(program, arguments, timeout: Timeout.InfiniteTimeSpan).GetAwaiter().GetResult();
        return (ended.EnsureSuccess($"{program} {string.Join(' ', arguments)}"), clock.Elapsed.TotalSeconds);
    }

    /// <param name="input">The standard input, in the same encoding as the output.</param>
    public static async Task<Ended> Run(
        string program, IReadOnlyList<string> arguments, string? input = null, Encoding? encoding = null,
        TimeSpan? timeout = null)
    {
        encoding ??= new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        using var process = Process.Start(new ProcessStartInfo(InstalledPrograms.Require(program), arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            StandardOutputEncoding = encoding,
            StandardInputEncoding = encoding,
        })!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        if (input is not null) await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        using var tooLong = new CancellationTokenSource(timeout ?? Waiting.HangGuard);
        try
        {
            await process.WaitForExitAsync(tooLong.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException(
                $"{program} {string.Join(' ', arguments)} did not end in {(timeout ?? Waiting.HangGuard).TotalSeconds} s.");
        }
        return new Ended(process.ExitCode, (await output).TrimEnd('\n'), (await errors).TrimEnd('\n'));
    }
}
