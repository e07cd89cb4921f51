using KvStore.Core.Overload;
using KvStore.Node.Overload;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Paces the scripts without keys, which run at their port. While evaluations are costly, they run one at a time with a pause in
/// between, so that the node keeps answering its peers. Thread-safe.
/// </summary>
internal sealed class LocalEvaluations(AdmissionGate? gate, CommandMeter meter, TimeProvider time)
{
    /// <summary>Evaluations are cheap if this many fit into a tick of the meter.</summary>
    private const int CheapRoom = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);

    private Task _latest = Task.CompletedTask;

    /// <summary>Returns null, and evaluates nothing, if no turn has come in time.</summary>
    public async ValueTask<T?> Run<T>(Func<T> evaluate)
        where T : class
    {
        if (gate is null) return evaluate();
        var began = gate.Now;
        if (meter.Room() >= CheapRoom && meter.TryBegin(meter.Spent(began), began)) return Finish();
        var turn = new TaskCompletionSource();
        await Interlocked.Exchange(ref _latest, turn.Task);
        try
        {
            await time.Delay(Pause, CancellationToken.None);
            return gate.Now - began < gate.LongWait && meter.TryBegin(spentAtStart: null, began = gate.Now) ? Finish() : null;
        }
        finally
        {
            turn.SetResult();
        }

        T Finish()
        {
            try
            {
                return evaluate();
            }
            finally
            {
                meter.End(began, gate.Now);
            }
        }
    }
}
