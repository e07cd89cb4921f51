using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace KvStore.Cli.Help;

/// <summary>The --help action of every command: prints its help, followed by examples.</summary>
internal sealed class HelpWithExamples(HelpAction usual) : SynchronousCommandLineAction
{
    private const int MinWidth = 60;

    public static Option Option()
    {
        // The default aliases include /h and /?, which can be keys, values and paths.
        var option = new HelpOption("--help", "-h", "-?");
        option.Action = new HelpWithExamples((HelpAction)option.Action!);
        return option;
    }

    /// <summary>Allows --help on an incomplete command line.</summary>
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        var output = parseResult.InvocationConfiguration.Output;
        var isRoot = command == parseResult.RootCommandResult.Command;
        // The default is the terminal's width, and unlimited in a pipe.
        usual.MaxWidth = Math.Clamp(usual.MaxWidth, MinWidth, HelpColumns.MaxWidth);
        if (isRoot) CommandOverview.Write(output, command, usual.MaxWidth);
        else usual.Invoke(parseResult);
        Write(output, "Examples", HelpExamples.Of(command).Select(line => $"{Installation.Kv} {line}"));
        if (isRoot && Installation.Manual is { } manual)
            Write(output, "Manual", [Path.Combine(manual, "docs", "README.md")]);
        return ExitCode.Done;
    }

    private static void Write(TextWriter output, string title, IEnumerable<string> lines)
    {
        var all = lines.ToList();
        if (all.Count > 0) output.WriteLine($"{title}:\n  {string.Join("\n  ", all)}\n");
    }
}
