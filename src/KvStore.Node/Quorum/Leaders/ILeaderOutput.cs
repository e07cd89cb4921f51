using KvStore.Core.Coordination;
using KvStore.Core.Placement;
using KvStore.Node.Coordination;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>
/// Collects what a coordinator's leaders start during one loop iteration. The replicas receive the commits of parts first, then
/// the plain writes, and then the batches of commands.
/// </summary>
internal interface ILeaderOutput
{
    void AddCommit(PreferenceList preferenceList, BatchProtocol.PartCommit commit);

    void AddWrite(PreferenceList preferenceList, Quorum quorum, in QuorumWrite.Write write);

    void AddCommands(QuorumBatch commands);
}
