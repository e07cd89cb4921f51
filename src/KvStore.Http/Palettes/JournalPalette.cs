using Akka.Actor;
using KvStore.Ports.Keys;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace KvStore.Http.Palettes;

/// <summary>The console palette <c>journal</c>. Its arguments have the names of the HTTP API's parameters.</summary>
internal sealed class JournalPalette(KeySpaces spaces) : CommandPaletteHandler(Commands)
{
    private static readonly (string Name, string Switch, string Description)
        Bucket = ("bucket", "-b", "the journal's bucket (default: journal)"),
        Id = ("id", "-i", "a persistence id"),
        Tag = ("tag", "-t", "a tag"),
        Prefix = ("prefix", "-p", "the beginning of the ids"),
        After = ("after", "-a", "an offset, a sequence number, or the end of the previous page"),
        Last = ("last", "-l", "begin with this many of the newest events");

    public static readonly string[] Arguments = [Bucket.Name, Id.Name, Tag.Name, Prefix.Name, After.Name, Last.Name];

    public static readonly CommandPalette Commands = new("journal",
        [
            Define("list", "List the event journals."),
            Define("ids", "List the persistence ids.", Prefix, After, Bucket),
            Define("tags", "List the tags with their last offsets.", After, Bucket),
            Define("events", "Show the events of an id, of a tag, or all.", Id, Tag, After, Last, Bucket),
            Define("tail", "Show new events of an id, of a tag, or all. Ctrl-C stops it.", Id, Tag, After, Last, Bucket),
            Define("snapshots", "Show the snapshots of an id.", Id, After, Bucket),
        ]);

    public override Props HandlerProps => Props.Create(() => new JournalHandler(spaces));

    private static CommandDefinition Define(
        string name, string description, params (string Name, string Switch, string Description)[] arguments) => arguments
        .Aggregate(
            new CommandDefinitionBuilder().WithName(name).WithDescription(description),
            (command, argument) => command.WithArgument(b => b.WithName(argument.Name).WithDescription(argument.Description)
                .IsMandatory(false).WithSwitch(argument.Switch).WithSwitch($"--{argument.Name}")))
        .Build();
}
