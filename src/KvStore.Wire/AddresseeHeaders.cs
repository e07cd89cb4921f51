namespace KvStore.Wire;

/// <summary>The HTTP headers with which a request names whom it is for. Any other node refuses it with status 421.</summary>
internal static class AddresseeHeaders
{
    public const string Cluster = "Kv-Cluster";

    public const string Node = "Kv-Node";
}
