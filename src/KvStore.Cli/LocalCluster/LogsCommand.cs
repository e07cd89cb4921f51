using System.CommandLine;
using System.Text;
using KvStore.Cli.Output;

namespace KvStore.Cli.LocalCluster;

/// <summary>kv logs: prints the log files of the nodes that kv up started, even of stopped ones.</summary>
internal sealed class LogsCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly Argument<int?> _node = new("node")
    {
        Description = "the node's number (default: all nodes)",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<int> _lines = new("--lines")
    {
        Description = "how many of the last lines of each log to print",
        DefaultValueFactory = _ => 20,
    };

    private readonly Option<bool> _follow = new("--follow", "-f") { Description = "keep printing new lines until interrupted" };
    private readonly Option<string?> _data = DataOption.Create();
    private readonly Option<bool> _json = new("--json") { Description = "print each line as a JSON object" };

    public static Command Create()
    {
        var logs = new LogsCommand();
        var command = new Command("logs", "Print the logs of the cluster on this machine.")
        {
            logs._node, logs._lines, logs._follow, logs._data, logs._json,
        };
        command.SetAction(logs.Run);
        return command;
    }

    private async Task<int> Run(ParseResult parsed, CancellationToken cancelled)
    {
        var lines = parsed.GetValue(_lines);
        if (lines < 0) throw new CliException(ExitCode.Usage, "--lines must not be negative; nothing was done.");
        var directory = ClusterDirectory.At(parsed.GetValue(_data));
        var logs = NodesOf(directory, parsed.GetValue(_node))
            .ConvertAll(node => (node.Index, Reader: new LogReader(directory.LogFile(node), lines)));
        var follows = parsed.GetValue(_follow);
        while (true)
        {
            foreach (var (node, reader) in logs)
            {
                foreach (var line in reader.NewLines(includesUnfinished: !follows)) Print(parsed, node, line);
            }
            // An interrupt is the usual way to stop following.
            if (!follows || cancelled.IsCancellationRequested || OutputReader.IsGone) return ExitCode.Done;
            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }

    private static List<LocalNode> NodesOf(ClusterDirectory directory, int? number)
    {
        var cluster = directory.Load() ?? throw new CliException(ExitCode.NothingThere,
            $"there is no cluster in {directory.Path}. {ClusterDirectory.HowToSelect} A node that was started otherwise logs "
            + "to its standard output: see journalctl, docker logs or kubectl logs.");
        var nodes = cluster.Nodes.Where(node => number is null || node.Index == number).ToList();
        if (nodes.Count > 0) return nodes;
        var numbers = string.Join(", ", cluster.Nodes.Select(node => node.Index));
        throw new CliException(ExitCode.Usage, $"there is no node {number}; nothing was done. The nodes are {numbers}.");
    }

    private void Print(ParseResult parsed, int node, byte[] line)
    {
        if (parsed.GetValue(_json))
        {
            Json.Write(new { schema = 1, node, text = Encoding.UTF8.GetString(line) });
            return;
        }
        // A line can contain a name that a client has chosen.
        var text = Encoding.UTF8.GetString(TerminalEscaping.ForOutput(line).Span);
        Console.WriteLine(parsed.GetValue(_node) is null ? $"{node} | {text}" : text);
    }
}
