using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace KvStore.Compatibility;

/// <summary>
/// The options that once selected between two actor libraries are still accepted, have no effect, and produce a one-line notice.
/// </summary>
public sealed class RetiredNamesSpec : IDisposable
{
    private const string NoEffect = "has no effect: KvStore runs on Akka.NET alone; remove it";

    private const string OwnConsole =
        "PetabridgeCmd has no effect but as PetabridgeCmd=Packages: else the console is KvStore's own; remove it";

    private readonly string _directory = Directory.CreateTempSubdirectory("kv-retired-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_retired_variable_gets_a_notice_and_the_command_still_runs()
    {
        var ended = Run(Path.Combine(Root(), "kv"), ["--probe"], ("ActorRuntime", "Troupe"), ("PetabridgeCmd", "Troupe"));
        Assert.Equal((0, "Akka\n"), (ended.ExitCode, ended.Output));
        Assert.Equal(
            $"""
            kv: ActorRuntime {NoEffect}
            kv: {OwnConsole}
            kv: --probe has nothing to find out: KvStore runs on Akka.NET alone; leave it out

            """, ended.Errors);
    }

    [Fact]
    public void A_retired_build_property_gets_a_notice()
    {
        var ended = Run(
            "dotnet",
            [
                "msbuild", "src/KvStore.Core", "-nologo", "-t:AnswerRetiredNames", "-p:ActorRuntime=Troupe",
                "-p:PetabridgeCmd=Troupe",
            ]);
        Assert.Equal(0, ended.ExitCode);
        Assert.Equal([$"ActorRuntime {NoEffect}", OwnConsole], ended.Output.Trim().Split('\n').Select(line => line.Trim()));
    }

    /// <summary>The error in the same file ends the start before anything is opened.</summary>
    [Fact]
    public void Retired_node_settings_get_a_notice_and_are_not_errors()
    {
        var file = Path.Combine(_directory, "n.conf");
        File.WriteAllText(file, """
            kv-store.node.idd = ""
            troupe.remote {
              send-queue-size = 100000
              max-connections = 4096
            }
            """);
        var server = AppContext.BaseDirectory.Replace("KvStore.Compatibility.Tests", "KvStore.Server", StringComparison.Ordinal);
        var ended = Run("dotnet", [Path.Combine(server, "KvStore.Server.dll"), "--config", file]);
        var lines = ended.Errors.Split('\n');
        Assert.Equal($"KvStore.Server: n.conf:2: troupe.* {NoEffect}", lines[0]);
        Assert.DoesNotContain(lines.Skip(1), line => line.Contains("troupe", StringComparison.Ordinal));
    }

    private static (int ExitCode, string Output, string Errors) Run(
        string program, string[] arguments, params (string Name, string Value)[] variables)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Root(),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in (string[])["ActorRuntime", "PetabridgeCmd"]) start.Environment.Remove(name);
        foreach (var (name, value) in variables) start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output, errors.Result);
    }

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));
}
