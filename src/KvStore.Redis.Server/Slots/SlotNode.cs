using System.Globalization;
using KvStore.Core.Identity;

namespace KvStore.Redis.Server.Slots;

/// <summary>A node as presented to Redis Cluster and Sentinel clients. As in Redis, an IPv6 address has no brackets.</summary>
internal sealed record SlotNode(NodeId Id, string Host, int Port)
{
    /// <summary>Whether this node considers it slow.</summary>
    public bool IsSlow { get; private init; }

    /// <summary>Redis's ids have 40 digits.</summary>
    public string Name => $"{Id}00000000";

    public string Address => string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    /// <summary>Null for a node that has announced no HOST:PORT.</summary>
    public static SlotNode? Of(NodeId id, string? announced, bool isSlow)
    {
        if (announced is null) return null;
        var colon = announced.LastIndexOf(':');
        if (colon <= 0 || !ushort.TryParse(announced.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port)) return null;
        return new SlotNode(id, announced[..colon].Trim('[', ']'), port) { IsSlow = isSlow };
    }
}
