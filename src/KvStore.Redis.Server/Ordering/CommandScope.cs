using KvStore.Core.Buckets;
using KvStore.Core.Placement;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Ordering;

/// <summary>What a command may touch, which decides the commands that can run beside it.</summary>
/// <param name="Company">The commands with which it can share a run.</param>
/// <param name="Reach">The keys that it latches.</param>
internal readonly record struct CommandScope(CommandScope.Sharing Company, CommandScope.Extent Reach)
{
    /// <summary>A command with more bytes than this runs alone.</summary>
    public const int LargeBytes = 64 * 1024;

    /// <summary>A command with more keys than this runs alone.</summary>
    private const int ManyKeys = 256;

    /// <summary>A command with more keys than this latches its whole bucket, which costs less.</summary>
    private const int MaxLatchedKeys = 4096;

    public enum Sharing : byte
    {
        /// <summary>It uses no key, and waits for no other command.</summary>
        Unordered,

        /// <summary>Its keys are known, so it runs beside the commands on other keys.</summary>
        WithOthers,

        /// <summary>A script that may use any key. Consecutive ones can share a transaction.</summary>
        WithScripts,

        Alone,
    }

    public enum Extent : byte
    {
        None,

        /// <summary>Its first argument, which is the common case and needs no list.</summary>
        FirstArgument,

        /// <summary>Its <see cref="Keys"/>.</summary>
        Keys,

        /// <summary>Any key with the hash tag of one of its <see cref="Keys"/>.</summary>
        Tags,

        /// <summary>Any key of its bucket.</summary>
        Bucket,

        /// <summary>It lists or counts keys. That is no snapshot, so it need only follow the writes that precede it.</summary>
        Listing,
    }

    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; private init; } = [];

    public bool OnlyReads { get; private init; }

    /// <summary>False for a blocking command, which has no extent.</summary>
    public bool ChangesKeys => !OnlyReads && Reach is not (Extent.None or Extent.Listing);

    /// <summary>Returns a command's scope. Unless the command is on one key, this also sets its origin.</summary>
    public static CommandScope Of(PipelinedCommand command, RespCommandInfo info, in RespRequest request, RespCommandTable table)
    {
        var isLarge = command.ArgumentBytes > LargeBytes;
        if (info.IsOrderedByFirstArgument && !isLarge)
            return new CommandScope(Sharing.WithOthers, Extent.FirstArgument) { OnlyReads = IsRead(info) };

        var session = request.Session;
        var isClusterPort = session.Slots is not null;
        command.Origin = new CommandOrigin { KeepsSlots = isClusterPort, Share = isClusterPort ? session.Share : null };

        // A blocking command takes its latches for each attempt.
        if (request.Blocking is not null) return new CommandScope(Sharing.Alone, Extent.None);
        if (info.Has(CommandFlags.TouchesAnyKey)) return new CommandScope(Sharing.Alone, ExtentOfAnyKey(info));
        var steps = request.Transaction?.Commands;
        var keys = request.Transaction?.Keys ?? [.. info.KeysAmong(request.Arguments)];
        var awaitsEarlier = steps?.Exists(static step => AwaitsEarlier(step.Info, step.Command.Arguments))
            ?? AwaitsEarlier(info, request.Arguments);
        var runsAlone = awaitsEarlier || isLarge || keys.Count > ManyKeys;
        var scope = new CommandScope(runsAlone ? Sharing.Alone : Sharing.WithOthers, Extent.Keys)
        {
            Keys = keys,
            OnlyReads = steps?.TrueForAll(static step => !step.Info.IsWrite) ?? IsRead(info),
        };
        var hasScript = steps?.Exists(static step => step.Info.Has(CommandFlags.UsesColocatedKeys))
            ?? info.Has(CommandFlags.UsesColocatedKeys);
        if (keys.Count > MaxLatchedKeys) return scope with { Reach = Extent.Bucket };
        if (hasScript) return OfScript(scope, info, request, table);

        // The steps that have no keys, such as PUBLISH, run after the commit.
        var endsWithCommit = steps?.TrueForAll(static step => step.Info.Resolve is not null) ?? true;
        if (endsWithCommit && !runsAlone) command.Origin.TryPlace = command.TryPlace;
        if (keys.Count > 0) return scope;
        return new CommandScope(runsAlone || steps is not null ? Sharing.Alone : Sharing.Unordered, Extent.None);
    }

    private static CommandScope OfScript(CommandScope scope, RespCommandInfo info, in RespRequest request, RespCommandTable table)
    {
        var placement = table.PlacementOf(request.Bucket);
        if (scope.Keys.Count == 0 || placement == KeyPlacement.Together)
            return scope with { Company = Sharing.Alone, Reach = Extent.Bucket };

        // Scripts on keys of several partitions are faster in a lane, where they share a transaction.
        var isColocated = placement == KeyPlacement.Tag ? HaveOneTag(scope.Keys) : AreOneKey(scope.Keys);
        var keepsToTag = isColocated && !MayUseUndeclaredKeys(info, request);
        if (keepsToTag) return scope with { Reach = Extent.Tags };
        var mayShare = scope.Company != Sharing.Alone && request.Transaction is null;
        return scope with { Company = mayShare ? Sharing.WithScripts : Sharing.Alone, Reach = Extent.Bucket };
    }

    private static bool MayUseUndeclaredKeys(RespCommandInfo info, in RespRequest request) =>
        request.Transaction?.Commands.Exists(static step => step.Info.MayUseUndeclaredKeys(step.Command.Arguments))
        ?? info.MayUseUndeclaredKeys(request.Arguments);

    private static Extent ExtentOfAnyKey(RespCommandInfo info)
    {
        if (info.IsWrite) return Extent.Bucket;
        return info.Has(CommandFlags.Reads) ? Extent.Listing : Extent.None;
    }

    private static bool IsRead(RespCommandInfo info) => info.Has(CommandFlags.Reads) && !info.IsWrite;

    private static bool AwaitsEarlier(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        info.AwaitsEarlier?.Invoke(arguments) == true;

    private static bool AreOneKey(IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
        keys.All(key => key.Span.SequenceEqual(keys[0].Span));

    private static bool HaveOneTag(IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
        keys.All(key => key.IsEmpty || HashSlot.TagOf(key.Span).SequenceEqual(HashSlot.TagOf(keys[0].Span)));
}
