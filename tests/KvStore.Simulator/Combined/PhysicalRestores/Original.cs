using KvStore.Backups.Full;
using KvStore.Simulator.Restoring;

namespace KvStore.Simulator.Combined.PhysicalRestores;

/// <summary>What is known of the cluster that a <see cref="RestoredCluster"/> starts from.</summary>
/// <param name="Testbed">The cluster, whose run has ended.</param>
/// <param name="Backup">Its continuous backup.</param>
/// <param name="History">Its postings.</param>
/// <param name="Places">Where they were written.</param>
/// <param name="Issued">What it has issued after the end of the backup.</param>
internal sealed record Original(
    Testbed Testbed, BackupFolder Backup, PostingHistory History, PostingPlaces Places, IssuedNumbers Issued);
