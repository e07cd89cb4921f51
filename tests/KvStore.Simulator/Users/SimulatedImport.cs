using System.Text;
using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Expectations;
using KvStore.Transfer;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Simulator.Users;

/// <summary>
/// Writes keys with the code of <c>kv import</c>: a few one by one, and more in the batches of a large import. It gives up at the
/// first failure, because an import waits in real time between its attempts.
/// </summary>
internal sealed class SimulatedImport(Application application, BucketName name) : IUserPort
{
    private const int BatchedFromKeys = 4;

    public string Name => "import";

    public bool ChoosesNode => true;

    public IReadOnlyList<Verb> Verbs { get; } = [Verb.Import];

    public async Task<UserReply> Send(int node, IReadOnlyList<UserRequest> requests)
    {
        var ring = await application.Client.GetRingAsync();
        var bucket = ring.Buckets.Find(name)!;
        var session = application.Process.Random.NextUInt64() | 1;
        var writer = new ClusterWriter(
            application.Client, new RetryPolicy(TimeSpan.Zero, CancellationToken.None), session, keepsExisting: false,
            isAdmin: true, CancellationToken.None);
        var entries = requests.Select(EntryOf).ToList();
        try
        {
            if (entries.Count < BatchedFromKeys) await Task.WhenAll(entries.Select(entry => writer.Write(bucket, entry)));
            else
            {
                var keys = entries.Select(entry => (bucket, writer.KeyOf(bucket, entry)));
                await new ImportBatches(ring, writer.WriteBatch).Write(keys);
            }
            return UserReply.Acknowledged;
        }
        catch (TransferAbortedException problem)
        {
            return UserReply.Unknown(problem.Message);
        }
    }

    private ImportEntry EntryOf(UserRequest request, int index)
    {
        var expiresAt = (application.Process.UtcNow + request.TimeToLive)?.ToUnixTimeMilliseconds() ?? 0;
        var row = new FileRow(name, Key.Of(request.Key), Encoding.UTF8.GetBytes(request.Value!), expiresAt) { Line = index + 1 };
        return new ImportEntry(name, [row]);
    }
}
