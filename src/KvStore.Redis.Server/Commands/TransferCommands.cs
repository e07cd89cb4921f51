using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;
using KvStore.Redis.Server.Accounts;

namespace KvStore.Redis.Server.Commands;

/// <summary>Lets MOVE and COPY reach another database. Thread-safe.</summary>
internal sealed class TransferCommands(KeyAccess keys)
{
    /// <summary>MULTI refuses MOVE when it is queued, so that the other commands do not run without it.</summary>
    public RespCommandInfo Extend(RespCommandInfo command) => command.Name switch
    {
        "MOVE" => command with { Execute = Run, TryStart = null, MayShareRequest = null, Resolve = null },
        "COPY" => command with { Execute = Run },
        _ => command,
    };

    /// <summary>The access names its command, so that the rules for SELECT apply to the destination.</summary>
    private static Violation? DenialOf(RespRequest request, BucketName destination) => Violation.Of(
        request.Session.Rights, Access.InBucket(Role.Write, destination).As(request.Name, request.Arguments[0].Span));

    private async ValueTask<RespResult> Run(RespRequest request)
    {
        var session = request.Session;
        if (request.Name == "MOVE" && session.Slots is not null)
            return new RespReply.Error("ERR", "MOVE is not allowed in cluster mode");
        if (KeyTransfer.Of(new Invocation(request.Name, request.Arguments)) is not { Database: { } database } transfer)
            return await keys.Run(request);
        var bucket = database == 0 ? session.Bucket : Databases.NameOf(database);
        if (bucket == request.Bucket) return await keys.Run(request, transfer.WithinDatabase);
        if (session.Slots is not null) return new RespReply.Error("ERR", "DB index is out of range");
        if (DenialOf(request, bucket) is { } violation)
            return violation.Error(session.Login.Account, request.Name.ToLowerInvariant());
        if (!keys.Find(request, transfer.Source).TryGet(out var source, out var problem)
            || !keys.Find(request with { Bucket = bucket }, transfer.Destination).TryGet(out var destination, out problem))
            return RespArguments.Error(problem);
        var ring = keys.Spaces.Ring;
        transfer = transfer with
        {
            CarriesSiblings = Version7.MovesSiblings(ring.Level),
            DestinationKeepsSiblings = ring.Buckets.Find(bucket)?.Policy == BucketPolicy.Siblings,
            DestinationHasDefaultTtl = ring.Buckets.Find(bucket)?.DefaultTtl is not null,
        };
        return Replies.Of(await new KeyMover(keys.Spaces.Gateway).Run(transfer, source.Key, destination.Key));
    }
}
