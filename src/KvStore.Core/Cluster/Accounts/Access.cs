using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Accounts;

/// <summary>What a request needs. Every port translates its requests to this, and <see cref="Rights.Check"/> decides.</summary>
internal readonly ref struct Access
{
    private Access(Role role, AccessScope scope, BucketName bucket, ReadOnlySpan<byte> name)
    {
        Role = role;
        Scope = scope;
        Bucket = bucket;
        Name = name;
    }

    public Role Role { get; }

    public AccessScope Scope { get; }

    public BucketName Bucket { get; }

    /// <summary>The key, channel or channel pattern.</summary>
    public ReadOnlySpan<byte> Name { get; }

    /// <summary>
    /// The <see cref="NamedCommand"/> that the request is or counts as. Every request on data has one. It is null for the
    /// cluster's status and administration, and where a request that has been checked filters its reply.
    /// </summary>
    public string? Command { get; private init; }

    public ReadOnlySpan<byte> FirstArgument { get; private init; }

    public Access As(string? command, ReadOnlySpan<byte> firstArgument = default) =>
        new(Role, Scope, Bucket, Name) { Command = command, FirstArgument = firstArgument };

    /// <summary>A request that needs only a role, such as a status query or a change of the ring.</summary>
    public static Access Of(Role role) => new(role, AccessScope.None, default, default);

    /// <summary>A request that uses a bucket, and whose keys are checked or filtered separately.</summary>
    public static Access InBucket(Role role, BucketName bucket) => new(role, AccessScope.Bucket, bucket, default);

    public static Access ToKey(Role role, BucketName bucket, ReadOnlySpan<byte> key) => new(role, AccessScope.Key, bucket, key);

    public static Access ToKey(Role role, BucketKey key) => ToKey(role, key.Bucket, key.Key.Span);

    /// <summary>A request on a DynamoDB table, which counts as the key with its name in the bucket of tables.</summary>
    public static Access ToTable(Role role, string table) => ToTable(role, table, role switch
    {
        Role.Read => NamedCommand.ReadTable,
        Role.Write => NamedCommand.WriteTable,
        _ => NamedCommand.AlterTable,
    });

    public static Access ToTable(Role role, string table, string command) =>
        ToKey(role, TableBucket.Name, Encoding.UTF8.GetBytes(table)).As(command);

    public static Access ToJournal(Role role, BucketName bucket) =>
        ToWholeBucket(role, bucket).As(role == Role.Read ? NamedCommand.ReadJournal : NamedCommand.WriteJournal);

    /// <summary>A request on all keys of a bucket, such as a count.</summary>
    public static Access ToWholeBucket(Role role, BucketName bucket) => new(role, AccessScope.WholeBucket, bucket, default);

    /// <summary>A request that affects the data of every account, such as loading a function.</summary>
    public static Access ToEverything(Role role) => new(role, AccessScope.Everything, default, default);

    /// <summary>Subscribing needs <see cref="Role.Read"/>, and publishing <see cref="Role.Write"/>.</summary>
    public static Access ToChannel(Role role, ReadOnlySpan<byte> channel) => new(role, AccessScope.Channel, default, channel);

    /// <summary>A subscription to all channels that match a pattern.</summary>
    public static Access ToChannels(ReadOnlySpan<byte> pattern) => new(Role.Read, AccessScope.ChannelPattern, default, pattern);
}

/// <summary>What an <see cref="Access"/> refers to.</summary>
internal enum AccessScope : byte
{
    None,
    Bucket,
    Key,
    WholeBucket,
    Everything,
    Channel,
    ChannelPattern,
}
