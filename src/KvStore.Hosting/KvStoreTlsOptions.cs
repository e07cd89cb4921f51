namespace KvStore.Hosting;

/// <summary>The paths of a node's PEM files, as <c>kv cert node</c> creates them.</summary>
public sealed class KvStoreTlsOptions
{
    /// <summary>The node's certificate.</summary>
    public string Certificate { get; set; } = "";

    /// <summary>Its private key.</summary>
    public string Key { get; set; } = "";

    /// <summary>The cluster's certificate authority.</summary>
    public string Authority { get; set; } = "";
}
