using KvStore.Client.Diagnostics;
using KvStore.Client.Requests;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.SortedRows;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Wire;

namespace KvStore.Client;

/// <summary>
/// The internal calls of kv export, kv import and the plugins: listings, expiry times, sorted rows, and writes with
/// caller-supplied request ids.
/// </summary>
public sealed partial class KvClient
{
    internal int MaxValueBytes => _options.MaxValueBytes;

    /// <summary>Returns whether a stored request id has a session that this client's account has used.</summary>
    internal bool IsOfSession(RequestId stored, ulong session) =>
        stored.Session == session || stored.Session == AccountSession.Of(_login.Account, session);

    internal Task<ListResult> Send(ListCall call, CancellationToken cancelled) => Ask<ListResult>(call, cancelled);

    internal Task<ReadResult> Send(ReadCall call, CancellationToken cancelled) => Ask<ReadResult>(call, cancelled);

    internal Task<WriteResult> Send(WriteCall call, CancellationToken cancelled) => Ask<WriteResult>(call, cancelled);

    internal Task<CommandOutcome> Send(CommandCall call, CancellationToken cancelled) => Ask<CommandOutcome>(call, cancelled);

    /// <summary>For a call that waits for something to happen, so that its duration belongs in no metric or trace.</summary>
    internal Task<CommandOutcome> SendUnobserved(CommandCall call, CancellationToken cancelled) =>
        Ask<CommandOutcome>(call, call.Timeout, cancelled);

    /// <summary>
    /// Runs a request on sorted rows, which must be safe to repeat. Its reply is in <see cref="CommandOutcome.Raw"/>.
    /// </summary>
    internal Task<CommandOutcome> Send(SortedRequest request, CancellationToken cancelled) => Ask<CommandOutcome>(
        new CommandCall(request.PartitionKey, request.Encode(), _options.RequestTimeout)
        {
            IsRead = request.IsRead,
            IsRaw = true,
            Name = request.GetType().Name,
            SpanName = JournalOperations.NameOf(request),
        },
        cancelled);

    /// <summary>Returns the reply of PEXPIRETIME.</summary>
    internal Task<CommandOutcome> ReadExpiry(BucketKey key, CancellationToken cancelled) =>
        Ask<CommandOutcome>(new CommandCall(key, InvocationCodec.Encode(ExpiryOf(key)), _options.RequestTimeout), cancelled);

    /// <summary>Returns the replies of GET and PEXPIRETIME, run atomically.</summary>
    internal Task<CommandOutcome> ReadWithExpiry(BucketKey key, CancellationToken cancelled) =>
        Run(
            key, Transaction.Of([], [new Invocation("GET", [key.Key.Memory]), ExpiryOf(key)]), Now + _options.RequestTimeout,
            cancelled);

    /// <summary>Restores keys of one partition. Returns the first one's outcome, or null and the reason. Safe to retry.</summary>
    internal async Task<(RestoreOutcome? Fate, string Problem)> Restore(
        BucketName bucket, RestoreBatch batch, CancellationToken cancelled)
    {
        var call = new CommandCall(new BucketKey(bucket, batch.Keys[0].Key), RestoreCodec.Encode(batch), _options.RequestTimeout);
        var outcome = await Ask<CommandOutcome>(call with { IsRaw = true }, cancelled);
        return (outcome.Raw.Span is [var keyOutcome, ..] ? (RestoreOutcome)keyOutcome : null, outcome.Problem);
    }

    private static Invocation ExpiryOf(BucketKey key) => new("PEXPIRETIME", [key.Key.Memory]);
}
