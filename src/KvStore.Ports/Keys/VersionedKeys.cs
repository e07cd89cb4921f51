using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>
/// Versioned access to keys in any bucket: all siblings and their context, or a strong key's value and version. Thread-safe.
/// </summary>
internal sealed class VersionedKeys(KeyValueGateway gateway)
{
    private static readonly Problem NoContext = Problem.Wrong(
        "the keys of a strong bucket have versions and no contexts. Nothing was done. Read the key, and write with its version.");

    private static readonly Problem NoExpectation = Problem.Wrong(
        "VERSION is for strong buckets; this one has contexts. Nothing was done.");

    public async Task<Outcome<Versions>> Read(BucketKey key, VersionOptions options, CancellationToken cancelled)
    {
        if (options.Bucket.IsStrong) return await Do(key, new StrongOperation.Get(), options, cancelled);
        var get = gateway.Get(key) with { Quorum = options.Quorum, Monotonic = options.IsMonotonic, WantsContext = true };
        var answer = await gateway.Ask(get with { Budget = options.Budget ?? get.Budget }, cancelled);
        if (answer is not ClientProtocol.GetDone { Result: GetResult.Done } done) return Problems.OfRead(answer);
        var shown = SiblingView.Shown(done.State, options.Bucket.Conflicts, gateway.Now);
        if (shown is [{ Type: not ObjectType.Bytes } head]) return Problem.NoValue(head.Type);
        return new Versions([.. shown.Select(version => version.Value)], done.Context, Version: null, done.Tally);
    }

    /// <summary>Writes the value; null deletes.</summary>
    public async Task<Outcome<Versions>> Write(
        BucketKey key, ReadOnlyMemory<byte>? value, VersionOptions options, CancellationToken cancelled)
    {
        if (options.Bucket.IsStrong)
        {
            if (!options.Context.IsEmpty) return NoContext;
            return await Do(key, CommandOf(value, options.Expected) with { ExpiresAt = options.ExpiresAt }, options, cancelled);
        }
        if (options.Expected is not null) return NoExpectation;

        // An lww bucket would take the empty context for none, and delete a value that was written after the read.
        if (value is null && options.SawNothing) return new Versions([], default, Version: null, default);
        var put = gateway.Put(key, value) with
        {
            Quorum = options.Quorum,
            Mode = options.Overwrites ? WriteMode.Overwrite : WriteMode.WithContext,
            Context = options.Context,
            ExpiresAt = options.ExpiresAt,
            HasRelativeExpiry = options.HasRelativeExpiry,
            WantsContext = true,
            ReplacesObjects = false,
        };
        var answer = await gateway.Ask(put with { Budget = options.Budget ?? put.Budget }, cancelled);
        // A write that replaces nothing adds another sibling each time it is repeated.
        var isRepeatable = value is null || options.Overwrites || !options.Context.IsEmpty;
        if (Problems.OfWrite(answer, isRepeatable) is { } failed) return failed;
        var done = (ClientProtocol.PutDone)answer!;
        return new Versions([], done.Context, Version: null, done.Tally);
    }

    private static StrongOperation CommandOf(ReadOnlyMemory<byte>? value, StrongExpectation? expected) =>
        (expected, value) switch
        {
            ({ } known, _) => new StrongOperation.CompareAndSet(known, value),
            (null, { } bytes) => new StrongOperation.Put(bytes),
            _ => new StrongOperation.Delete(),
        };

    private async Task<Outcome<Versions>> Do(
        BucketKey key, StrongOperation command, VersionOptions options, CancellationToken cancelled)
    {
        var request = gateway.Strong(key, command) with { HasRelativeExpiry = options.HasRelativeExpiry };
        var answer = await gateway.Ask(request with { Budget = options.Budget ?? request.Budget }, cancelled);
        if (answer is ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Mismatch mismatch })
            return new Problem(
                "MISMATCH", $"the key has version {mismatch.Value.Version}; nothing was changed, read it and decide again");
        if (answer is null && command is StrongOperation.Get) return Problems.OfRead(answer);
        if (Problems.OfStrong(answer) is { } failed) return failed;
        var done = (StrongOutcome.Done)((ClientProtocol.StrongKeyDone)answer!).Outcome;
        return new Versions(done.Value.Data is { } bytes ? [bytes] : [], default, done.Version, default!);
    }
}
