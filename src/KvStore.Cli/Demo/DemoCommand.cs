using System.CommandLine;
using System.ComponentModel;
using KvStore.Cli.Output;

namespace KvStore.Cli.Demo;

/// <summary>kv demo: runs <see cref="DemoSteps"/> on a temporary cluster, and removes the cluster however they end.</summary>
internal static class DemoCommand
{
    public const string Name = "demo";

    private const string CleanedUp = "The demo's nodes are stopped, and their data is deleted.";

    public static Command Create()
    {
        var command = new Command(Name, "Show replication, a node failure and concurrent writes on a temporary cluster.");
        command.SetAction((_, _) => Run());
        return command;
    }

    private static async Task<int> Run()
    {
        using var signals = new StopSignals();
        DemoEnvironment.Isolate();
        var cluster = DemoCluster.Create();
        try
        {
            await new DemoSteps(cluster, signals.Received).Run();
        }
        catch (Exception) when (signals.Received.IsCancellationRequested)
        {
            // Ctrl-C also reaches a node that is just being started, so it can cause any error.
            if (signals.IsHangUp) return ExitCode.Failed;
            throw new CliException(ExitCode.Failed, $"the demo was interrupted. {CleanedUp}");
        }
        catch (OutputClosedException)
        {
            // The demo has no result that could be incomplete.
            return ExitCode.Done;
        }
        catch (Exception problem) when (IsOfEnvironment(problem))
        {
            throw new CliException(
                ExitCode.Failed,
                $"the demo failed: {problem.Message}\n{CleanedUp} Nothing else was changed. "
                + $"If {Path.GetTempPath()} is full, set TMPDIR to another directory. "
                + $"Otherwise run it again, or use {Installation.Kv} up, whose nodes keep their logs.");
        }
        finally
        {
            cluster.Dispose();
        }
        PrintNextSteps();
        return ExitCode.Done;
    }

    private static bool IsOfEnvironment(Exception problem) => problem
        is CliException or HttpRequestException or OperationCanceledException
        or IOException or UnauthorizedAccessException or Win32Exception;

    private static void PrintNextSteps()
    {
        var kv = Installation.Kv;
        Console.WriteLine($"""

            {CleanedUp} Next:
               {kv} up --detach       starts a cluster that keeps its data
               {kv} put fruit apple   writes a key
               {kv} explain fruit     shows its replicas
               {kv} down              stops the cluster
            """);
    }
}
