using System.Collections.Immutable;
using System.Runtime.InteropServices;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.Leaders;

/// <summary>
/// The commands that were waiting for a set of keys. They run sequentially on the replica's current state, and produce one
/// replicated change and one reply each. The leader creates the batch; the replica runs it and owns it until it replies.
/// <para>Invariants: (1) a command runs at most once, and a write that an earlier attempt may have applied does not run;
/// (2) each command sees the result of the previous one; (3) no reply is sent before its change is acknowledged; (4) a
/// command's changes apply atomically; (5) if a command has used keys that the batch lacks, all calls are postponed and nothing
/// changes.</para>
/// </summary>
internal sealed class CommandBatch(ImmutableArray<BatchKey> keys, BucketDefinition bucket, IReadOnlyList<BatchCall> calls)
{
    /// <summary>What an unchanged key counts as in a batch of very many keys, so that one message holds all its states.</summary>
    private const int MinSpreadBytes = BatchLimits.MaxWrittenBytes / 15_000;

    private CachedReply[] _replies = [];
    private (ReplyCache Cache, TimeSpan At) _run;
    private bool _hasNoEffect;
    private KeyContent[] _before = [];
    private KeyContent?[] _after = [];
    private long _writtenBytes;
    private PageReadBudget? _readBudget;
    private ReservationCheck? _reservations;

    public ImmutableArray<BatchKey> Keys { get; } = keys;

    public BucketDefinition Bucket { get; } = bucket;

    public IReadOnlyList<BatchCall> Calls { get; } = calls;

    /// <summary>The term in which the batch runs; null if it runs without one.</summary>
    public Mandate? Mandate => Calls[0].Mandate;

    /// <summary>Its only call, if that is a step of a transaction that a log decides; otherwise null.</summary>
    public PartStep? Part { get; } = calls is [{ Function: PartStep step }] ? step : null;

    /// <summary>Whether its states are only records and repairs, which change no key.</summary>
    public bool IsInvisible => Part is { Prepares: true } || OnlyReads;

    public bool OnlyReads => !Any(static call => !call.Function.OnlyReads);

    /// <summary>
    /// Whether the keys that a write has left unchanged are replicated unless two sites have them. An <c>SADD</c> may find its
    /// member only because an earlier one has reached this site and then failed.
    /// </summary>
    public bool HasSites { get; set; }

    /// <summary>Whether all its states are such unchanged keys, so that a failure to replicate them has no effect.</summary>
    public bool OnlySpreads => _hasNoEffect && !States.IsEmpty;

    /// <summary>The time at which the last of its senders stops waiting.</summary>
    public TimeSpan Deadline { get; } = calls is [var only] ? only.Deadline : calls.Max(static call => call.Deadline);

    /// <summary>The ids of the retried writes, whose replies other primaries may have cached.</summary>
    public ImmutableArray<RequestId> Repeats { get; } = calls is [{ IsRepeat: false }]
        ? []
        : [.. calls.Where(call => call.IsRepeat && !call.Function.OnlyReads).Select(call => call.Request)];

    /// <inheritdoc cref="IKeyFunction.ReadsAllPrimaries"/>
    public bool ReadsAllPrimaries => Any(static call => call.Function.ReadsAllPrimaries);

    /// <summary>The replies that are replicated with the change, and cached by each replica that stores it.</summary>
    public ImmutableArray<CachedReply> Answers => _hasNoEffect ? [] : ImmutableCollectionsMarshal.AsImmutableArray(_replies);

    /// <summary>
    /// The states to replicate atomically after the commands have run. Empty if there is nothing to acknowledge.
    /// </summary>
    public ImmutableArray<KeyState> States { get; private set; } = [];

    /// <summary>Whether its results were discarded, because a command needs further keys, or keys in a second site.</summary>
    public bool IsVoid { get; private set; }

    /// <summary>Whether it skips its quorum read, and replicates a <see cref="ConditionalChange"/>.</summary>
    public bool IsConditional { get; private set; }

    /// <summary>Whether the last run has changed a key.</summary>
    public bool HasChanges => Keys.Any(static key => key.IsChanged);

