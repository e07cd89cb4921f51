using KvStore.Client.Journals;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.SortedRows;
using KvStore.Node.Accounts;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Wire;

namespace KvStore.Http.Journals;

/// <summary>
/// One request's access to the event journals. Its failures are <see cref="JournalException"/>s. Thread-safe.
/// <para>Invariants: (1) the right to the whole bucket is checked before it is looked up; (2) it creates no journal.</para>
/// </summary>
internal sealed class JournalSession(KeySpaces spaces, Login login, CancellationToken cancelled)
{
    public KeySpaces Spaces => spaces;

    public TimeProvider Time => spaces.Gateway.Time;

    /// <summary>Returns the journals that the account may read.</summary>
    public async Task<List<JournalReader>> All()
    {
        var buckets = spaces.Ring.Buckets;
        var found = new List<JournalReader>();
        var readable = buckets.Definitions.Concat(buckets.Implicit).OrderBy(bucket => bucket.Name.Value, StringComparer.Ordinal)
            .Where(bucket => login.Rights.Allows(Access.ToJournal(Role.Read, bucket.Name)));
        foreach (var wave in readable.Chunk(32)) found.AddRange((await Task.WhenAll(wave.Select(Find))).OfType<JournalReader>());
        return found;
    }

    public async Task<JournalReader> Open(string bucket)
    {
        if (!BucketName.TryCreate(bucket, out var name, out var wrong)) throw JournalException.Wrong(wrong);
        if (Problem.Denied(login.Refusal(Access.ToJournal(Role.Read, name))) is { } denied)
            throw new JournalException(denied);
        return await Find(spaces.Ring.Buckets.Find(name)) ?? throw new JournalException(new Problem(
            JournalException.Missing, $"There is no journal in bucket '{name}'. kv journal list shows the journals."));
    }

    public Task<ReadOnlyMemory<byte>> Send(SortedRequest request) => Send(request.PartitionKey, request);

    public Task<ReadOnlyMemory<byte>> Send(PartitionId partition, RowRequest request) =>
        Send(PartitionKeys.Of(partition, spaces.Ring.PartitionCount), request);

    public Task Pause(TimeSpan time) => time > TimeSpan.Zero ? Time.Delay(time, cancelled) : Task.CompletedTask;

    private async Task<JournalReader?> Find(BucketDefinition? bucket)
    {
        if (bucket is not { IsStrong: true, Name.IsReserved: false } || !spaces.Of(bucket.Name).TryGet(out var keys, out _))
            return null;
        var marker = await keys.Read(new BucketKey(bucket.Name, JournalLayout.MarkerKey), cancelled);
        if (!marker.TryGet(out var held, out var problem))
            return problem.Type is null ? throw JournalException.Unavailable(problem.Cause) : default(JournalReader);
        return JournalLayout.Parse(held.Bytes.Span) is { } layout
            ? new JournalReader(bucket.Name, layout, request => Send(request with { BucketEpoch = bucket.CreatedAt }))
            : null;
    }

    private async Task<ReadOnlyMemory<byte>> Send(BucketKey key, RowRequest request) =>
        await spaces.Gateway.RunOnRows(key, request, cancelled) switch
        {
            ClientProtocol.CommandDone { Result: RequestResult.Done } done => done.Answer,
            ClientProtocol.CommandDone failed => throw JournalException.Unavailable(Problems.Why(failed.Failure)),
            var other => throw JournalException.Unavailable(Problems.OfRead(other).Cause),
        };
}

/// <summary>Ends a request on a journal.</summary>
internal sealed class JournalException(Problem problem) : Exception(problem.Text)
{
    /// <summary>The code for a journal or a persistence id that does not exist.</summary>
    public const string Missing = "MISSING";

    public Problem Problem => problem;

    public static JournalException Wrong(string what) => new(Problem.Wrong($"{what} Nothing was done."));

    public static JournalException Unavailable(string why) =>
        new(new Problem("TRYAGAIN", $"The journal is unavailable: {why}; nothing was changed. Try again."));
}
