using System.Net;

namespace KvStore.Ports.Settings;

/// <summary>Section <c>kv-store.listeners.dynamodb</c>.</summary>
/// <param name="Endpoint">The address to bind.</param>
/// <param name="Public">The port's external address.</param>
/// <param name="WaitsForIndexes">Whether a write waits briefly until its table's global indexes have it.</param>
/// <param name="AdmitsAnonymous">Whether a request without an access key may be one of the account <c>default</c>.</param>
internal sealed record DynamoDbListenerSettings(
    IPEndPoint Endpoint, PublicAddress Public, bool WaitsForIndexes, bool AdmitsAnonymous)
{
    public const string Section = "kv-store.listeners.dynamodb";

    /// <summary>Whether a table's encryption and point-in-time recovery are accepted without effect.</summary>
    public bool EchoesProtection { get; init; }

    public AllowedOrigins Origins { get; init; } = AllowedOrigins.None;
}
