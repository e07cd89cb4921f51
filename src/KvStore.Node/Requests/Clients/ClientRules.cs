using KvStore.Core.Accounts;
using KvStore.Core.Announcements;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.SortedRows;
using KvStore.Core.StrongCalls;
using KvStore.Node.Accounts;
using KvStore.Redis.Commands.Accounts;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Clients;

/// <summary>
/// The right that each message of a client needs, and the part of each reply that it may see.
/// <para>Invariant: a message without a rule is refused.</para>
/// </summary>
internal static class ClientRules
{
    private static readonly string OnlyForNodes =
        DenialText.OfRequest("Only nodes may send this request. Nothing was changed. Use KvStore's client.");

    /// <summary>Returns the error for a request that must not run, or null.</summary>
    /// <param name="login">The client's login.</param>
    /// <param name="request">The request. A script in it is replaced by one that carries the rights.</param>
    public static string? Refusal(Login login, ref IWireMessage request) => request switch
    {
        Get get => Need(login, Access.ToKey(Role.Read, get.Key).As("GET")),
        Put put when put.ForwardedAtEpoch == RingEpoch.None =>
            Need(login, Access.ToKey(Role.Write, put.Key).As(put.Value is null ? "DEL" : "SET")),
        RunCommand run when run.ForwardedAtEpoch == RingEpoch.None => RefusalOf(login, run, ref request),
        StrongKeyRequest strong when strong.ForwardedAtEpoch == RingEpoch.None => RefusalOf(login, strong),
        GetRing or AnnouncementProtocol.Watch { Ends: true } => Need(login, Access.Of(Role.Read)),
        // The end of a page may be any key, so it cannot be filtered.
        ListKeys { Stored: not null } states => Need(login, Access.InBucket(Role.Read, states.Bucket).As("SCAN"))
            ?? Need(login, Access.ToWholeBucket(Role.Read, states.Bucket).As("GET"))
            ?? Need(login, Access.ToWholeBucket(Role.Read, states.Bucket).As("DUMP")),
        ListKeys list => Need(login, Access.InBucket(Role.Read, list.Bucket).As("SCAN")),
        AnnouncementProtocol.Watch { Interest: { Kind: InterestKind.Key } watched } =>
            Need(login, Access.ToKey(Role.Read, watched.Bucket, watched.Name.Span).As("GET")),
        AnnouncementProtocol.Watch watch => Need(login, Access.InBucket(Role.Read, watch.Interest.Bucket).As("SCAN")),
        ChangeBucket { Change: BucketChange.Empty { Placement: null, WithDatabases: false } empty } =>
            Need(login, Access.ToWholeBucket(Role.Write, empty.Name).As("FLUSHDB")),
        ChangeBucket => Need(login, Access.Of(Role.Admin)),
        _ => OnlyForNodes,
    };

    /// <summary>Removes the keys and buckets that the rights do not cover from the reply to a request.</summary>
    public static IWireMessage Visible(Rights rights, IWireMessage request, IWireMessage reply) => (request, reply) switch
    {
        (ListKeys list, KeysListed { Outcome: var page } listed) => listed with
        {
            Outcome = page with
            {
                Keys = page.Keys.RemoveAll(key => !rights.Allows(Access.ToKey(Role.Read, list.Bucket, key.Key.Span))),
            },
        },
        (_, AnnouncementProtocol.Watched watched) => watched with
        {
            Changes = watched.Changes.RemoveAll(change => !rights.Allows(Access.ToKey(Role.Read, change.Key))),
        },
        (_, RingReply whole) when !rights.Buckets.IsAll => whole with { Ring = Visible(rights, whole.Ring) },
        _ => reply,
    };

    /// <summary>Every ring has the default bucket, so its settings stay visible.</summary>
    private static Ring Visible(Rights rights, Ring ring)
    {
        var buckets = new BucketCatalogue(
            ring.Buckets.Definitions.RemoveAll(bucket => IsHidden(bucket.Name)),
            ring.Buckets.Dropped.RemoveAll(bucket => IsHidden(bucket.Name)));
        return new Ring(
            ring.Cluster, ring.Epoch, ring.Replicas, ring.Members, ring.Owners, ring.NextOwners, ring.Phases, ring.Removed,
            buckets)
        {
            Level = ring.Level,
            StrongEpochs = ring.StrongEpochs,
            ChosenSites = ring.ChosenSites,
            // The epoch of a physical restore is encoded only in a ring that has an identity.
            Identity = ring.Identity,
        };

        bool IsHidden(BucketName name) => name != BucketName.Default && !rights.Allows(Access.InBucket(Role.Read, name));
    }

    /// <summary>A compare-and-set also reads, because a mismatch returns the value.</summary>
    private static string? RefusalOf(Login login, StrongKeyRequest strong)
    {
        var read = Access.ToKey(Role.Read, strong.Key).As("GET");
        if (strong.Command is StrongOperation.Get) return Need(login, read);
        return Need(login, Access.ToKey(Role.Write, strong.Key).As(strong.Command.NewData is null ? "DEL" : "SET"))
            ?? (strong.Command is StrongOperation.CompareAndSet ? Need(login, read) : null);
    }

    private static string? RefusalOf(Login login, RunCommand run, ref IWireMessage request)
    {
        if (run.Kind == InvocationKind.Restore) return Need(login, Access.Of(Role.Admin));
        if (run.Kind == InvocationKind.Rows) return RefusalOfRows(login, run);
        // The right for a table or a change feed is checked by the code that parses the request.
        if (run.Kind is InvocationKind.Table or InvocationKind.Feed) return Need(login, Access.Of(Role.Read));
        var command = run.Kind == InvocationKind.Spanning ? run.Invocation[1..] : run.Invocation;
        if (CommandRights.Authorize(login.Rights, login.Account, run.Key, command, out var toSend) is { } refusal)
            return refusal.Denial == Denial.None ? refusal.Message : DenialText.OfRequest(refusal.Message);
        if (!toSend.Equals(command)) request = run with { Invocation = toSend };
        return null;
    }

    /// <summary>
    /// Rows are not keys, and a journal's write also changes its indexes, so they need the whole bucket. A request names its
    /// bucket itself, and the routing key must agree.
    /// </summary>
    private static string? RefusalOfRows(Login login, RunCommand run) =>
        !RowRequest.IsOpenToClients(run.Invocation) ? OnlyForNodes
        : login.Rights.IsUnrestricted ? null
        : RowRequest.Decode(run.Invocation) is SortedRequest rows && rows.PartitionKey == run.Key
            ? Need(login, Access.ToJournal(rows.IsRead ? Role.Read : Role.Write, run.Key.Bucket))
        : "The command is damaged. Nothing was done.";

    private static string? Need(Login login, Access access) =>
        login.Refusal(access) is { } refusal ? DenialText.OfRequest(refusal) : null;
}
