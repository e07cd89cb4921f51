using Akka.Configuration;
using KvStore.Client;

namespace KvStore.Hosting;

/// <summary>The address of a KvStore cluster outside this actor system, and the credentials for it.</summary>
public sealed class KvStoreClusterOptions
{
    /// <summary>The HOST:PORT of some nodes, with the remoting port. One live node is enough.</summary>
    public IReadOnlyList<string> ContactPoints { get; set; } = [];

    /// <summary>The name of the nodes' actor systems.</summary>
    public string Name { get => NameOption.Get("kv"); set => NameOption.Set(value); }

    /// <inheritdoc cref="KvClientOptions.Site"/>
    public string? Site { get; set; }

    /// <inheritdoc cref="KvClientOptions.User"/>
    public string? User { get; set; }

    /// <inheritdoc cref="KvClientOptions.Password"/>
    public string? Password { get; set; }

    /// <inheritdoc cref="KvClientOptions.PasswordFile"/>
    public string? PasswordFile { get; set; }

    /// <inheritdoc cref="KvClientOptions.AuthorityFile"/>
    public string? AuthorityFile { get; set; }

    /// <inheritdoc cref="KvClientOptions.CertificateFile"/>
    public string? CertificateFile { get; set; }

    /// <inheritdoc cref="KvClientOptions.KeyFile"/>
    public string? KeyFile { get; set; }

    internal OptionValue<string> NameOption { get; } = new();

    /// <summary>Returns these options as the settings of a plugin.</summary>
    internal IEnumerable<(string Path, object? Value)> SettingsOver(Config plugin) =>
        ContactPoints.Count + plugin.GetStringList("contact-points", []).Count == 0
        ? throw new ArgumentException(
            "A separate cluster needs at least one contact point. For the embedded node, leave Cluster null.")
        :
        [
            ("contact-points", ContactPoints.Count > 0 ? ContactPoints : null), ("cluster-name", NameOption.Given),
            ("user", User), ("password", Password), ("password-file", PasswordFile), ("ca-file", AuthorityFile),
            ("certificate-file", CertificateFile), ("key-file", KeyFile), ("site", Site),
        ];
}
