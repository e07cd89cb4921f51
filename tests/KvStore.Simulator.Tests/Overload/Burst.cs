using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Tests.Overload;

/// <summary>Requests that clients send all at once to three nodes, and the conditions under which the nodes serve them.</summary>
internal sealed record Burst
{
    /// <summary>
    /// A Redis command, in which <c>#</c> stands for the request's number and <c>VALUE</c> for <see cref="ValueBytes"/> bytes.
    /// </summary>
    public required string Command { get; init; }

    /// <summary>A command that runs for each number before the burst, one at a time and under normal conditions.</summary>
    public string? Preparation { get; init; }

    public int ValueBytes { get; init; } = 1;

    public string Bucket { get; init; } = RedisCluster.Default;

    /// <summary>Whether .NET clients make the equivalent calls, for <c>SET</c> and <c>GET</c> in the default bucket.</summary>
    public bool IsDotnet { get; init; }

    public int Clients { get; init; } = 1;

    public int RequestsPerClient { get; init; } = 1;

    /// <summary>The count of distinct numbers, after which they repeat.</summary>
    public int Keys { get; init; } = int.MaxValue;

    /// <summary>The number of nodes to which Redis clients connect.</summary>
    public int Ports { get; init; } = 1;

    /// <summary>Each node's memory budget. This default gives each stage of requests 20 MiB.</summary>
    public int BudgetMiB { get; init; } = 512;

    public string Settings { get; init; } = "";

    /// <summary>The bytes per second between two nodes; 0 for no limit.</summary>
    public long Bandwidth { get; init; }

    public int SyncMilliseconds { get; init; }

    /// <summary>The time from the start of the burst for which all nodes but the first are paused.</summary>
    public int PauseMilliseconds { get; init; }

    /// <summary>Orders the simulation's events.</summary>
    public ulong Seed { get; init; } = 1;
}
