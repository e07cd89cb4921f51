using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;

namespace KvStore.Client.Connection;

/// <summary>
/// The clients that an actor system's plugins share: one for its own node, and one for each separate cluster. They live as long
/// as the system. Thread-safe.
/// </summary>
internal sealed class SharedClients(ActorSystem system) : IExtension
{
    private readonly Lazy<KvClient> _local = new(() => KvClient.OfLocalNode(system));
    private readonly ConcurrentDictionary<(string Contacts, KvClientOptions Options), Lazy<KvClient>> _separate = [];

    public KvClient Local => _local.Value;

    /// <summary>Creates the actor system for the client of a separate cluster. A simulation replaces it.</summary>
    public Func<KvClientOptions, ActorSystem> NewSystem { get; set; } = OwnSystem.Create;

    public static SharedClients Of(ActorSystem system) => system.WithExtension<SharedClients, Provider>();

    /// <summary>Returns the client for a plugin's <c>contact-points</c>, <c>cluster-name</c> and credentials.</summary>
    /// <exception cref="ConfigurationException">A setting is invalid.</exception>
    public KvClient For(Config section)
    {
        var contacts = section.GetStringList("contact-points", []);
        if (contacts.Count == 0)
        {
            RefuseCredentials(section);
            return Local;
        }
        var options = new KvClientOptions
        {
            ClusterName = section.GetString("cluster-name", KvClientOptions.Default.ClusterName),
            Site = Text("site"),
            CertificateFile = Text("certificate-file"),
            KeyFile = Text("key-file"),
            AuthorityFile = Text("ca-file"),
            User = Text("user"),
            Password = Text("password"),
            PasswordFile = Text("password-file"),
        };
        return _separate.GetOrAdd((string.Join(',', contacts), options), _ => new(() => Create(contacts, options))).Value;

        string? Text(string key) => section.GetString(key) is { Length: > 0 } text ? text : null;
    }

    /// <summary>The plugin would store its data in another cluster than intended, and with all rights.</summary>
    private static void RefuseCredentials(Config section)
    {
        string[] credentials = ["user", "password", "password-file", "ca-file", "certificate-file", "key-file"];
        var given = Array.FindAll(credentials, key => !string.IsNullOrEmpty(section.GetString(key)));
        if (given.Length == 0) return;
        throw new ConfigurationException(
            $"A KvStore plugin has {string.Join(", ", given)}, but no contact-points. It was not started. Set the contact-points "
            + "of the separate cluster, or remove the credentials to use the node in this actor system.");
    }

    private KvClient Create(IList<string> contacts, KvClientOptions options)
    {
        try
        {
            var client = KvClient.Create(contacts, options, NewSystem);
            _ = system.WhenTerminated.ContinueWith(_ => client.DisposeAsync().AsTask(), TaskScheduler.Default);
            return client;
        }
        catch (ArgumentException problem)
        {
            throw new ConfigurationException(
                $"The contact points or credentials of KvStore are invalid: {problem.Message}", problem);
        }
    }

    internal sealed class Provider : ExtensionIdProvider<SharedClients>
    {
        public override SharedClients CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
