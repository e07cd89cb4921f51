using KvStore.Client.Requests;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Transactions;
using KvStore.Core.Identity;
using KvStore.Core.Restoring;
using KvStore.Wire;

namespace KvStore.Client;

/// <summary>What kv export and kv import need beyond the public calls: listings, expiries, and writes under ids of their own.</summary>
public sealed partial class KvClient
{
    internal int MaxValueBytes => _options.MaxValueBytes;

    internal Task<ListResult> Send(ListCall call, CancellationToken cancelled) => Ask<ListResult>(call, cancelled);

    internal Task<ReadResult> Send(ReadCall call, CancellationToken cancelled) => Ask<ReadResult>(call, cancelled);

    internal Task<WriteResult> Send(WriteCall call, CancellationToken cancelled) => Ask<WriteResult>(call, cancelled);

    /// <summary>Answers as PEXPIRETIME does.</summary>
    internal Task<CommandOutcome> ReadExpiry(BucketKey key, CancellationToken cancelled) =>
        Ask<CommandOutcome>(new CommandCall(key, InvocationCodec.Encode(ExpiryOf(key)), _options.RequestTimeout), cancelled);

    /// <summary>Answers as GET and PEXPIRETIME do at one moment.</summary>
    internal Task<CommandOutcome> ReadWithExpiry(BucketKey key, CancellationToken cancelled) =>
        Run(key, Transaction.Of([], [new Invocation("GET", [key.Key.Memory]), ExpiryOf(key)]), Now + _options.RequestTimeout, cancelled);

    /// <summary>What became of the batch's one key; or null, and why. It can be sent again.</summary>
    internal async Task<(RestoreFate? Fate, string Problem)> Restore(BucketName bucket, RestoreBatch batch, CancellationToken cancelled)
    {
        var call = new CommandCall(new BucketKey(bucket, batch.Keys[0].Key), RestoreCodec.Encode(batch), _options.RequestTimeout);
        var outcome = await Ask<CommandOutcome>(call, cancelled);
        return (outcome.Unread.Span is [var fate] ? (RestoreFate)fate : null, outcome.Problem);
    }

    private static Invocation ExpiryOf(BucketKey key) => new("PEXPIRETIME", [key.Key.Memory]);
}
