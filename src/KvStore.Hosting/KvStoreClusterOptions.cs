namespace KvStore.Hosting;

/// <summary>The address of a KvStore cluster outside this actor system.</summary>
public sealed class KvStoreClusterOptions
{
    /// <summary>The HOST:PORT of some nodes, with the remoting port. One live node is enough.</summary>
    public IReadOnlyList<string> ContactPoints { get; set; } = [];

    /// <summary>The name of the nodes' actor systems.</summary>
    public string Name { get; set; } = "kv";

    /// <summary>The PKCS #12 file of a node certificate, for a cluster with TLS; null for none.</summary>
    public string? CertificateFile { get; set; }

    /// <summary>Returns these options as the settings of a plugin.</summary>
    internal IEnumerable<(string Path, object? Value)> Settings => ContactPoints.Count == 0
        ? throw new ArgumentException(
            "A separate cluster needs at least one contact point. For the embedded node, leave Cluster null.")
        : [("contact-points", ContactPoints), ("cluster-name", Name), ("certificate-file", CertificateFile)];
}
