using KvStore.Core.Identity;
using KvStore.Transport.Processes;

namespace KvStore.Http.WebUi.Playing;

/// <summary>A node's entry in the cluster.json of kv up.</summary>
internal sealed record PlayNode(int Index, string Id, int HttpPort, int Pid, long ProcessStarted)
{
    public const string Running = "running", Frozen = "frozen", Stopped = "stopped";

    public string? Site { get; init; }

    public NodeId Member() => NodeId.TryParse(Id, out var id) ? id : NodeId.None;

    public string State(PlayFolder folder)
    {
        var process = new ProcessIdentity(Pid, ProcessStarted);
        if (!process.IsRunning) return Stopped;
        return (process.IsSuspended ?? folder.IsFrozen(Member())) ? Frozen : Running;
    }
}
