using KvStore.Client;

namespace KvStore.Hosting;

/// <summary>The options of <see cref="KvStoreServiceExtensions.AddKvStoreClient"/>. They can be bound to configuration.</summary>
public sealed class KvStoreClientOptions
{
    /// <summary>The HOST:PORT of some nodes, with the remoting port. Empty for the application's own node.</summary>
    public IReadOnlyList<string> ContactPoints { get; set; } = [];

    /// <summary>The options for a separate cluster. Those for the own node are <c>KvStoreOptions.Client</c>.</summary>
    public KvClientOptions Client { get; set; } = new();
}
