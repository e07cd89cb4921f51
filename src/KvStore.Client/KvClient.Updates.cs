using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Strings;
using KvStore.Transport;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client;

/// <summary>
/// Changes that depend on a key's current state. The key's leader decides them, which serializes concurrent clients.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The first parameter is a Key or a string, so no call is ambiguous.")]
public sealed partial class KvClient
{
    internal TimeSpan Now => _system.Scheduler.MonotonicClock;

    /// <summary>Explains a timeout of a client that has never reached a node; null once it has.</summary>
    private string? ConnectionProblem => _ring.Value is null ? _notConnected() : null;

    /// <summary>
    /// Adds to an integer stored as text, in any kind of bucket. A missing key counts as 0. The expiry is preserved.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="amount">The amount to add; may be negative.</param>
    /// <param name="options">The bucket and timeout.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be applied.</param>
    /// <exception cref="ArgumentException">The key or value is too large, or an unsupported option is set. Nothing was
    /// sent.</exception>
    public Task<IncrementResult> IncrementAsync(
        Key key, long amount = 1, PutOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (name, timeout) = TermsOf(key, options);
        if (options?.ExpiresAt is not null)
            throw new ArgumentException(
                "An increment keeps the key's expiry. Nothing was sent. Leave out ExpiresAt, or give a new key an expiry with "
                + "Bucket<long>().IncrementAsync and IncrementOptions.ExpiryIfNew.",
                nameof(options));
        return CallerContext.Without(async () =>
        {
            var increment = CheckedIncrement.Of(key.Span.ToArray(), amount, _ring.Value?.Level ?? 0);
            var sum = await Run(name, increment, Now + timeout, cancellationToken);
            return new IncrementResult
            {
                Status = sum.Status,
                Value = sum.Number,
                Attempts = sum.Attempts,
                Problem = sum.Problem,
            };
        });
    }

