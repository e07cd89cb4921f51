using System.Globalization;
using KvStore.Core.Identity;

namespace KvStore.Listeners.WebUi.Playing;

/// <summary>A node's entry in the cluster.json of kv up.</summary>
internal sealed record PlayNode(int Index, string Id, int HttpPort, int Pid, long ProcessStarted)
{
    public const string Running = "running", Frozen = "frozen", Stopped = "stopped";

    public NodeId Member() => NodeId.TryParse(Id, out var id) ? id : NodeId.None;

    /// <summary>Reads the process state from proc(5). A different start time means that the process ID has been reused.</summary>
    public string State()
    {
        var file = $"/proc/{Pid}/stat";
        if (!File.Exists(file)) return Stopped;
        try
        {
            var stat = File.ReadAllText(file);
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            if (fields[0] is "Z" or "X" || fields[19] != ProcessStarted.ToString(CultureInfo.InvariantCulture)) return Stopped;
            return fields[0] == "T" ? Frozen : Running;
        }
        catch (IOException)
        {
            return Stopped;
        }
    }
}
