using System.Collections.Immutable;
using System.Runtime.InteropServices;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Leaders;

/// <summary>
/// The commands that were waiting for a set of keys. They run sequentially on the replica's current state, and produce one
/// replicated change and one reply each. The leader creates the batch; the replica runs it and owns it until it replies.
/// <para>Invariants: (1) a command runs at most once, and a write that an earlier attempt may have applied does not run;
/// (2) each command sees the result of the previous one; (3) no reply is sent before its change is acknowledged; (4) a
/// command's changes apply atomically.</para>
/// </summary>
internal sealed class CommandBatch(ImmutableArray<BatchKey> keys, BucketDefinition bucket, IReadOnlyList<BatchCall> calls)
{
    /// <summary>The maximum number of keys in one command.</summary>
    public const int MaxKeys = 4096;

    /// <summary>The maximum bytes of keys and values that a batch writes. They are sent in one message.</summary>
    public const int MaxWritten = 16 * 1024 * 1024;

    /// <summary>The maximum bytes of values or pages that a batch reads.</summary>
    public const int MaxRead = 64 * 1024 * 1024;

    private CachedReply[] _answers = [];
    private KeyContent[] _found = [];
    private KeyContent?[] _made = [];
    private long _written;
    private PageReadBudget? _allowance;

    public ImmutableArray<BatchKey> Keys { get; } = keys;

    public BucketDefinition Bucket { get; } = bucket;

    public IReadOnlyList<BatchCall> Calls { get; } = calls;

    /// <summary>The ids of the retried writes, whose replies other primaries may have cached.</summary>
    public ImmutableArray<RequestId> Repeats { get; } =
        [.. calls.Where(call => call.IsRepeat && !call.Function.OnlyReads).Select(call => call.Request)];

    /// <summary>The replies that are replicated with the change.</summary>
    public ImmutableArray<CachedReply> Answers => ImmutableCollectionsMarshal.AsImmutableArray(_answers);

    /// <summary>
    /// The states to replicate atomically after the commands have run. Empty if there is nothing to acknowledge.
    /// </summary>
    public ImmutableArray<KeyState> States { get; private set; } = [];

    /// <summary>
    /// Whether a cached reply was used. Its change may still be unacknowledged, and must be acknowledged before the reply is
    /// resent.
    /// </summary>
    public bool HasRecalled { get; private set; }

    /// <summary>Whether the batch may store a value. Other batches still run when the disk is full.</summary>
    public bool MayStoreValue => Calls.Any(static call => call.Function.MayStoreValue);

    /// <summary>
    /// Returns a call's failure when its batch fails. If the batch exceeded a size limit and includes keys that this call does
    /// not use, the failure is reported as Unreachable, so that the sender retries.
    /// </summary>
    public CommandFailure FailureOf(BatchCall call, CommandFailure ofBatch) =>
        ofBatch == CommandFailure.OverBudget && call.Places.Length < Keys.Length ? CommandFailure.Unreachable : ofBatch;

    /// <summary>Runs the commands on the replica's stored states, which are given in the order of <see cref="Keys"/>.</summary>
    internal void Run(ReadOnlySpan<SiblingSet> held, ReplyCache memory, ReplicaTime time)
    {
        for (var i = 0; i < Keys.Length; i++)
            (Keys[i].Content, Keys[i].Cells, Keys[i].IsChanged) =
                (KeyContent.Of(held[i], Bucket.Conflicts, time.ExpiryTime), held[i].Cells, false);
        _allowance = null;
        foreach (var key in Keys) key.Cells.Pages?.Allowance = _allowance ??= new PageReadBudget(MaxRead);
        try
        {
            RunCalls(memory, time);
        }
        finally
        {
            foreach (var key in Keys) key.Cells.Pages?.Allowance = null;
        }
    }

    private void RunCalls(ReplyCache memory, ReplicaTime time)
    {
        (_answers, _found, _made, _written) =
            (new CachedReply[Calls.Count], new KeyContent[Keys.Length], new KeyContent?[Keys.Length], 0);
        var ran = 0;
        foreach (var call in Calls)
        {
            memory.Settle(call.Request.Session, call.Settled);
            if (call.Function.OnlyReads) TryRun(call, time);
            else if (call.IsRepeat) Recall(call, memory, _answers.AsSpan(0, ran), time.Now);
            else if (TryRun(call, time)) _answers[ran++] = new CachedReply(call.Request, ReplyCache.Kept(call.Answer));
        }
        if (ran < _answers.Length) Array.Resize(ref _answers, ran);
    }

