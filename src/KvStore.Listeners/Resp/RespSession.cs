using System.Net;
using KvStore.Commands;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Listeners.Resp.Slots;
using KvStore.Listeners.Resp.Statistics;

namespace KvStore.Listeners.Resp;

/// <summary>
/// The state of one connection. Owner: that connection. All its commands may read the state; only those that run alone
/// (<see cref="CommandFlags.ChangesSession"/>) change it.
/// </summary>
internal sealed class RespSession(
    long id, string peer, bool needsPassword, BucketName? firstBucket = null, RespStatistics? statistics = null)
{
    /// <summary>The connection's sequence number on this node, starting at 1.</summary>
    public long Id { get; } = id;

    /// <summary>The client's address.</summary>
    public string Peer { get; } = peer;

    /// <summary>The address that the client connected to; null for a connection without a socket.</summary>
    public IPEndPoint? LocalAddress { get; init; }

    /// <summary>The socket's file descriptor; -1 for a connection without a socket.</summary>
    public long Descriptor { get; init; } = -1;

    /// <summary>Null unless the connection is to the cluster port.</summary>
    internal SlotClient? Slots { get; set; }

    public RespVersion Version { get; set; } = RespVersion.Resp2;

    /// <summary>The client's name; empty until CLIENT SETNAME.</summary>
    public string Name { get; set; } = "";

    /// <summary>The client library and its version, from CLIENT SETINFO.</summary>
    public string Library { get; set; } = "";

    public string LibraryVersion { get; set; } = "";

    /// <summary>The bucket that serves as database 0. KV.USE changes it.</summary>
    public BucketName Bucket { get; set; } = firstBucket ?? BucketName.Default;

    /// <summary>The database chosen by SELECT.</summary>
    public int Database { get; set; }

    /// <summary>The bucket of the selected database.</summary>
    public BucketName Selected => Database == 0 ? Bucket : Databases.NameOf(Database);

    /// <summary>
    /// True once the client has selected an existing database, false if it has only tried others, and null if it has tried none.
    /// Some libraries ignore a failed SELECT and continue as if it had succeeded.
    /// </summary>
    public bool? HasSelected { get; set; }

    /// <summary>Whether the client has authenticated, or does not need to.</summary>
    public bool IsAuthenticated { get; set; } = !needsPassword;

    /// <summary>Shared by all connections of the node.</summary>
    internal RespStatistics Statistics { get; } = statistics ?? new RespStatistics();

    internal ConnectionActivity Activity { get; } = new();

    /// <summary>
    /// The watched keys and queued commands for the next EXEC, or null. Only the connection's reader changes it.
    /// </summary>
    internal RespTransaction? Transaction { get; set; }

    /// <summary>Returns the partitions whose keys this connection lists and counts; null for all.</summary>
    internal IReadOnlySet<PartitionId>? Share() => Slots?.Directory.View()?.Share;

    /// <summary>The number of selectable databases. Redis Cluster has one.</summary>
    internal int DatabaseCount => Slots is null ? Databases.Count : 1;

    /// <summary>Restores the state of a new connection, for RESET.</summary>
    public void Reset()
    {
        Version = RespVersion.Resp2;
        Transaction = null;
        Name = "";
        if (Slots is not null) Slots = new SlotClient(Slots.Directory);
        Bucket = firstBucket ?? BucketName.Default;
        Database = 0;
        HasSelected = null;
        IsAuthenticated = !needsPassword;
    }
}
