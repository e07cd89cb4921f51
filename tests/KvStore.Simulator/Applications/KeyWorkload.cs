using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>
/// Changes keys through the client. Each change sets a key of its own to 1, so the final value shows how often it was applied:
/// once if it was acknowledged, never if it was refused, and otherwise at most once. Every request must end by its timeout.
/// </summary>
internal sealed class KeyWorkload(World world) : IApplicationWorkload
{
    /// <summary>Allows for late timers.</summary>
    private static readonly TimeSpan Longest = KvClientOptions.Default.RequestTimeout + TimeSpan.FromMilliseconds(100);

    private readonly List<(ChangeKind Kind, WriteStatus Status)> _changes = [];
    private readonly Dictionary<Application, TimeSpan> _succeededAt = [];
    private readonly List<string> _violations = [];

    public int Operations => _changes.Count(change => change.Status == WriteStatus.Done);

    public static BucketName BucketOf(ChangeKind kind) =>
        kind is ChangeKind.Put or ChangeKind.Increment ? BucketName.Default : RegisterClients.Bucket;

    public static async Task<WriteStatus> Change(KvClient client, ChangeKind kind, string key) => kind switch
    {
        ChangeKind.Put => (await client.OverwriteAsync(key, "1")).Status,
        ChangeKind.CompareAndSet => (await client.Strong(BucketOf(kind)).CompareAndSetAsync(key, 0, "1")).Status switch
        {
            StrongStatus.Done => WriteStatus.Done,
            StrongStatus.Unknown => WriteStatus.Unknown,
            _ => WriteStatus.NotDone,
        },
        _ => (await client.IncrementAsync(key, 1, new PutOptions { Bucket = BucketOf(kind) })).Status,
    };

    /// <summary>Returns a key's value, which is "0" if it is absent, or the reason why it cannot be read.</summary>
    public static async Task<string> Read(KvClient client, ChangeKind kind, string key)
    {
        if (BucketOf(kind) != BucketName.Default)
        {
            var strong = await client.Strong(BucketOf(kind)).GetAsync(key);
            return strong.IsDone ? strong.Text ?? "0" : strong.Problem;
        }
        // A repeated put can have two versions with one value (docs/internals/leaders.md).
        var read = await client.GetAsync(key);
        var values = read.Siblings.Select(value => System.Text.Encoding.UTF8.GetString(value.Span)).DefaultIfEmpty("0");
        return read.IsKnown ? string.Join(" and ", kind == ChangeKind.Put ? values.Distinct() : values) : read.Problem;
    }

    public async Task Run(Application application, CancellationToken stopped)
    {
        for (; !stopped.IsCancellationRequested; await application.Idle(TimeSpan.FromMilliseconds(600)))
        {
            var kind = (ChangeKind)application.Process.Random.Next(Enum.GetValues<ChangeKind>().Length);
            var number = _changes.Count;
            var began = world.Now - application.Paused;
            _changes.Add((kind, WriteStatus.Unknown));
            var status = await RequestObserver.Observe(Change(application.Client, kind, $"k{number}"));
            _changes[number] = (kind, status);
            if (status == WriteStatus.Done) _succeededAt[application] = world.Now;
            if (world.Now - application.Paused - began is var took && took > Longest)
                _violations.Add($"late result: {kind} of k{number} took {took}");
        }
    }

    public bool HasProgressed(Application application, TimeSpan since) => _succeededAt.GetValueOrDefault(application) > since;

    public async Task<IEnumerable<string>> Check(Application reader)
    {
        foreach (var chunk in _changes.Index().Chunk(32))
            await Task.WhenAll(chunk.Select(change => Verify($"k{change.Index}", change.Item.Kind, change.Item.Status)));
        return _violations;

        async Task Verify(string key, ChangeKind kind, WriteStatus status)
        {
            var value = await Read(reader.Client, kind, key);
            if ((status, value)
                is not ((WriteStatus.Done, "1") or (WriteStatus.NotDone, "0") or (WriteStatus.Unknown, "0" or "1")))
                _violations.Add($"wrong outcome: {kind} of {key} was {status}, and its value is {value}");
        }
    }
}