    /// <summary>Collects the states to replicate, once the replica has minted the dots.</summary>
    internal void OnMinted(ReadOnlySpan<SiblingSet> held)
    {
        var states = ImmutableArray.CreateBuilder<KeyState>(Keys.Length);
        for (var i = 0; i < Keys.Length; i++)
        {
            if (Keys[i].IsChanged || HasRecalled) states.Add(new KeyState(Keys[i].Name, held[i]));
        }
        States = states.DrainToImmutable();
    }

    private bool TryRun(BatchCall call, ReplicaTime time)
    {
        var places = call.Places;
        for (var i = 0; i < places.Length; i++) (_found[i], _made[i]) = (Keys[places[i]].Content, null);
        if (Decide(call, time) is not { } answer || !TryTakeRoom(call)) return false;
        for (var i = 0; i < places.Length; i++)
        {
            if (_made[i] is not { } made) continue;
            var key = Keys[places[i]];
            var expiresAt = !made.Exists ? 0
                : made.Restored is null ? Bucket.ExpiryOf(made.ExpiresAt, time.WallMilliseconds)
                : made.ExpiresAt;
            key.Content = made with { ExpiresAt = expiresAt, Stamp = key.Content.Stamp + 1, Mark = made.MarkAfter(key.Content) };
            key.IsChanged = true;
        }
        (call.Result, call.Answer) = (RequestResult.Done, answer);
        return true;
    }

    /// <summary>
    /// Runs a command; returns null if the batch would read more than <see cref="MaxRead"/> bytes of collection pages. The sender
    /// then retries the command, unless it exceeded the limit on its own.
    /// </summary>
    private ReadOnlyMemory<byte>? Decide(BatchCall call, ReplicaTime time)
    {
        var hasFullReadBudget = _allowance?.Left == MaxRead;
        try
        {
            return call.Function.Run(_found.AsSpan(0, call.Places.Length), _made.AsSpan(0, call.Places.Length), time);
        }
        catch (CellsException unread) when (unread.Problem == CellsProblem.OverBudget)
        {
            (call.Result, call.Failure) =
                (RequestResult.NotDone, hasFullReadBudget ? CommandFailure.OverBudget : CommandFailure.Unreachable);
            return default(ReadOnlyMemory<byte>?);
        }
    }

    /// <summary>
    /// Counts a command's changes toward <see cref="MaxWritten"/>. If they do not fit, fails the command and returns false. The
    /// sender then retries it, unless the command exceeds the limit on its own.
    /// </summary>
    private bool TryTakeRoom(BatchCall call)
    {
        long own = 0, replaced = 0;
        for (var i = 0; i < call.Places.Length; i++)
        {
            if (_made[i] is not { } made) continue;
            var key = Keys[call.Places[i]];
            own += key.BytesOf(made);
            if (key.IsChanged) replaced += key.BytesOf(key.Content);
        }
        var fits = _written - replaced + own <= MaxWritten;
        if (fits) _written += own - replaced;
        else
            (call.Result, call.Failure) =
                (RequestResult.NotDone, own - replaced > MaxWritten ? CommandFailure.OverBudget : CommandFailure.Unreachable);
        return fits;
    }

    private void Recall(BatchCall call, ReplyCache memory, ReadOnlySpan<CachedReply> ofBatch, TimeSpan now)
    {
        var isSure = !call.Places.Any(place => memory.RecentConflicts.Contains(Keys[place].Name, now));
        if (TryFind(ofBatch, call.Request, out var answer)
            || (isSure && (memory.TryFind(call.Request, out answer) || TryFindPeerReply(call, out answer))))
            (call.Result, call.Answer, HasRecalled) = (RequestResult.Done, answer, true);
        else
            (call.Result, call.Failure) = (RequestResult.Unknown, CommandFailure.Forgotten);
    }

    /// <summary>
    /// Finds a reply cached by other primaries. Keys are read separately, so the command's full change is known to be here only
    /// if the read of every key returned the reply.
    /// </summary>
    private bool TryFindPeerReply(BatchCall call, out ReadOnlyMemory<byte> answer)
    {
        answer = default;
        foreach (var place in call.Places)
        {
            if (!TryFind(CollectionsMarshal.AsSpan(Keys[place].Heard), call.Request, out answer)) return false;
        }
        return true;
    }

    private static bool TryFind(ReadOnlySpan<CachedReply> among, RequestId request, out ReadOnlyMemory<byte> answer)
    {
        foreach (var known in among)
        {
            answer = known.Answer;
            if (known.Request == request) return true;
        }
        answer = default;
        return false;
    }
}
