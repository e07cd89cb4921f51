using System.Globalization;
using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Settings;

namespace KvStore.Server;

/// <summary>The banner that a node prints once it is serving: its identity, runtime, storage and ports.</summary>
internal static class StartBanner
{
    public static string Of(KvNode node, Address address, ListenerSettings ports, TlsSettings? tls, string sources)
    {
        var data = node.Disk.Data;
        var ring = node.Ring;
        return string.Create(CultureInfo.InvariantCulture, $"""
            KvStore {Release.Version} on {Release.ActorRuntime}, {RuntimeInformation.FrameworkDescription}, process {Environment.ProcessId}
              node      {node.Settings.Id}, start {data.StartNumber} {How(data.IsUnbroken, data.StartNumber)}
              ring      {ring.Epoch} of cluster {ring.Cluster}: {Members(ring)}, {ring.PartitionCount} partitions, {Numbers(ring)}
              data      {DataAt(node.Settings.Storage)}
              ports     remoting {address.Host}:{address.Port}, redis {ports.Resp.Endpoint}, http {ports.Http.Endpoint}{ConsoleAt(ports)}{ClusterAt(ports)}{DynamoDbAt(ports)}
              tls       {Tls(tls)}
              settings  {sources}
            """);
    }

    private static string DataAt(StorageSettings storage) => storage.InMemory
        ? "in memory: the data is gone when this node stops"
        : $"{storage.Directory}, sync = {storage.Sync.ToString().ToLowerInvariant()}";

    private static string ConsoleAt(ListenerSettings ports) => ports.Console is { } console ? $", console {console}" : "";

    private static string ClusterAt(ListenerSettings ports) =>
        ports.Resp.Cluster is { } cluster ? $", redis cluster {cluster}" : "";

    private static string DynamoDbAt(ListenerSettings ports) => ports.DynamoDb is { } port ? $", dynamodb {port.Endpoint}" : "";

    private static string Members(Ring ring) => ring.Members.Length == 1 ? "1 member" : $"{ring.Members.Length} members";

    /// <summary>Formats the default bucket's quorum, and the effective quorum if there are fewer nodes than replicas.</summary>
    private static string Numbers(Ring ring)
    {
        var quorum = ring.Buckets.Find(BucketName.Default)!.Quorum;
        var now = ring.InForce(quorum);
        var fewer = now == quorum ? "" : $"; for now {now.N} {(now.N == 1 ? "copy" : "copies")}, R={now.R} W={now.W}";
        return $"N={quorum.N} R={quorum.R} W={quorum.W}{fewer}";
    }

    private static string Tls(TlsSettings? tls)
    {
        if (tls is null) return "none";
        var clients = tls.AsksClients ? "need a certificate" : "need no certificate";
        return string.Create(CultureInfo.InvariantCulture,
            $"{tls.Certificate.Subject} by {tls.Certificate.Issuer}, "
            + $"until {tls.FirstToExpire().NotAfter:yyyy-MM-dd}; clients {clients}");
    }

    private static string How(bool isUnbroken, uint start) =>
        isUnbroken ? "after a clean stop" : start == 1 ? "with new data" : "after a stop that was not clean";
}
