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
/// <para>Invariants 1 to 4 also depend on other nodes and on the driver. <c>CommandBatchSpec</c>, <c>EarlierAttemptsSpec</c>,
/// <c>MultiKeyBatchSpec</c> and the simulator's <c>commands</c> scenarios check them.</para>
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

    /// <summary>Whether the batch may store a value. Other batches still run when the disk is full.</summary>
    public bool MayStoreValue => Any(static call => call.Function.MayStoreValue);

    /// <summary>Whether the bucket's split-brain protection applies to any of its calls.</summary>
    public bool NeedsMajority => Bucket.SplitBrainProtection && Any(static call => call.Function.NeedsMajority);

    /// <summary>
    /// Whether it only adds to collections, on a side without the majority. The majority may have created the same key, and a
    /// default time to live from this side would expire that key's members.
    /// </summary>
    public bool LeavesExpiriesToMajority => Bucket.SplitBrainProtection && Calls[0].IsCutOff;

    /// <inheritdoc cref="IKeyFunction.MayRunLong"/>
    public bool MayRunLong => Any(static call => call.Function.MayRunLong);

    /// <summary>
    /// Returns a call's failure when its batch fails. If other calls' keys may have put the batch over a size limit, it returns
    /// Unreachable, so that the sender retries: the call may fit into another batch.
    /// </summary>
    public CommandFailure FailureOf(BatchCall call, CommandFailure ofBatch) =>
        ofBatch == CommandFailure.OverBudget && call.KeyIndexes.Length < Keys.Length ? CommandFailure.Unreachable : ofBatch;

    /// <summary>Returns a batch of the same calls and keys that has not run. Any thread may call it.</summary>
    public CommandBatch WithoutResults() => new([.. Keys.Select(static key => new BatchKey(key.Name))], Bucket, Calls);

    public void SkipRead() => IsConditional = true;

    /// <summary>
    /// Forgets a conditional run that no node has stored. Even the keys that were read recently must be read, because the replica
    /// may have refused the run for having lost one of them.
    /// </summary>
    public void RequireRead()
    {
        Invariant.Check(IsConditional, "only a batch that has skipped its read runs again");
        IsConditional = false;
        _hasNoEffect = false;
        States = [];
        _replies = [];
        foreach (var key in Keys) key.NeedsQuorumRead = true;

        // These results may come from a stale copy, and must not reach a client.
        foreach (var call in Calls)
        {
            call.Result = RequestResult.Unknown;
            call.Failure = default;
            call.Answer = default;
        }
    }

    /// <summary>Runs the commands on the replica's stored states, which are given in the order of <see cref="Keys"/>.</summary>
    internal void Run(ReadOnlySpan<SiblingSet> stored, ReplyCache replyCache, ReplicaTime time, HeldParts? reserved = null)
    {
        for (var i = 0; i < Keys.Length; i++)
        {
            var key = Keys[i];

            // The majority's time decides what has expired. By a fast local clock, HSET would drop the fields of a live hash.
            key.Content = KeyContent.Of(stored[i], key.PolicyIn(Bucket), time.ExpiryTime);
            key.Cells = stored[i].Cells;
            key.ReadClock = stored[i].Context;
            key.IsChanged = false;
        }
        _reservations = ReservationCheck.Of(this, reserved);
        _run = (replyCache, time.Now);
        IsVoid = false;
        LimitPageReads();
        try
        {
            RunCalls(replyCache, time);
            if (HasSites) MakeRoomToSpread(stored);
        }
        finally
        {
            // The pages outlive the batch. Its spent budget would make later merges and reads of these objects fail.
            foreach (var key in Keys) key.Cells.Pages?.ReadBudget = null;
        }
    }

    /// <summary>Gives all large objects of the batch one budget for the pages that they read.</summary>
    private void LimitPageReads()
    {
        _readBudget = null;
        foreach (var key in Keys)
        {
            if (key.Cells.Pages is not { } pages) continue;
            _readBudget ??= new PageReadBudget(BatchLimits.MaxRead);
            pages.ReadBudget = _readBudget;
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
        _replies = new CachedReply[Calls.Count];
        _before = new KeyContent[Keys.Length];
        _after = new KeyContent?[Keys.Length];
        _writtenBytes = 0;
        Publishes = false;
        var ran = 0;
        for (var i = 0; i < Calls.Count; i++)
        {
            var call = Calls[i];
            call.Postponement = null;
            replyCache.Settle(call.Request.Session, call.Settled);

            // A read, like a step of a prepared part, may run any number of times, so it needs no cached reply.
            if (call.Function.OnlyReads || Part is not null)
            {
                TryRun(call, time);
                continue;
            }

            // An INCR is stored, and its reply is lost. Running its retry would add to the counter twice.
            if (call.IsRepeat && !MayRunAgain(call, replyCache, time.Now))
            {
                ReplyFromCache(call, replyCache, _replies.AsSpan(0, ran), time.Now);
                continue;
            }

            var hasRun = TryRun(call, time);
            if (!hasRun) continue;
            var maxBytes = call.Function.IsSequence ? ReplyCache.MaxSequenceBytes : ReplyCache.MaxReplyBytes;
            _replies[ran] = new CachedReply(call.Request, ReplyCache.Cacheable(ToCache(call), maxBytes));
            ran++;
        }
        if (ran < _replies.Length) Array.Resize(ref _replies, ran);

        // A script has taken an undeclared key for absent. Its changes are wrong, and the later calls have seen them.
        if (IsVoid) Discard();
    }

    /// <summary>
    /// Postpones all calls. Those after the first with missing keys have run on its provisional changes, so they too have found
    /// most of their keys, and the next batch usually succeeds.
    /// </summary>
    private void Discard()
    {
        _replies = [];
        Publishes = false;
        foreach (var key in Keys)
        {
            key.IsChanged = false;
            key.NeedsRepair = false;
            key.IsUsedByWrite = false;
        }
        foreach (var call in Calls) Postpone(call, [], []);
    }

    private void Postpone(BatchCall call, ImmutableArray<BucketKey> missing, List<BucketKey> guards)
    {
        var names = NamesOf(call);
        var own = call.KeyIndexes.Length - call.GuardCount;
        if (!missing.IsEmpty) call.DeclaredCount ??= own;
        var allGuards = names.Skip(own).Concat(guards).Except(missing).ToList();

        // Discard postpones every call once more. If that replaced the keys that a call has asked for, it would miss them in
        // each batch, and never finish.
        call.Postponement ??= new Postponement([.. names.Take(own), .. missing, .. allGuards], allGuards.Count);
    }

    /// <summary>Collects the states to replicate, once the replica has minted the dots.</summary>
    internal void OnMinted(ReadOnlySpan<SiblingSet> stored)
    {
        var states = ImmutableArray.CreateBuilder<KeyState>(Keys.Length);
        for (var i = 0; i < Keys.Length; i++)
        {
            var key = Keys[i];
            var isReplicated = key.IsChanged || key.NeedsRepair;
            if (!isReplicated) isReplicated = TrySpread(key, stored[i]);
            if (isReplicated) states.Add(new KeyState(key.Name, stored[i]));
        }

        // A reply reaches the other primaries only with a state. Without it, the next leader would run a script that only
        // publishes again, and subscribers would get its messages twice.
        if (Publishes && states.Count == 0) states.Add(new KeyState(Keys[0].Name, stored[0]));
        States = states.DrainToImmutable();
        _hasNoEffect = !Publishes && !Keys.Any(static key => key.IsChanged || key.NeedsRepair);
        Invariant.Check(!IsVoid || (_hasNoEffect && _replies.Length == 0), "a void batch changes nothing and caches no reply");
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
        // A pop finds nothing here, and its reply is lost. The next leader runs it again and removes an element. If this reply
        // outlived its term, a further retry could return nil, and the element would be lost.
        if (_hasNoEffect && Mandate is not { IsRevoked: true })
            _run.Cache.RememberWithoutEffect(ImmutableCollectionsMarshal.AsImmutableArray(_replies), _run.At, Mandate?.Term);
        if (!HasSites) return;

        // The states are in the order of their keys.
        var next = 0;
        for (var i = 0; next < States.Length; i++)
        {
            if (Keys[i].Name != States[next].Key) continue;
            Keys[i].InTwoSites = States[next].Set.Context;
            next++;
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

        // A key that did not fit would stay in one site, although a command that relies on it was acknowledged.
        var unchanged = Keys.RemoveAll(static key => key.IsChanged || !key.IsUsedByWrite);
        IsVoid = true;
        _writtenBytes = 0;
        Discard();
        foreach (var key in unchanged) key.IsUsedByWrite = true;
    }

    /// <summary>Returns whether an unchanged key must be replicated, and fits into the message.</summary>
    private bool TrySpread(BatchKey key, SiblingSet state)
    {
        var bytes = BytesToSpread(key, state);
        if (bytes == 0) return false;

        // The first key is sent whatever its size. The commands on a key above the limit would otherwise be postponed forever.
        if (_writtenBytes > 0 && _writtenBytes + bytes > BatchLimits.MaxWrittenBytes) return false;
        _writtenBytes += bytes;
        return true;
    }

    private bool TryRun(BatchCall call, ReplicaTime time)
    {
        // A transaction has reserved one of the keys, and may have committed in another partition. A command that ran now would
        // see it only in part, or change the value from which its result was computed.
        if (_reservations?.Delays(call) == true)
        {
            // A step that only tries may hold other partitions. If it waited here, two transactions could wait for each other.
            var mayWait = call.Function.Role is not (ReservationRole.Tries or ReservationRole.Settles);
            if (mayWait) Postpone(call, [], []);
            else Refuse(call, CommandFailure.Contention);
            return false;
        }

        var indexes = call.KeyIndexes;
        for (var i = 0; i < indexes.Length; i++)
        {
            _before[i] = Keys[indexes[i]].Content;
            _after[i] = null;
        }
        var result = Execute(call, time);
        if (result is not { } answer) return false;
        if (call.IsCutOff && MajorityRule.AppliesTo(_before.AsSpan(0, indexes.Length), _after, Bucket))
        {
            Refuse(call, CommandFailure.TooFewPrimaries);
            return false;
        }
        if (call.Function.MissingKeys is { IsEmpty: false } missing)
        {
            IsVoid = true;
            Postpone(call, missing, []);
        }

        // No key has changed yet, so a command that does not fit is refused as a whole, and never applied in part.
        var fits = TryReserveBytes(call);
        if (!fits) return false;
        for (var i = 0; i < indexes.Length; i++)
        {
            var key = Keys[indexes[i]];
            key.NeedsRepair |= call.Function.ReplicatesUnchangedKeys;
            key.IsUsedByWrite |= HasSites && !call.Function.OnlyReads && Part is not { Finishes: true };
            if (_after[i] is { } changed) Change(key, in changed, time);
        }
        Publishes |= call.Function.Publishes;
        call.Result = RequestResult.Done;
        call.Answer = answer;
        return true;
    }

    /// <summary>Gives a key the content that a command has computed, which the next command sees.</summary>
    private void Change(BatchKey key, in KeyContent changed, ReplicaTime time)
    {
        var expiresAt = changed.Exists ? changed.ExpiresAt : 0;

        // With the bucket's default time to live, a restored key would differ from its backup, and a transaction's record could
        // expire before the transaction has ended.
        if (changed is { Exists: true, IsPermanent: false, Restored: null } && !key.IsRecord)
            expiresAt = Bucket.ExpiryOf(changed.ExpiresAt, time.WallMilliseconds);
        key.Content = changed with
        {
            ExpiresAt = expiresAt,
            Earlier = expiresAt == changed.ExpiresAt ? changed.Earlier : changed.Earlier?.WithDefaultExpiry(expiresAt),

            // A client watches the key. Another client's change and then its EXEC join this batch. With the old token, the EXEC
            // would not notice the change.
            ChangeToken = key.Content.ChangeToken + 1,
            RestoreMark = changed.MarkAfter(key.Content),
            CollectionId = changed.Members?.Continues(key.Content.Members) == true ? key.Content.CollectionId : 0,
        };
        key.IsChanged = true;
    }

    private static void Refuse(BatchCall call, CommandFailure failure)
    {
        call.Result = RequestResult.NotDone;
        call.Failure = failure;
    }

    /// <summary>
    /// Runs a command; returns null if the batch would read more than <see cref="BatchLimits.MaxRead"/> bytes of collection
    /// pages. The sender then retries the command, unless it exceeded the limit on its own. Also returns null if it yields.
    /// </summary>
    private ReadOnlyMemory<byte>? Execute(BatchCall call, ReplicaTime time)
    {
        var mayBegin = call.Meter?.TryBegin() ?? true;
        if (!mayBegin)
        {
            Refuse(call, CommandFailure.Contention);
            return default(ReadOnlyMemory<byte>?);
        }
        var hasFullReadBudget = _readBudget?.Left == BatchLimits.MaxRead;
        var own = call.KeyIndexes.Length - call.GuardCount;
        try
        {
            return call.Function.Run(_before.AsSpan(0, own), _after.AsSpan(0, own), time);
        }
        catch (CellsException unread) when (unread.Problem == CellsProblem.OverBudget)
        {
            Refuse(call, hasFullReadBudget ? CommandFailure.OverBudget : CommandFailure.Unreachable);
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
        var added = own - replaced;
        if (_writtenBytes + added > BatchLimits.MaxWrittenBytes)
        {
            Refuse(call, added > BatchLimits.MaxWrittenBytes ? CommandFailure.OverBudget : CommandFailure.Unreachable);
            return false;
        }
        _writtenBytes += added;
        return true;
    }

    /// <summary>Whether a retried command is proved to have had no effect, and so may run.</summary>
    private bool MayRunAgain(BatchCall call, ReplyCache replyCache, TimeSpan now)
    {
        // No higher term separates this retry from its first attempt, which may still be on its way and run afterwards.
        if (call.EarlierAttempts is null) return false;

        // After the start deadline, the sender may have reported the request as finished, which evicts its cached reply. A
        // missing reply then proves nothing.
        if (now >= call.StartBy) return false;

        // The proof dates from the read. This replica may have stored an earlier attempt since, or may not have been a witness.
        if (replyCache.TryFind(call.Request, out _)) return false;

        // The old leader and one other primary have stored the command, and that primary has restarted and lost the reply. No
        // reply is found, yet the command has taken effect. Only witnesses that have lost nothing rule that out.
        return call.KeyIndexes.All(index => Keys[index].NeverApplied.Contains(call.Request));
    }

    private void ReplyFromCache(BatchCall call, ReplyCache replyCache, ReadOnlySpan<CachedReply> ofBatch, TimeSpan now)
    {
        // An attempt that has run in this batch is not in the cache yet.
        var isCached = TryFind(ofBatch, call.Request, out var cached) || TryFindReliableReply(call, replyCache, now, out cached);

        // A reply that has lost the names of its undeclared keys is of no use, because they could not be replicated.
        if (isCached && ReplyWithKeys.Decode(cached) is var (undeclared, reply))
        {
            ReplyWith(call, undeclared, reply);
            return;
        }
        call.Result = RequestResult.Unknown;
        call.Failure = CommandFailure.Forgotten;
    }

    private bool TryFindReliableReply(BatchCall call, ReplyCache replyCache, TimeSpan now, out ReadOnlyMemory<byte> reply)
    {
        reply = default;

        // A failed leader's INCR has reached one primary. The next leader has missed it, and has returned the same number for
        // another INCR. The cached reply would return that number a second time.
        var mayBeInConflict = NamesOf(call).Any(key => call.MayBeInConflict(replyCache.RecentConflicts.AgeOf(key, now), now));
        if (mayBeInConflict) return false;
        var isFound = replyCache.TryFind(call.Request, out reply) || TryFindPeerReply(call, out reply);
        if (!isFound) return false;

        // One attempt of a pop has found nothing, and a later one has removed an element. The first reply would lose it.
        return !IsContradicted(call, reply);
    }

    /// <summary>Two replies exist if an attempt without effect has lost its reply, and the command has run again.</summary>
    private bool IsContradicted(BatchCall call, ReadOnlyMemory<byte> reply) => call.KeyIndexes.Any(index =>
        Keys[index].PeerReplies.Exists(other => other.Request == call.Request && !other.Answer.Span.SequenceEqual(reply.Span)));

    private void ReplyWith(BatchCall call, Key[] undeclared, ReadOnlyMemory<byte> reply)
    {
        // A script has changed a declared and an undeclared key, on one primary only. If its retry replicated just the declared
        // key and was acknowledged, the loss of that primary would leave half of the script.
        if (undeclared.Length > 0)
        {
            var unread = undeclared.Select(key => new BucketKey(Bucket.Name, key)).Except(NamesOf(call)).ToList();
            if (unread.Count > 0)
            {
                Postpone(call, [], unread);
                return;
            }
        }

        call.Result = RequestResult.Done;
        call.Answer = reply;

        // The earlier attempt may have reached only one replica. Unless W have it before this reply, the loss of that replica
        // would lose an acknowledged change.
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
