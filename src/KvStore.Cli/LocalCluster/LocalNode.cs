using System.Text.Json.Serialization;
using KvStore.Transport.Processes;

namespace KvStore.Cli.LocalCluster;

/// <summary>One node of the local cluster: its identity, its ports and its process id (0 if none).</summary>
/// <param name="ProcessStarted">The process's start time in ticks, used to detect a reused process id.</param>
internal sealed record LocalNode(int Index, string Id, int RemotingPort, int RespPort, int HttpPort, int Pid, long ProcessStarted)
{
    /// <summary>The offset of a node's console port from its HTTP port.</summary>
    private const int ConsoleShift = 9109 - 8079;

    [JsonIgnore]
    public int ConsolePort => HttpPort + ConsoleShift;

    /// <summary>Node 1 has port 8000, like DynamoDB's emulators.</summary>
    [JsonIgnore]
    public int DynamoDbPort => HttpPort - 80;

    /// <summary>Whether the process was started with its DynamoDB port, which another program may have had.</summary>
    public bool ServesDynamoDb { get; init; }

    [JsonIgnore]
    public ProcessIdentity Process => new(Pid, ProcessStarted);

    /// <summary>The file whose creation stops the process. Null on Linux, which uses a signal.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StopFile { get; init; }

    /// <summary>Null in a cluster that was created without sites.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Site { get; init; }

    /// <summary>The remoting HOST:PORT of the node through which it joins. Empty for a founder.</summary>
    public string Seed { get; init; } = "";

    /// <summary>Whether the node has ever been a ring member. True for a founder from the start.</summary>
    public bool IsAdmitted { get; init; } = true;

    /// <summary>Whether the node is being or has been removed from the ring. It is not started again.</summary>
    public bool IsRetired { get; init; }

    /// <summary>Whether the node is one of the cluster's initial members.</summary>
    public bool IsFounder => Seed.Length == 0;
}
