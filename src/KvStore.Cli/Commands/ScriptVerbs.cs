using System.CommandLine;

namespace KvStore.Cli.Commands;

/// <summary>
/// Commands that the ./kv script runs itself, because their programs are built separately from the CLI. They are declared here so
/// that --help lists them in a checkout. An installed kv does not offer them.
/// </summary>
internal static class ScriptVerbs
{
    public static IEnumerable<Command> Create() =>
    [
        ScriptOnly("install", "Install kv and the NuGet packages on this machine."),
        ScriptOnly("test", "Run the test suite."),
        ScriptOnly("bench", "Run a benchmark."),
        ScriptOnly("sim", "Run simulated clusters with faults."),
        ScriptOnly("pack", "Write the NuGet packages."),
    ];

    private static Command ScriptOnly(string name, string description)
    {
        var command = new Command(name, description)
        {
            TreatUnmatchedTokensAsErrors = false,
            Hidden = Installation.Checkout is null,
        };
        command.SetAction(Refuse);
        return command;

        int Refuse(ParseResult _) => throw new CliException(ExitCode.Usage,
            $"'{name}' works only in a checkout: run ./kv {name} there. Nothing was run.");
    }
}
