using System.Diagnostics;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Transfer.Following;

namespace KvStore.Cli.Transfer;

/// <summary>Prints how an import from a server, or an export to one, has ended. It counts the time from its creation.</summary>
/// <param name="context">The command.</param>
/// <param name="mode">When the transfer ends.</param>
/// <param name="verb">import or export.</param>
/// <param name="success">Says which side has caught up with which.</param>
internal sealed class FinishReport(VerbContext context, ServerTransferMode mode, string verb, string success)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    /// <summary>Returns the exit code.</summary>
    /// <exception cref="CliException">The transfer is not finished.</exception>
    public int Print(FinishResult result)
    {
        if (result.Problem is { } problem)
        {
            var advice = mode == ServerTransferMode.Once ? ", or add --follow" : "";
            throw new CliException(ExitCode.Unknown, $"the {verb} is not finished. {problem} Run the command again{advice}.");
        }
        var seconds = Math.Round(_clock.Elapsed.TotalSeconds, 1);
        if (context.WantsJson)
        {
            Json.Write(new { schema = 1, outcome = Json.OutcomeOf(isComplete: true), refused = result.Skipped, seconds });
            return ExitCode.Done;
        }
        Console.WriteLine($"finished: {success}, after {seconds:0.0} s");
        if (result.Skipped > 0) Console.WriteLine($"left out: {ProgressLine.Count(result.Skipped, "key")}; kv diff names them");
        return ExitCode.Done;
    }
}
