using KvStore.Commands;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Wire;

namespace KvStore.Server.Keys;

/// <summary>Keys in strong buckets. Each operation is linearizable, or reports that it may not have taken effect.</summary>
internal sealed class StrongKeys(KeyValueGateway gateway, Func<Ring> ring) : IKeySpace
{
    /// <summary>The number of compare-and-set attempts under contention before the client gets TRYAGAIN.</summary>
    private const int MaxTries = 32;

    private static readonly Problem NoExpiry = Problem.Wrong(
        "keys of a strong bucket can expire only after all nodes have been updated. Nothing was changed. See kv status.");

    private static readonly Problem Contended = new(
        "TRYAGAIN", "other clients changed the key concurrently on every attempt; the change was not applied, try again");

    /// <summary>Reads the key. A hash, list, set or sorted set is returned without its members.</summary>
    public async Task<Outcome<KeyValue>> Read(BucketKey key, CancellationToken cancelled) =>
        await gateway.Ask(gateway.Register(key, new RegisterCommand.Get()), cancelled) switch
        {
            ClientProtocol.RegisterDone { Outcome: RegisterOutcome.Done done } => KeyValue.Of(done.Value),
            ClientProtocol.BadRequest { Met: { } met } =>
                new KeyValue(Exists: true, default, met.ExpiresAt, met.Version) { Type = met.Type },
            var answer => Problems.OfRegister(answer)!,
        };

    /// <summary>
    /// Runs the command on the key's leader once the cluster version allows it. Until then, it runs here as a read and a
    /// compare-and-set, which is retried on a conflict.
    /// </summary>
    public async Task<Outcome<Reply>> Run(BucketKey key, KeyCommand command, Invocation invocation, CancellationToken cancelled)
    {
        if (ring().Level >= ClusterVersion.Commands)
            return Problems.OfCommand(await gateway.Run(key, invocation, cancelled), command.IsRead);
        if (command.Access == AccessMode.Writes) return await Write(key, command, cancelled);
        if (!(await Read(key, cancelled)).TryGet(out var held, out var problem)) return problem;
        for (var i = 0; i < MaxTries; i++)
        {
            var decision = command.Run(held, gateway.CurrentContext());
            if (decision.Change is not { } change) return decision.Answer;
            var after = change.After(held);
            if (after.ExpiresAt != 0) return NoExpiry;
            var swap = new RegisterCommand.CompareAndSet(new RegisterExpectation.HasVersion(held.Version), after.BytesOrNull);
            var answer = await gateway.Ask(gateway.Register(key, swap), cancelled);
            if (answer is ClientProtocol.RegisterDone { Outcome: RegisterOutcome.Mismatch mismatch })
                held = KeyValue.Of(mismatch.Value);
            else return Problems.OfRegister(answer) is { } failed ? failed : decision.Answer;
        }
        return Contended;
    }

    private async Task<Outcome<Reply>> Write(BucketKey key, KeyCommand command, CancellationToken cancelled)
    {
        var decision = command.Run(KeyValue.Nothing, gateway.CurrentContext());
        if (decision.Change is not { } change) return decision.Answer;
        var after = change.After(KeyValue.Nothing);
        if (after.ExpiresAt != 0) return NoExpiry;
        RegisterCommand write = after.BytesOrNull is { } bytes ? new RegisterCommand.Put(bytes) : new RegisterCommand.Delete();
        return (await Do(key, write, cancelled)).Problem is { } problem ? problem : decision.Answer;
    }

    private async Task<Outcome<RegisterValue>> Do(BucketKey key, RegisterCommand command, CancellationToken cancelled)
    {
        var answer = await gateway.Ask(gateway.Register(key, command), cancelled);
        return answer is ClientProtocol.RegisterDone { Outcome: RegisterOutcome.Done done }
            ? done.Value
            : Problems.OfRegister(answer)!;
    }
}
