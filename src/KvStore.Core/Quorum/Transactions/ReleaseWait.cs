using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>Waits at a key's leader until the reservations that the key has now have ended.</summary>
internal sealed class ReleaseWait(BucketKey key, bool isWrite, TimeSpan deadline) : IStepSequence
{
    public bool IsReleased { get; private set; }

    public void Start(TimeSpan now, List<StepRequest> requests) => requests.Add(
        new StepRequest(key, new TransactionStep(isWrite ? StepKind.AwaitWrite : StepKind.AwaitRead, RequestId.None), deadline));

    public void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests) =>
        IsReleased = result.HasRun;
}
