using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Strings;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>
/// HTTP operations that run on a key's leader, which serializes them: increments, and conditional writes outside strong buckets.
/// Thread-safe.
/// </summary>
internal sealed class KeyUpdates(KeyValueGateway gateway, Func<Ring> ring)
{
    /// <summary>The problem code for a value that the command cannot operate on.</summary>
    public const string Unfit = "UNFIT";

    private static readonly Problem NoNumbers = Problem.Wrong(
        "a write with a condition uses the bucket's quorum. Nothing was changed. Leave out n, w, pw, dw, sloppy and strict");

    private static readonly Problem Present = new(
        "MISMATCH", "the key has a value; nothing was changed, read it and decide again");

    private static readonly Problem Changed = new(
        "MISMATCH",
        "the key has been written or deleted since it was read, or has expired; nothing was changed, read it and decide again");

    private static readonly Problem Unsettled = new(
        "TRYAGAIN", "the copies of the key did not agree in time; nothing was changed, try again");

    /// <summary>Increments the key and returns the new value.</summary>
    public Task<Outcome<long>> Increment(BucketKey key, long amount, VersionOptions options, CancellationToken cancelled) =>
        Run(key, CheckedIncrement.Of(key.Key.Memory, amount, ring().Level), options.Budget ?? gateway.MaxBudget, cancelled);

    /// <summary>
    /// Writes if the key still matches the options' context or, without a context, if it has no value. A null value deletes.
    /// </summary>
    public async Task<Outcome<Versions>> Write(
        BucketKey key, ReadOnlyMemory<byte>? value, VersionOptions options, CancellationToken cancelled)
    {
        if (options.Quorum is not null) return NoNumbers;
        var expected = options.Context.IsEmpty ? default(ReadOnlyMemory<byte>?) : options.Context;
        var command = new WriteIf(value, options.ExpiresAt).Lasting(options.TimeToLive, ring().Level);
        var write = new ConditionalWrite(command, expected);
        var began = gateway.Time.GetTimestamp();
        while (write.Outcome is null)
        {
            if (write.NeedsRead)
            {
                if (!(await Read(key, write.NeedsRepair, Rest(), cancelled)).TryGet(out var found, out var unread))
                    return unread with { Text = $"{unread.Text}; nothing was changed" };
                var readAt = found.Time > 0 ? found.Time : gateway.Now;
                var current = KeyValue.Of(found.State, options.Bucket.Conflicts, readAt, out _);
                if (current.Type != ObjectType.Bytes) return Problem.NoValue(current.Type);
                write.OnRead(found.Context, found.State, current.Exists || current.HasHiddenValue, ring().Level);
            }
            else if ((await Run(key, write.Command.On(key.Key), Rest(), cancelled)).TryGet(out var reply, out var problem))
                write.OnReply(reply);
            else return problem;
        }
        return write.Outcome switch
        {
            ConditionalWrite.Result.Written =>
                new Versions([], await ContextAfter(key, write.Command, Rest(), cancelled), Version: null, default),
            ConditionalWrite.Result.Present => Present,
            ConditionalWrite.Result.Changed => Changed,
            _ => Unsettled,
        };

        TimeSpan Rest() => (options.Budget ?? gateway.MaxBudget) - gateway.Time.GetElapsedTime(began);
    }

    private async Task<ReadOnlyMemory<byte>> ContextAfter(
        BucketKey key, WriteIf write, TimeSpan within, CancellationToken cancelled) =>
        write.Value is not null && (await Read(key, repairs: false, within, cancelled)).TryGet(out var found, out _)
        && write.IsAllOf(found.State, Math.Max(found.Time, gateway.Now))
            ? found.Context
            : default;

    private async Task<Outcome<ClientProtocol.GetDone>> Read(
        BucketKey key, bool repairs, TimeSpan within, CancellationToken cancelled)
    {
        if (within <= TimeSpan.Zero) return Problems.OfRead(null);
        var answer = await gateway.Ask(
            gateway.Get(key) with { Budget = within, Monotonic = repairs, WantsContext = true }, cancelled);
        return answer is ClientProtocol.GetDone { Result: GetResult.Done } done ? done : Problems.OfRead(answer);
    }

    private async Task<Outcome<long>> Run(BucketKey key, Invocation invocation, TimeSpan within, CancellationToken cancelled)
    {
        if (within <= TimeSpan.Zero) return Unsettled;
        if (!Problems.OfCommand(await gateway.Run(key, invocation, within, cancelled), onlyReads: false)
            .TryGet(out var answer, out var problem))
            return problem;
        if (answer is Reply.Error { Code: ObjectCalls.WrongType }) return Problem.NoValue(type: null);
        return answer is Reply.Error wrong
            ? new Problem(Unfit, $"{wrong.Text}. Nothing was changed. Read the key")
            : ((Reply.Integer)answer).Value;
    }
}
