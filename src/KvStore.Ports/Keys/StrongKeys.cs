using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>Keys in strong buckets. Each operation is linearizable, or reports that it may not have taken effect.</summary>
internal sealed class StrongKeys(KeyValueGateway gateway) : IKeySpace
{
    /// <summary>Reads the key. A hash, list, set or sorted set is returned without its members.</summary>
    public async Task<Outcome<KeyValue>> Read(BucketKey key, CancellationToken cancelled) =>
        await gateway.Ask(gateway.Strong(key, new StrongOperation.Get()), cancelled) switch
        {
            ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Done done } => KeyValue.Of(done.Value),
            ClientProtocol.BadRequest { Mismatch: { } typeMismatch } =>
                new KeyValue(Exists: true, default, typeMismatch.ExpiresAt, typeMismatch.Version) { Type = typeMismatch.Type },
            var answer => Problems.OfStrong(answer)!,
        };

    /// <summary>Runs the command on the key's leader.</summary>
    public void Start(BucketKey key, KeyCommand command, Invocation invocation, IKeyCaller caller, CancellationToken cancelled) =>
        gateway.Send(key, invocation, new LeaderRequest(caller, command.IsRead), cancelled);
}