    /// <summary>Whether the last run has messages to publish. They are an effect even if no key has changed.</summary>
    public bool Publishes { get; private set; }

    /// <summary>Whether a command has several changed keys. A transaction's step has its own recovery.</summary>
    public bool ChangesKeysTogether => Part is null && Any(call => call.KeyIndexes.Count(index => Keys[index].IsChanged) > 1);

    /// <summary>Whether the batch may store a value. Other batches still run when the disk is full.</summary>
    public bool MayStoreValue => Any(static call => call.Function.MayStoreValue);

    /// <summary>Whether the bucket's split-brain protection applies to any of its calls.</summary>
    public bool NeedsMajority => Bucket.SplitBrainProtection && Any(static call => call.Function.NeedsMajority);

    /// <inheritdoc cref="IKeyFunction.MayRunLong"/>
    public bool MayRunLong => Any(static call => call.Function.MayRunLong);

    /// <summary>
    /// Returns a call's failure when its batch fails. If other calls' keys may have put the batch over a size limit, it returns
    /// Unreachable, so that the sender retries: the call may fit into another batch.
    /// </summary>
    public CommandFailure FailureOf(BatchCall call, CommandFailure ofBatch) =>
        ofBatch == CommandFailure.OverBudget && call.KeyIndexes.Length < Keys.Length ? CommandFailure.Unreachable : ofBatch;

    public void SkipRead() => IsConditional = true;

    /// <summary>
    /// Forgets a conditional run that no node has stored. Even the keys that were read recently must be read, because the replica
    /// may have refused the run for having lost one of them.
    /// </summary>
    public void RequireRead()
    {
        (IsConditional, _hasNoEffect, States, _replies) = (false, false, [], []);
        foreach (var key in Keys) key.NeedsQuorumRead = true;
        foreach (var call in Calls) (call.Result, call.Failure, call.Answer) = (RequestResult.Unknown, default, default);
    }

    /// <summary>Runs the commands on the replica's stored states, which are given in the order of <see cref="Keys"/>.</summary>
    internal void Run(ReadOnlySpan<SiblingSet> stored, ReplyCache replyCache, ReplicaTime time, ReservedKeys? reserved = null)
    {
        for (var i = 0; i < Keys.Length; i++)
            (Keys[i].Content, Keys[i].Cells, Keys[i].ReadClock, Keys[i].IsChanged) =
                (KeyContent.Of(stored[i], Keys[i].PolicyIn(Bucket), time.ExpiryTime), stored[i].Cells, stored[i].Context, false);
        (_readBudget, _reservations, IsVoid, _run) = (null, ReservationCheck.Of(this, reserved), false, (replyCache, time.Now));
        foreach (var key in Keys) key.Cells.Pages?.ReadBudget = _readBudget ??= new PageReadBudget(BatchLimits.MaxRead);
        try
        {
            RunCalls(replyCache, time);
            if (HasSites) MakeRoomToSpread(stored);
        }
        finally
        {
            foreach (var key in Keys) key.Cells.Pages?.ReadBudget = null;
        }
    }

    /// <summary>Tests the calls without allocating an enumerator.</summary>
    private bool Any(Predicate<BatchCall> matches)
    {
        for (var i = 0; i < Calls.Count; i++)
        {
            if (matches(Calls[i])) return true;
        }
        return false;
    }

    private void RunCalls(ReplyCache replyCache, ReplicaTime time)
    {
        (_replies, _before, _after, _writtenBytes) =
            (new CachedReply[Calls.Count], new KeyContent[Keys.Length], new KeyContent?[Keys.Length], 0);
        Publishes = false;
        var ran = 0;
        for (var i = 0; i < Calls.Count; i++)
        {
            var call = Calls[i];
            call.Postponement = null;
            replyCache.Settle(call.Request.Session, call.Settled);
            if (call.Function.OnlyReads || Part is not null) TryRun(call, time);
            else if (call.IsRepeat && !MayRunAgain(call, replyCache, time.Now))
                ReplyFromCache(call, replyCache, _replies.AsSpan(0, ran), time.Now);
            else if (TryRun(call, time)) _replies[ran++] = new CachedReply(call.Request, ReplyCache.Cacheable(ToCache(call)));
        }
        if (ran < _replies.Length) Array.Resize(ref _replies, ran);
        if (IsVoid) Discard();
    }

