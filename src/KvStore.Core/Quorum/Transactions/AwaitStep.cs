using KvStore.Core.Calls;
using KvStore.Core.Clocks;

namespace KvStore.Core.Transactions;

/// <summary>The call of a <see cref="ReleaseWait"/>. It changes nothing, and runs once its key is free. Immutable.</summary>
/// <param name="isWrite">Whether a plain write waits for it, and not a plain read.</param>
internal sealed class AwaitStep(bool isWrite) : IKeyFunction
{
    public bool MayStoreValue => false;

    public bool OnlyReads => true;

    /// <summary>The leader may be the only one with a part's result, and a read that has waited does not wait again.</summary>
    public bool ReplicatesUnchangedKeys => !isWrite;

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time) =>
        StepResult.Encode(StepOutcome.Released);
}
