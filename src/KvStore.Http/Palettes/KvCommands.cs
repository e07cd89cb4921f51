using Petabridge.Cmd;

namespace KvStore.Http.Palettes;

/// <summary>The commands of the console palette <c>kv</c>, which mirror the HTTP API.</summary>
internal static class KvCommands
{
    public static readonly CommandDefinition Status = Plain(
        "status", "Show this node: its id, address, ring epoch, data, and which nodes are reachable or slow.");

    public static readonly CommandDefinition Ring = new CommandDefinitionBuilder().WithName("ring")
        .WithDescription("Show the nodes of the ring, how many partitions each has, and what is staged on this node.")
        .WithArgument(b => b.WithName("partitions").WithDescription("show the nodes of each partition").IsMandatory(false)
            .WithSwitch("-p").WithSwitch("--partitions")).Build();

    public static readonly CommandDefinition Locate = WithKey(
        "locate", "Show which nodes hold a key, and which are their fallbacks.");

    public static readonly CommandDefinition Explain = WithKey("explain", "Show each node's copy of a key. Changes nothing.");

    public static readonly CommandDefinition Get = OnKey("get", "Show a key's value, or each of its siblings, as text.").Build();

    public static readonly CommandDefinition Put = OnKey("put", "Replace a key's value.")
        .WithArgument(b =>
            b.WithName("value").WithDescription("the value, as text").IsMandatory(true).WithSwitch("-v").WithSwitch("--value"))
        .Build();

    public static readonly CommandDefinition Delete = OnKey("delete", "Delete a key.").Build();

    public static readonly CommandDefinition Transfers = Plain(
        "transfers", "Show the partitions that are moving to this node or from it.");

    public static readonly CommandDefinition Hints = Plain(
        "hints", "Show the writes that this node keeps for nodes that are down.");

    public static readonly CommandDefinition AntiEntropy = Plain(
        "anti-entropy", "Show this node's progress in comparing copies.");

    public static readonly CommandDefinition Repair = Plain(
        "repair", "Start comparing the copies on this node, and on no other, with their replicas.");

    public static readonly CommandDefinition Links = Plain("links", "Show the messages between this node and the others.");

    public static readonly CommandDefinition Buckets = Plain("buckets", "List the buckets.");

    public static readonly CommandDefinition Leave = WithNode(
        "leave", "Stage the removal of a running node. It hands over its data first.");

    public static readonly CommandDefinition Remove = WithNode(
        "remove", "Stage the removal of a lost node. The other nodes make the missing copies.");

    public static readonly CommandDefinition Replace = new CommandDefinitionBuilder()
        .WithName("replace").WithDescription("Stage the replacement of a lost node with a new one.")
        .WithArgument(b =>
            b.WithName("node").WithDescription("the id of the lost node, or four or more digits of it").IsMandatory(true)
                .WithSwitch("-n").WithSwitch("--node"))
        .WithArgument(b =>
            b.WithName("by").WithDescription("the id of the new node, or four or more digits of it").IsMandatory(true)
                .WithSwitch("-b").WithSwitch("--by")).Build();

    public static readonly CommandDefinition Plan = new CommandDefinitionBuilder()
        .WithName("plan").WithDescription("Show what the changes staged on this node would move, and whether data is at risk.")
        .WithArgument(b =>
            b.WithName("moves").WithDescription("list every partition that moves").IsMandatory(false).WithSwitch("-m")
                .WithSwitch("--moves")).Build();

    public static readonly CommandDefinition Commit = new CommandDefinitionBuilder()
        .WithName("commit").WithDescription("Start the change that 'kv plan' has shown here.")
        .WithArgument(b =>
            b.WithName("accept-risk").WithDescription("commit even if the plan says that confirmed writes may be lost")
                .IsMandatory(false).WithSwitch("--accept-risk")).Build();

    public static readonly CommandDefinition Cancel = Plain(
        "cancel", "Cancel a change, as long as the new nodes serve nothing yet.");

    public static readonly CommandDefinition Clear = Plain("clear", "Discard what is staged on this node.");

    public static readonly CommandDefinition Sites = Plain("sites", "Show the sites, and what losing each would do.");

    public static readonly CommandDefinition SetSites = new CommandDefinitionBuilder()
        .WithName("set-sites").WithDescription("Set the sites and their order of preference.")
        .WithArgument(b =>
            b.WithName("order").WithDescription("all sites, separated by commas, the preferred one first").IsMandatory(true)
                .WithSwitch("-o").WithSwitch("--order")).Build();

    public static readonly CommandDefinition SitesOff = Plain("sites-off", "Stop requiring two sites for a write.");

    public static readonly CommandPalette Palette = new("kv",
        [
            Status, Ring, Locate, Explain, Transfers, Hints, AntiEntropy, Repair, Links, Buckets, Leave, Remove, Replace, Plan,
            Commit, Cancel, Clear, Get, Put, Delete, Sites, SetSites, SitesOff,
        ]);

    private static CommandDefinition Plain(string name, string description) =>
        new CommandDefinitionBuilder().WithName(name).WithDescription(description).Build();

    private static CommandDefinition WithKey(string name, string description) => new CommandDefinitionBuilder()
        .WithName(name).WithDescription(description)
        .WithArgument(
            b => b.WithName("key").WithDescription("the key, as text").IsMandatory(false).WithSwitch("-k").WithSwitch("--key"))
        .WithArgument(b =>
            b.WithName("hex").WithDescription("the key's bytes in hexadecimal").IsMandatory(false).WithSwitch("-x")
                .WithSwitch("--hex"))
        .WithArgument(b =>
            b.WithName("bucket").WithDescription("the key's bucket").IsMandatory(false).WithSwitch("-b").WithSwitch("--bucket"))
        .Build();

    private static CommandDefinitionBuilder OnKey(string name, string description) => new CommandDefinitionBuilder()
        .WithName(name).WithDescription(description)
        .WithArgument(
            b => b.WithName("key").WithDescription("the key, as text").IsMandatory(true).WithSwitch("-k").WithSwitch("--key"))
        .WithArgument(b =>
            b.WithName("bucket").WithDescription("the key's bucket").IsMandatory(false).WithSwitch("-b").WithSwitch("--bucket"));

    private static CommandDefinition WithNode(string name, string description) =>
        new CommandDefinitionBuilder().WithName(name).WithDescription(description)
            .WithArgument(b =>
                b.WithName("node").WithDescription("its id, or four or more digits").IsMandatory(true).WithSwitch("-n")
                    .WithSwitch("--node")).Build();
}
