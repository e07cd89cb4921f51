using KvStore.Cli.Rows;
using KvStore.Client;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using KvStore.Core.Replication;

namespace KvStore.Cli.Exports;

/// <summary>
/// Gives keys the values of their rows. A write's request id is the import's session and the row's line, also after a resume. The store shows writes of
/// one id as one, so a write that only a dead node has makes no second sibling when that node is back. Any thread.
/// </summary>
internal sealed class ClusterWriter(KvClient client, Retries retries, ulong session, bool keepsExisting, CancellationToken cancelled)
{
    private readonly ClusterReader _reader = new(client, retries, cancelled);

    /// <returns>False where the key has a value, and keeps it.</returns>
    public async Task<bool> Write(BucketDefinition bucket, IReadOnlyList<Row> rows)
    {
        if (bucket.IsStrong) return await WriteStrong(bucket.Name, rows[0]);
        var found = await _reader.State(bucket, rows[0].Key);
        // A key that this import has begun is only completed: a sibling that was replaced now could not be written again under its id.
        var isBegun = Array.Exists(found.State!.Siblings.ToArray(), sibling => sibling.Request.Session == session);
        if (keepsExisting && found.IsFound && !isBegun) return false;
        foreach (var (index, row) in rows.Index())
        {
            var replaces = index == 0 && !isBegun;
            var call = new WriteCall(new BucketKey(bucket.Name, row.Key), row.Value, PutOptions.Default, ClusterReader.RequestTimeout)
            {
                Id = new RequestId(session, (ulong)row.Line),
                Mode = replaces && !keepsExisting ? WriteMode.Overwrite : WriteMode.WithContext,
                Context = replaces ? found.Context : CausalToken.None,
                ExpiresAt = row.ExpiresAt,
            };
            await retries.Until(() => client.Send(call, cancelled), written => written.Problem);
        }
        return true;
    }

    private async Task<bool> WriteStrong(BucketName bucket, Row row)
    {
        RegisterCommand command = keepsExisting
            ? new RegisterCommand.CompareAndSet(new RegisterExpectation.IsAbsent(), row.Value)
            : new RegisterCommand.Put(row.Value);
        var result = await retries.Until(
            () => client.Do(bucket, row.Key, command with { ExpiresAt = row.ExpiresAt }, cancelled),
            written => written.Status == StrongStatus.Mismatch ? "" : written.Problem);
        return result.IsDone;
    }
}