    /// <summary>
    /// Postpones all calls. Those after the first with missing keys have run on its provisional changes, so they too have found
    /// most of their keys, and the next batch usually succeeds.
    /// </summary>
    private void Discard()
    {
        (_replies, Publishes) = ([], false);
        foreach (var key in Keys) (key.IsChanged, key.NeedsRepair, key.IsUsedByWrite) = (false, false, false);
        foreach (var call in Calls) Postpone(call, [], []);
    }

    private void Postpone(BatchCall call, ImmutableArray<BucketKey> missing, List<BucketKey> guards)
    {
        var (keys, own) = (NamesOf(call), call.KeyIndexes.Length - call.GuardCount);
        if (!missing.IsEmpty) call.DeclaredCount ??= own;
        var allGuards = keys.Skip(own).Concat(guards).Except(missing).ToList();
        call.Postponement ??= new Postponement([.. keys.Take(own), .. missing, .. allGuards], allGuards.Count);
    }

    /// <summary>Collects the states to replicate, once the replica has minted the dots.</summary>
    internal void OnMinted(ReadOnlySpan<SiblingSet> stored)
    {
        var states = ImmutableArray.CreateBuilder<KeyState>(Keys.Length);
        for (var i = 0; i < Keys.Length; i++)
        {
            if (Keys[i].IsChanged || Keys[i].NeedsRepair || TrySpread(Keys[i], stored[i]))
                states.Add(new KeyState(Keys[i].Name, stored[i]));
        }
        // A reply reaches the other primaries only with a state.
        if (Publishes && states.Count == 0) states.Add(new KeyState(Keys[0].Name, stored[0]));
        States = states.DrainToImmutable();
        _hasNoEffect = !Publishes && !Keys.Any(static key => key.IsChanged || key.NeedsRepair);
    }

    /// <summary>
    /// Whether the acknowledgments of this many primaries leave the term in doubt. Unchanged keys are not proposed, so fallbacks,
    /// which know no terms, could otherwise complete the quorum of a deposed leader.
    /// </summary>
    public bool IsUnconfirmed(int acknowledged, int primaries) =>
        OnlySpreads && Mandate is not null && acknowledged <= primaries / 2;

    /// <summary>
    /// Records that the batch is acknowledged. The replies of one without effect are cached only now, because a deposed leader
    /// computes them from an outdated state.
    /// </summary>
    public void OnAcknowledged()
    {
        if (_hasNoEffect && Mandate is not { IsRevoked: true })
            _run.Cache.RememberWithoutEffect(ImmutableCollectionsMarshal.AsImmutableArray(_replies), _run.At, Mandate?.Term);
        for (var (i, next) = (0, 0); HasSites && next < States.Length; i++)
        {
            if (Keys[i].Name == States[next].Key) Keys[i].InTwoSites = States[next++].Set.Context;
        }
    }

    /// <summary>Returns the size of an unchanged key that must be replicated, or 0 for any other.</summary>
    private long BytesToSpread(BatchKey key, SiblingSet state)
    {
        if (key is not { IsUsedByWrite: true, IsChanged: false, IsRecord: false }) return 0;
        if (key.InTwoSites.Covers(state.Context)) return 0;
        long bytes = 1 + key.Name.Key.Length + (state.Cells.IsLarge ? 0 : state.ValueBytes());
        return Keys.Length > BatchLimits.MaxChangedKeys ? Math.Max(bytes, MinSpreadBytes) : bytes;
    }

    /// <summary>Postpones the calls if such keys do not fit beside their changes. The batch then replicates only keys.</summary>
    private void MakeRoomToSpread(ReadOnlySpan<SiblingSet> stored)
    {
        var bytes = 0L;
        for (var i = 0; i < Keys.Length; i++) bytes += BytesToSpread(Keys[i], stored[i]);
        if (bytes == 0 || _writtenBytes + bytes <= BatchLimits.MaxWrittenBytes) return;
        var unchanged = Keys.RemoveAll(static key => key.IsChanged || !key.IsUsedByWrite);
        (IsVoid, _writtenBytes) = (true, 0);
        Discard();
        foreach (var key in unchanged) key.IsUsedByWrite = true;
    }