    /// <summary>The overload for strings, which are encoded as UTF-8.</summary>
    /// <inheritdoc cref="IncrementAsync(Key, long, PutOptions?, CancellationToken)"/>
    public Task<IncrementResult> IncrementAsync(
        string key, long amount = 1, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        IncrementAsync(KeyOf(key), amount, options, cancellationToken);

    /// <summary>Writes a value if the key has none. Otherwise returns <see cref="WriteStatus.Mismatch"/>.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="value">At most <see cref="KvClientOptions.MaxValueBytes"/>.</param>
    /// <param name="options">The bucket, expiry and timeout.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be applied.</param>
    /// <exception cref="ArgumentException">The key or value is too large, or an unsupported option is set. Nothing was
    /// sent.</exception>
    public Task<WriteResult> PutIfAbsentAsync(
        Key key, ReadOnlyMemory<byte> value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        WriteOnCondition(key, Checked(value), seen: null, options, cancellationToken);

    /// <summary>The overload for strings, which are encoded as UTF-8.</summary>
    /// <inheritdoc cref="PutIfAbsentAsync(Key, ReadOnlyMemory{byte}, PutOptions?, CancellationToken)"/>
    public Task<WriteResult> PutIfAbsentAsync(
        string key, string value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        PutIfAbsentAsync(KeyOf(key), BytesOf(value), options, cancellationToken);

    /// <summary>
    /// Writes a value if the key is unchanged since it was read. Otherwise returns <see cref="WriteStatus.Mismatch"/>.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="value">At most <see cref="KvClientOptions.MaxValueBytes"/>.</param>
    /// <param name="context">The causal context of the preceding read or write.</param>
    /// <param name="options">The bucket, expiry and timeout.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be applied.</param>
    /// <exception cref="ArgumentException">The key or value is too large, or an unsupported option is set. Nothing was
    /// sent.</exception>
    public Task<WriteResult> PutIfUnchangedAsync(
        Key key, ReadOnlyMemory<byte> value, CausalToken context, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        WriteOnCondition(key, Checked(value), context, options, cancellationToken);

    /// <summary>The overload for strings, which are encoded as UTF-8.</summary>
    /// <inheritdoc cref="PutIfUnchangedAsync(Key, ReadOnlyMemory{byte}, CausalToken, PutOptions?, CancellationToken)"/>
    public Task<WriteResult> PutIfUnchangedAsync(
        string key, string value, CausalToken context, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        PutIfUnchangedAsync(KeyOf(key), BytesOf(value), context, options, cancellationToken);

    /// <summary>
    /// Deletes a key if it is unchanged since it was read. Otherwise returns <see cref="WriteStatus.Mismatch"/>.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="context">The causal context of the preceding read or write.</param>
    /// <param name="options">The bucket and timeout.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be applied.</param>
    /// <exception cref="ArgumentException">The key or value is too large, or an unsupported option is set. Nothing was
    /// sent.</exception>
    public Task<WriteResult> DeleteIfUnchangedAsync(
        Key key, CausalToken context, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        WriteOnCondition(key, value: null, context, options, cancellationToken);

    /// <summary>The overload for strings, which are encoded as UTF-8.</summary>
    /// <inheritdoc cref="DeleteIfUnchangedAsync(Key, CausalToken, PutOptions?, CancellationToken)"/>
    public Task<WriteResult> DeleteIfUnchangedAsync(
        string key, CausalToken context, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        DeleteIfUnchangedAsync(KeyOf(key), context, options, cancellationToken);

    private (BucketKey Name, TimeSpan Timeout) TermsOf(Key key, PutOptions? options) =>
        options is null or { Quorum: null, Session: null }
            ? (NameOf(key, options?.Bucket), TimeoutOf(options?.Timeout))
            : throw new ArgumentException(
                "Increments and conditions use the bucket's quorums and do not support sessions. Nothing was sent. "
                + "Leave out Quorum and Session.",
                nameof(options));

    private Task<WriteResult> WriteOnCondition(
        Key key, ReadOnlyMemory<byte>? value, CausalToken? seen, PutOptions? options, CancellationToken cancelled)
    {
        var (name, timeout) = TermsOf(key, options);
        // 0 means no expiry, so a time at or before 1970 is sent as 1, which has already passed.
        var write = new WriteIf(value, options?.ExpiresAt is { } at ? Math.Max(1, at.ToUnixTimeMilliseconds()) : 0);
        if (options?.TimeToLive is { } life && _ring.Value is { } ring)
            write = write.Lasting((long)life.TotalMilliseconds, ring.Level);
        return CallerContext.Without(() => Perform(name, new ConditionalWrite(write, seen?.Bytes), Now + timeout, cancelled));
    }

    private async Task<WriteResult> Perform(BucketKey key, ConditionalWrite write, TimeSpan deadline, CancellationToken cancelled)
    {
        var attempts = 0;
        while (write.Outcome is null)
        {
            if (write.NeedsRead)
            {
                var found = await ReadState(key, write.NeedsRepair, deadline, cancelled);
                attempts += found.Attempts;
                if (found.Status == ReadStatus.WrongType) return Ended(WriteStatus.WrongType, found.Problem);
                if (found.State is null)
                    return Ended(WriteStatus.NotDone, $"The key could not be read, so it was not changed. {found.Problem}");
                write.OnRead(found.Context.Bytes, found.State, found.IsFound, _ring.Value!.Level);
                continue;
            }
            var written = await Run(key, write.Command.On(key.Key), deadline, cancelled);
            attempts += written.Attempts;
            if (written.Status != WriteStatus.Done) return Ended(written.Status, written.Problem);
            write.OnReply(written.Number);
        }
        return write.Outcome switch
        {
            ConditionalWrite.Result.Written =>
                Ended(WriteStatus.Done, "") with { Context = await ContextAfter(key, write.Command, deadline, cancelled) },
            ConditionalWrite.Result.Present =>
                Ended(WriteStatus.Mismatch, "The key has a value. Nothing was changed; read it and decide again."),
            ConditionalWrite.Result.Changed => Ended(
                WriteStatus.Mismatch,
                "The key has been written or deleted since it was read, or has expired. "
                + "Nothing was changed; read it and decide again."),
            _ => Ended(WriteStatus.NotDone, "The copies of the key did not agree in time. Nothing was changed. Try again."),
        };

        WriteResult Ended(WriteStatus status, string problem) =>
            new() { Status = status, Problem = problem, Attempts = attempts };
    }

    private async Task<CausalToken> ContextAfter(BucketKey key, WriteIf write, TimeSpan deadline, CancellationToken cancelled)
    {
        try
        {
            return write.Value is not null
                && await ReadState(key, repairs: false, deadline, cancelled) is { State: { } state } found
                && write.IsAllOf(state, WallMilliseconds)
                ? found.Context
                : CausalToken.None;
        }
        catch (ObjectDisposedException)
        {
            return CausalToken.None; // The write is done, and the caller must still receive that result.
        }
    }

    private async Task<ReadResult> ReadState(BucketKey key, bool repairs, TimeSpan deadline, CancellationToken cancelled) =>
        deadline - Now is { Ticks: > 0 } rest
            ? await Ask<ReadResult>(
                new ReadCall(key, new GetOptions { Monotonic = repairs }, rest) { WantsState = true }, cancelled)
            : new ReadResult { Status = ReadStatus.Timeout, Problem = ConnectionProblem ?? "The request timed out. Try again." };

    private async Task<CommandOutcome> Run(BucketKey key, Invocation invocation, TimeSpan deadline, CancellationToken cancelled)
    {
        var rest = deadline - Now;
        if (rest <= TimeSpan.Zero)
        {
            return ConnectionProblem is { } problem
                ? new CommandOutcome(WriteStatus.NotDone, problem)
                : CommandOutcome.Of(last: null, mayBeApplied: false, attempts: 0);
        }
        var call = new CommandCall(key, InvocationCodec.Encode(invocation), rest)
        {
            IsRead = ObjectCalls.OnlyReads(invocation),
            Name = invocation.Name,
        };
        return await Ask<CommandOutcome>(call, cancelled);
    }
}
