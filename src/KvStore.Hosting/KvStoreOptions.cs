using KvStore.Client;

namespace KvStore.Hosting;

/// <summary>The options of an embedded node. Any other setting can be added as HOCON under <c>kv-store</c>.</summary>
public sealed class KvStoreOptions
{
    internal const string DefaultDirectory = "kv-data";
    internal const int DefaultInitialNodes = 3;

    /// <summary>The node's data directory, which must outlive the process. Each node needs its own.</summary>
    public string DataDirectory { get => DataDirectoryOption.Get(DefaultDirectory); set => DataDirectoryOption.Set(value); }

    /// <summary>Whether the data is kept only in memory. Each start is then a new node. For development and tests.</summary>
    public bool InMemory { get; set; }

    /// <summary>
    /// Whether the application's journals stay closed and its projections stopped, so that events can be restored or imported.
    /// Persistent actors and queries fail meanwhile.
    /// </summary>
    public bool StoreOnly { get; set; }

    /// <summary>The number of nodes with which a new cluster forms. It tolerates the loss of a node from 3 on.</summary>
    public int InitialNodes { get => InitialNodesOption.Get(DefaultInitialNodes); set => InitialNodesOption.Set(value); }

    /// <summary>
    /// Whether a node that finds an existing cluster joins it at once. Otherwise it waits for <c>kv plan</c> and
    /// <c>kv commit</c>, and its application uses the other nodes meanwhile. A node that has joined stays a member until an
    /// operator removes it.
    /// </summary>
    public bool JoinAutomatically { get => JoinAutomaticallyOption.Get(false); set => JoinAutomaticallyOption.Set(value); }

    /// <summary>
    /// Whether new nodes join, empty ones replace their former selves, and dead ones are removed, without an operator.
    /// </summary>
    public bool AutomaticMembership { get; set; }

    /// <summary>How long a member is unreachable before <see cref="AutomaticMembership"/> removes it; null for 30 min.</summary>
    public TimeSpan? RemoveAfter { get; set; }

    /// <summary>A lost node whose place this one takes: its HOST:PORT, or four or more digits of its id.</summary>
    public string? Replaces { get; set; }

    /// <summary>The file from <c>kv restore --write-plan</c>. An empty node starts from its backup.</summary>
    public string? RestorePlan { get; set; }

    /// <summary>The folder or <c>s3://</c> URL of the backup, if it is not where <see cref="RestorePlan"/> says.</summary>
    public string? RestoreSource { get; set; }

    /// <summary>The node's failure domain. The copies of a key go to different racks if there are enough.</summary>
    public string? Rack { get; set; }

    /// <summary>
    /// The racks to treat as sites, the same on all nodes. An acknowledged write is then in two sites, and the first has the
    /// leaders. Once the cluster has recorded sites, only <c>kv sites</c> changes them.
    /// </summary>
    public IReadOnlyList<string> Sites { get; set; } = [];

    /// <summary>The node's memory budget, at least 384 MiB; null for a quarter of the machine's, at most 2 GiB.</summary>
    public long? MemoryBytes { get; set; }

    /// <summary>The continuous backup, which one node at a time runs for the cluster; null for none.</summary>
    public KvStoreBackupOptions? Backup { get; set; }

    /// <summary>The HTTP port, for the web UI, the metrics and the <c>kv</c> command, including backups; null for none.</summary>
    public int? HttpPort { get; set; }

    /// <summary>The Redis port; null for none.</summary>
    public int? RedisPort { get; set; }

    /// <summary>
    /// The DynamoDB port; null for none. It uses <see cref="ListenAddress"/> and <see cref="Tls"/>. Outside loopback, or with a
    /// <see cref="Password"/>, its clients need the access key of an account.
    /// </summary>
    public int? DynamoDbPort { get; set; }

    /// <summary>The port of the operator console, on loopback; null for none.</summary>
    public int? ConsolePort { get; set; }

    /// <summary>The IP address of the HTTP and Redis ports. Outside loopback they require TLS and a password.</summary>
    public string ListenAddress { get => ListenAddressOption.Get("127.0.0.1"); set => ListenAddressOption.Set(value); }

    /// <summary>The password of the HTTP, Redis and console ports, and of clients at the remoting port; null for none.</summary>
    public string? Password { get; set; }

    /// <summary>The PEM files for TLS on the HTTP and Redis ports; null for none. Remoting has its own TLS settings.</summary>
    public KvStoreTlsOptions? Tls { get; set; }

    /// <summary>
    /// Whether remoting and the ports may be open outside loopback without TLS and authentication. Anyone who reaches them
    /// can then read and write everything, so a firewall or a private network must protect them.
    /// </summary>
    public bool Insecure { get; set; }

    /// <summary>The options of the node's own client, which the plugins also use.</summary>
    public KvClientOptions Client { get; set; } = new();

    internal OptionValue<string> DataDirectoryOption { get; } = new();

    internal OptionValue<int> InitialNodesOption { get; } = new();

    internal OptionValue<bool> JoinAutomaticallyOption { get; } = new();

    internal OptionValue<string> ListenAddressOption { get; } = new();
}