    /// <summary>Returns whether an unchanged key must be replicated, and fits into the message.</summary>
    private bool TrySpread(BatchKey key, SiblingSet state)
    {
        var bytes = BytesToSpread(key, state);
        if (bytes == 0 || (_writtenBytes > 0 && _writtenBytes + bytes > BatchLimits.MaxWrittenBytes)) return false;
        _writtenBytes += bytes;
        return true;
    }

    private bool TryRun(BatchCall call, ReplicaTime time)
    {
        if (_reservations?.Delays(call) is { } guards)
        {
            if (guards.Count > 0 || call.Function.Role is not (ReservationRole.Tries or ReservationRole.Settles))
                Postpone(call, [], guards);
            else (call.Result, call.Failure) = (RequestResult.NotDone, CommandFailure.Contention);
            return false;
        }

        var indexes = call.KeyIndexes;
        for (var i = 0; i < indexes.Length; i++) (_before[i], _after[i]) = (Keys[indexes[i]].Content, null);
        if (Execute(call, time) is not { } answer) return false;
        if (call.Function.MissingKeys is { IsEmpty: false } missing)
        {
            IsVoid = true;
            Postpone(call, missing, []);
        }

        if (!TryReserveBytes(call)) return false;
        for (var i = 0; i < indexes.Length; i++)
        {
            var key = Keys[indexes[i]];
            key.NeedsRepair |= call.Function.ReplicatesUnchangedKeys;
            key.IsUsedByWrite |= HasSites && !call.Function.OnlyReads && Part is not { Finishes: true };
            if (_after[i] is not { } changed) continue;
            var expiresAt = !changed.Exists ? 0
                : changed.Restored is null && !key.IsRecord ? Bucket.ExpiryOf(changed.ExpiresAt, time.WallMilliseconds)
                : changed.ExpiresAt;
            key.Content =
                changed with
                {
                    ExpiresAt = expiresAt,
                    ChangeToken = key.Content.ChangeToken + 1,
                    RestoreMark = changed.MarkAfter(key.Content),
                };
            key.IsChanged = true;
            _reservations?.OnChanged(key);
        }
        Publishes |= call.Function.Publishes;
        (call.Result, call.Answer) = (RequestResult.Done, answer);
        return true;
    }

    /// <summary>
    /// Runs a command; returns null if the batch would read more than <see cref="BatchLimits.MaxRead"/> bytes of collection
    /// pages. The sender then retries the command, unless it exceeded the limit on its own. Also returns null if it yields.
    /// </summary>
    private ReadOnlyMemory<byte>? Execute(BatchCall call, ReplicaTime time)
    {
        if (call.Meter?.TryBegin() == false)
        {
            (call.Result, call.Failure) = (RequestResult.NotDone, CommandFailure.Contention);
            return default(ReadOnlyMemory<byte>?);
        }
        var (hasFullReadBudget, keys) = (_readBudget?.Left == BatchLimits.MaxRead, call.KeyIndexes.Length - call.GuardCount);
        try
        {
            return call.Function.Run(_before.AsSpan(0, keys), _after.AsSpan(0, keys), time);
        }
        catch (CellsException unread) when (unread.Problem == CellsProblem.OverBudget)
        {
            (call.Result, call.Failure) =
                (RequestResult.NotDone, hasFullReadBudget ? CommandFailure.OverBudget : CommandFailure.Unreachable);
            return default(ReadOnlyMemory<byte>?);
        }
        finally
        {
            call.Meter?.End();
        }
    }

