using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;

namespace KvStore.Listeners.Keys;

/// <summary>Runs a command atomically on all its keys, on their common leader. Thread-safe.</summary>
internal sealed class MultiKeyRunner(KeyValueGateway gateway, Func<Ring> ring)
{
    /// <summary>Begins with Redis Cluster's message, which clients recognize.</summary>
    private const string Apart = "Keys in request don't hash to the same slot. Nothing was done.";

    public static readonly Problem InTwoBuckets = new("CROSSSLOT", $"{Apart} Watch and change keys of one bucket.");

    public static readonly Problem TooMany = Problem.Wrong(
        $"at most {CommandBatch.MaxKeys} keys can be processed atomically; nothing was done. Use fewer keys at a time.");

    public static readonly Problem TooLong = Problem.Wrong(
        $"an atomic operation can have at most {CommandLimits.MaxAtomicBytes} bytes; nothing was done. Send less at a time.");

    /// <summary>Runs the command. One without keys has no leader and runs on this node.</summary>
    public async Task<Outcome<Reply>> Run(
        BucketDefinition bucket, Command command, Invocation invocation, CancellationToken cancelled)
    {
        if (Refuses(bucket, command, invocation) is { } problem) return problem;
        if (command.KeysIn(invocation).FirstOrDefault() is not { IsEmpty: false } first)
            return new KeyValues().Run(command, invocation, gateway.CurrentContext());
        return Problems.OfCommand(
            await gateway.Run(new BucketKey(bucket.Name, Key.Create(first)), invocation, cancelled), command.IsRead);
    }

    /// <summary>Returns the reason why the command cannot run atomically, or null if it can.</summary>
    private Problem? Refuses(BucketDefinition bucket, Command command, Invocation invocation)
    {
        var (first, count) = (default(Key), 0);
        foreach (var name in command.KeysIn(invocation).Distinct(BytesComparer.Instance))
        {
            if (!Key.TryCreate(name, out var key, out var wrong)) return Problem.Wrong($"{wrong} Nothing was changed.");
            if (++count == 1) first = key;
            else if (HasRegisters(bucket) || !bucket.KeepsTogether(first, key))
                return new Problem("CROSSSLOT", $"{Apart} {Advice(bucket)}");
            else if (count > CommandBatch.MaxKeys) return TooMany;
        }
        return InvocationCodec.MaxSize(invocation) > CommandLimits.MaxAtomicBytes ? TooLong : null;
    }

    private bool HasRegisters(BucketDefinition bucket) => bucket.IsStrong && ring().LogsSince is null;

    private string Advice(BucketDefinition bucket) =>
        HasRegisters(bucket) ? "Until all nodes are upgraded, a command, a transaction or a script has one strong key."
        : bucket.Placement == KeyPlacement.Tag ? "Give the keys the same {tag}."
        : $"Bucket '{bucket.Name}' places each key independently. Use a bucket that places keys by their {{tag}}.";
}
