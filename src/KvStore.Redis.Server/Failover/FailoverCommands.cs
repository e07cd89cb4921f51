using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Slots;

namespace KvStore.Redis.Server.Failover;

/// <summary>The commands with which clients find a healthy node: SENTINEL, and PING as a health check. Thread-safe.</summary>
internal sealed class FailoverCommands(RespListener listener)
{
    private static readonly RespReply.Error Off =
        new("ERR", "Sentinel discovery is off on this port. Use the Redis port, and set kv-store.listeners.resp.sentinel-name.");

    private static readonly RespReply.Error NotForData =
        new("ERR", "SENTINEL MASTERS is not answered on a connection that is used for data. Send it on a new connection.");

    private static readonly RespReply.Error NoMaster = new("NOQUORUM", "This node reaches no ready node. Ask another one.");

    public RespCommandInfo Define() => RespCommandGroup.Server.Sync(
        "SENTINEL", -2, CommandFlags.None, "Names a ready node as the master, for clients of Redis Sentinel.", Sentinel) with
    {
        Subcommands =
        [
            new("CKQUORUM", 3), new("GET-MASTER-ADDR-BY-NAME", 3), new("HELP", 2), new("MASTER", 3), new("MASTERS", 2),
            new("REPLICAS", 3), new("SENTINELS", 3), new("SLAVES", 3),
        ],
    };

    public RespCommandInfo Extend(RespCommandInfo command) => command.Name switch
    {
        "PING" or "ECHO" => command with { Execute = request => Probe(command, request) },
        "SENTINEL" or "INFO" => command with { Execute = request => WhenPurposeIsKnown(command, request) },
        _ => command,
    };

    private static async ValueTask<RespResult> WhenPurposeIsKnown(RespCommandInfo command, RespRequest request)
    {
        await request.Session.Purpose.Known;
        return await command.Execute(request);
    }

    /// <summary>StackExchange.Redis tests a new connection with ECHO, and returns to any master that passes.</summary>
    private ValueTask<RespResult> Probe(RespCommandInfo command, RespRequest request) =>
        listener.Failover is { } failover && failover.WhyNotReady() is { } why && !request.Session.IsSubscribed
        && (command.Name == "PING" || failover.IsIsolated)
            ? ValueTask.FromResult<RespResult>(new RespReply.Error("TRYAGAIN", why))
            : command.Execute(request);

    private RespReply Sentinel(RespRequest request)
    {
        if (listener.Failover is not { MasterName: { Length: > 0 } name } failover || request.Session.Slots is not null)
            return Off;
        var arguments = request.Arguments;
        var view = failover.View();
        var isKnown = arguments.Count == 2 && RespArguments.Text(arguments[1]) == name;
        return (RespArguments.Keyword(arguments[0]), arguments.Count) switch
        {
            ("MASTERS", 1) when request.Session.Purpose.IsData => NotForData,
            ("MASTERS", 1) => view.Master is null ? RespReply.Empty : new RespReply.Array([Master(name, view)]),
            ("GET-MASTER-ADDR-BY-NAME", 2) => isKnown && view.Master is { } master
                ? new RespReply.Array([RespReply.OfText(master.Host), RespReply.OfText($"{master.Port}")])
                : RespReply.NullArray,
            ("MASTER" or "REPLICAS" or "SLAVES" or "SENTINELS" or "CKQUORUM", 2) when !isKnown =>
                new RespReply.Error("ERR", "No such master with that name"),
            ("MASTER" or "CKQUORUM", 2) when view.Master is null => NoMaster,
            ("MASTER", 2) => Master(name, view),
            ("CKQUORUM", 2) => new RespReply.Simple($"OK {view.Sentinels.Count + 1} usable Sentinels."),
            ("REPLICAS" or "SLAVES", 2) => new RespReply.Array([.. view.Replicas.Select(one => Replica(one, view.Master!))]),
            ("SENTINELS", 2) => new RespReply.Array([.. view.Sentinels.Select(one => Instance(one.Name, one, "sentinel"))]),
            _ => CommandCommand.OtherSubcommand(listener, request),
        };
    }

    private static RespReply.Map Master(string name, SentinelView view) => Instance(
        name, view.Master!, "master", ("role-reported", "master"), ("config-epoch", "0"), ("quorum", "1"),
        ("num-slaves", $"{view.Ready.Count - 1}"), ("num-other-sentinels", $"{view.Sentinels.Count}"));

    private static RespReply.Map Replica(SlotNode node, SlotNode master) => Instance(
        node.Address, node, "slave", ("master-link-status", "ok"), ("master-host", master.Host),
        ("master-port", $"{master.Port}"), ("slave-priority", "100"), ("slave-repl-offset", "0"));

    private static RespReply.Map Instance(string name, SlotNode node, string flags, params (string, string)[] more)
    {
        (string Name, string Value)[] fields =
            [("name", name), ("ip", node.Host), ("port", $"{node.Port}"), ("runid", node.Name), ("flags", flags), .. more];
        return new([.. fields.Select(one => KeyValuePair.Create(RespReply.OfText(one.Name), RespReply.OfText(one.Value)))]);
    }
}