    /// <summary>
    /// Counts a command's changes toward <see cref="BatchLimits.MaxWrittenBytes"/>. If they do not fit, fails the command and
    /// returns false. The sender then retries it, unless the command exceeds the limit on its own.
    /// </summary>
    private bool TryReserveBytes(BatchCall call)
    {
        long own = 0, replaced = 0;
        for (var i = 0; i < call.KeyIndexes.Length; i++)
        {
            if (_after[i] is not { } changed) continue;
            var key = Keys[call.KeyIndexes[i]];
            own += key.BytesOf(changed);
            if (key.IsChanged) replaced += key.BytesOf(key.Content);
        }
        var fits = _writtenBytes - replaced + own <= BatchLimits.MaxWrittenBytes;
        if (fits) _writtenBytes += own - replaced;
        else
            (call.Result, call.Failure) =
                (RequestResult.NotDone,
                    own - replaced > BatchLimits.MaxWrittenBytes ? CommandFailure.OverBudget : CommandFailure.Unreachable);
        return fits;
    }

    /// <summary>
    /// Whether a retried command is proved to have had no effect, and so may run. The proof holds only before the start deadline:
    /// after it, the sender may have reported the request as finished, which evicts its cached reply.
    /// </summary>
    private bool MayRunAgain(BatchCall call, ReplyCache replyCache, TimeSpan now) =>
        call.EarlierAttempts is not null && now < call.StartBy && !replyCache.TryFind(call.Request, out _)
        && call.KeyIndexes.All(index => Keys[index].NeverApplied.Contains(call.Request));

    private void ReplyFromCache(BatchCall call, ReplyCache replyCache, ReadOnlySpan<CachedReply> ofBatch, TimeSpan now)
    {
        var isCacheReliable = !NamesOf(call).Any(key => call.MayBeInConflict(replyCache.RecentConflicts.AgeOf(key, now), now));
        var isCached = TryFind(ofBatch, call.Request, out var cached)
            || (isCacheReliable && (replyCache.TryFind(call.Request, out cached) || TryFindPeerReply(call, out cached))
                && !IsContradicted(call, cached));
        if (isCached && ReplyWithKeys.Decode(cached) is var (undeclared, reply))
            ReplyWith(call, undeclared, reply);
        else
            (call.Result, call.Failure) = (RequestResult.Unknown, CommandFailure.Forgotten);
    }

    /// <summary>Two replies exist if an attempt without effect has lost its reply, and the command has run again.</summary>
    private bool IsContradicted(BatchCall call, ReadOnlyMemory<byte> reply) => call.KeyIndexes.Any(index =>
        Keys[index].PeerReplies.Exists(other => other.Request == call.Request && !other.Answer.Span.SequenceEqual(reply.Span)));

    private void ReplyWith(BatchCall call, Key[] undeclared, ReadOnlyMemory<byte> reply)
    {
        if (undeclared.Length > 0
            && undeclared.Select(key => new BucketKey(Bucket.Name, key)).Except(NamesOf(call)).ToList() is [_, ..] unread)
        {
            Postpone(call, [], unread);
            return;
        }

        (call.Result, call.Answer) = (RequestResult.Done, reply);
        // The earlier attempt may not have reached W replicas.
        foreach (var key in Keys) key.NeedsRepair = true;
    }

    private ReadOnlyMemory<byte> ToCache(BatchCall call) => call.DeclaredCount is { } declared
        ? ReplyWithKeys.Encode([.. NamesOf(call).Take(declared..^call.GuardCount).Select(static name => name.Key)], call.Answer)
        : call.Answer;

    private IEnumerable<BucketKey> NamesOf(BatchCall call) => call.KeyIndexes.Select(index => Keys[index].Name);

    /// <summary>
    /// Finds a reply cached by other primaries. Keys are read separately, so the command's full change is known to be here only
    /// if the read of every key returned the reply.
    /// </summary>
    private bool TryFindPeerReply(BatchCall call, out ReadOnlyMemory<byte> answer)
    {
        answer = default;
        foreach (var index in call.KeyIndexes)
        {
            if (!TryFind(CollectionsMarshal.AsSpan(Keys[index].PeerReplies), call.Request, out answer)) return false;
        }
        return true;
    }

    private static bool TryFind(ReadOnlySpan<CachedReply> replies, RequestId request, out ReadOnlyMemory<byte> answer)
    {
        foreach (var known in replies)
        {
            answer = known.Answer;
            if (known.Request == request) return true;
        }
        answer = default;
        return false;
    }
}
