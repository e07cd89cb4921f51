using System.CommandLine;

namespace KvStore.Cli.Help;

/// <summary>The help of kv itself, which lists the commands by task. System.CommandLine can print only a single list.</summary>
internal static class CommandOverview
{
    private const int NameWidth = 14;

    private static readonly (string Title, string[] Commands)[] Groups =
    [
        ("Run a cluster or a node", ["demo", "up", "down", "play", "node"]),
        ("Read and write data", ["put", "get", "delete", "increment", "keys", "watch", "changes", "bucket", "journal"]),
        ("Monitor", ["status", "logs", "stats", "ring", "locate", "explain", "hints", "anti-entropy", "console"]),
        ("Add and remove nodes",
            ["membership", "sites", "join", "leave", "remove", "replace", "plan", "commit", "transfers", "cancel", "clear"]),
        ("Maintain and repair", ["upgrade", "repair", "compact", "recover"]),
        ("Back up and move data", ["backup", "restore", "export", "import", "diff"]),
        ("Control access", ["account", "cert", "audit"]),
        ("Inspect files", ["verify", "dump", "sst", "log", "manifest"]),
        ("Set up the shell", ["completion"]),
        ("Develop KvStore", ["install", "test", "sim", "bench", "pack"]),
    ];

    public static void Write(TextWriter output, Command root, int width)
    {
        output.WriteLine($"{root.Description}\n\nUsage:\n  {root.Name} COMMAND [options]\n  {root.Name} COMMAND --help\n");
        var visible = root.Subcommands.Where(command => !command.Hidden).ToLookup(command => command.Name);
        foreach (var (title, names) in Groups) WriteGroup(title, names.SelectMany(name => visible[name]));
        WriteGroup("Options", root.Options);

        void WriteGroup(string heading, IEnumerable<Symbol> symbols)
        {
            var rows = string.Concat(symbols.Select(one => HelpColumns.Row(one.Name, NameWidth, one.Description ?? "", width)));
            if (rows.Length > 0) output.WriteLine($"{heading}:\n{rows}");
        }
    }
}
