using System.Diagnostics;
using System.Globalization;
using System.Text;
using KvStore.Server.Keys;
using KvStore.Server.Resp.Commands;
using KvStore.Server.Resp.Scripts;
using KvStore.Server.Security;

namespace KvStore.Server.Resp;

/// <summary>
/// Everything that the connections of this door share: the commands, who is connected, the password, what the node says of itself. Any thread.
/// </summary>
public sealed class RespDoor
{
    /// <summary>The one user there is.</summary>
    public const string User = DoorPassword.User;

    /// <summary>The Redis that this door is compared with: clients choose features by it.</summary>
    private const string RedisVersion = "7.0.15";

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly DoorPassword _password;
    private readonly Func<IReadOnlyList<(string Name, string Value)>> _facts;

    /// <param name="spaces">The store.</param>
    /// <param name="connections">Who is connected.</param>
    /// <param name="password">What a client must say first; empty for nothing.</param>
    /// <param name="facts">What INFO shows of the node, besides what the door knows itself.</param>
    public RespDoor(
        KeySpaces spaces, RespConnections connections, string password, Func<IReadOnlyList<(string Name, string Value)>> facts)
    {
        (Spaces, Connections, _facts) = (spaces, connections, facts);
        _password = new DoorPassword(password);
        var keys = new KeyAccess(spaces);
        Commands = new RespCommandTable(
        [
            .. ConnectionCommands.All(this), .. TopologyCommands.All(), .. ServerCommands.All(this), .. MonitoringCommands.All(this),
            .. TypeCommands.All(keys), .. RestoreCommands.All(keys),
            .. KeyCommands.All(keys), .. ManyKeyCommands.All(keys), MemoryCommand.Of(keys), .. ListingCommands.All(spaces), .. VersionCommands.All(keys),
            .. TransactionCommands.All(keys), .. new ScriptingCommands(keys).All(), .. RefusedCommands.All(),
        ]);
    }

    public RespCommandTable Commands { get; }

    public KeySpaces Spaces { get; }

    public RespConnections Connections { get; }

    public bool HasPassword => _password.IsSet;

    /// <summary>Whether that user may come in.</summary>
    public bool Admits(string user, ReadOnlySpan<byte> password) => user == User && _password.Admits(password);

    /// <summary>The answer to HELLO.</summary>
    public static RespReply Greeting(RespSession session) => new RespReply.Map(
    [
        Entry("server", "redis"),
        Entry("version", RedisVersion),
        KeyValuePair.Create(RespReply.OfText("proto"), Arguments.Integer((int)session.Version)),
        KeyValuePair.Create(RespReply.OfText("id"), Arguments.Integer(session.Id)),
        Entry("mode", ModeOf(session)),
        Entry("role", "master"),
        KeyValuePair.Create(RespReply.OfText("modules"), RespReply.Empty),
    ]);

    /// <summary>The answer to INFO: all sections, or those named. The section Keyspace is there only if its lines are given.</summary>
    public RespReply Info(RespSession session, IEnumerable<string> sections, IReadOnlyList<(string Name, string Value)>? keyspace = null)
    {
        var wanted = sections.ToHashSet();
        var everything = IsEverything(wanted);
        var text = new StringBuilder();
        foreach (var (name, lines) in keyspace is null ? Sections(session) : Sections(session).Append(("Keyspace", keyspace)))
        {
            if (!everything && !wanted.Contains(name.ToUpperInvariant())) continue;
            if (text.Length > 0) text.Append("\r\n");
            text.Append(CultureInfo.InvariantCulture, $"# {name}\r\n");
            foreach (var line in lines) text.Append(CultureInfo.InvariantCulture, $"{line.Name}:{line.Value}\r\n");
        }
        return new RespReply.Verbatim(text.ToString());
    }

    internal static bool IsEverything(HashSet<string> sections) => sections.Count == 0 || sections.Overlaps(["ALL", "DEFAULT", "EVERYTHING"]);

    private IEnumerable<(string Name, IEnumerable<(string Name, string Value)> Lines)> Sections(RespSession session)
    {
        var (uptime, cpu) = (Stopwatch.GetElapsedTime(_began), Environment.CpuUsage);
        yield return ("Server", [("redis_version", RedisVersion), ("redis_mode", ModeOf(session)),
            ("process_id", Environment.ProcessId.ToString(CultureInfo.InvariantCulture)),
            ("uptime_in_seconds", ((long)uptime.TotalSeconds).ToString(CultureInfo.InvariantCulture)),
            ("uptime_in_days", uptime.Days.ToString(CultureInfo.InvariantCulture)), ("kvstore_version", NodeHost.Version)]);
        yield return ("Clients", [("connected_clients", Connections.Count.ToString(CultureInfo.InvariantCulture)),
            ("maxclients", Connections.Max.ToString(CultureInfo.InvariantCulture)), ("blocked_clients", "0")]);
        yield return ("Memory", [("used_memory", Environment.WorkingSet.ToString(CultureInfo.InvariantCulture)), ("maxmemory", "0"),
            ("maxmemory_policy", "noeviction")]);
        yield return ("Persistence", [("loading", "0")]);
        yield return ("Stats", [("total_connections_received", Connections.Accepted.ToString(CultureInfo.InvariantCulture)),
            ("total_commands_processed", Connections.Answered.ToString(CultureInfo.InvariantCulture))]);
        yield return ("Replication", [("role", "master"), ("connected_slaves", "0")]);
        yield return ("CPU", [("used_cpu_sys", cpu.PrivilegedTime.TotalSeconds.ToString("F6", CultureInfo.InvariantCulture)),
            ("used_cpu_user", cpu.UserTime.TotalSeconds.ToString("F6", CultureInfo.InvariantCulture))]);
        yield return ("Cluster", [("cluster_enabled", session.Slots is null ? "0" : "1")]);
        yield return ("KvStore", _facts());
    }

    private static string ModeOf(RespSession session) => session.Slots is null ? "standalone" : "cluster";

    private static KeyValuePair<RespReply, RespReply> Entry(string name, string value) =>
        KeyValuePair.Create(RespReply.OfText(name), RespReply.OfText(value));
}
