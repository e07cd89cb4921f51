using KvStore.Ports.Keys;
using KvStore.Redis.Commands;

namespace KvStore.Ports.Transactions;

/// <summary>Runs the waiting commands of a lane of <see cref="CommandLanes"/> as one transaction.</summary>
internal interface ILaneRunner
{
    /// <summary>Returns the outcomes of the first calls. The others have not run.</summary>
    /// <param name="calls">The group.</param>
    /// <param name="extend">Adds the calls that have arrived meanwhile to the group.</param>
    Task<List<Outcome<Reply>>> Run(List<LaneCall> calls, Action extend);
}
