using System.CommandLine;

namespace KvStore.Cli.Commands;

/// <summary>
/// Verbs that the ./kv script carries out itself, because what they run is built apart from the CLI. They stand here so that --help
/// lists everything there is in a checkout; an installed command does not have them.
/// </summary>
internal static class ScriptVerbs
{
    public static IEnumerable<Command> Create() =>
    [
        ScriptOnly("test", "Run the test suite: ./kv test [--fast|--release|--long] [PROJECT...]."),
        ScriptOnly("bench", "Measure: ./kv bench actors|engine|core|start [--json] ...; ./kv bench --help lists the options."),
        ScriptOnly("sim", "Run simulated clusters with faults: ./kv sim [--seed S] [--count N] [--scenario NAME]."),
        ScriptOnly("pack", "Write the NuGet packages: ./kv pack [FOLDER]."),
    ];

    private static Command ScriptOnly(string name, string description)
    {
        var command = new Command(name, description) { TreatUnmatchedTokensAsErrors = false, Hidden = Installation.Checkout is null };
        command.SetAction(Refuse);
        return command;

        int Refuse(ParseResult _) => throw new CliException(ExitCode.Usage,
            $"'{name}' works only in a checkout: run ./kv {name} there. Nothing was run.");
    }
}
