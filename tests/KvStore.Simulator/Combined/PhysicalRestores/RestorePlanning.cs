using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Placement;
using KvStore.Simulator.Combined.Faults;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Combined.PhysicalRestores;

/// <summary>Plans a physical restore with the code of <c>kv restore --write-plan</c>.</summary>
internal static class RestorePlanning
{
    /// <summary>Surveys a moment, sometimes without the copy of one node.</summary>
    /// <exception cref="BackupException">Nodes cannot start from that moment.</exception>
    public static async Task<PhysicalSurvey> Survey(Original original, DateTimeOffset moment, SimulationRandom random)
    {
        var cut = ChosenCut.Of(original.Backup, original.Backup.ReadCatalog(), moment);

        // As among the faults, only one node loses data.
        var hasLostData = original.Testbed.Mix.Faults.Any(fault => fault is FaultKind.LostDisk or FaultKind.Damage);
        if (hasLostData || random.Chance(0.5)) return await Run(cut);
        var missing = cut.Plan.Nodes[random.Next(cut.Plan.Nodes.Count)];
        try
        {
            return await Run(cut with { Plan = cut.Plan with { Nodes = [.. cut.Plan.Nodes.Where(node => node != missing)] } });
        }
        catch (BackupException)
        {
            // The backup already lacked a copy.
            return await Run(cut);
        }

        Task<PhysicalSurvey> Run(ChosenCut one) =>
            PhysicalSurvey.Run(original.Backup, one, scratch: null, CancellationToken.None);
    }

    /// <summary>Returns the plan for some nodes, as they would read it from its file.</summary>
    public static PhysicalPlan PlanFor(SimulatedCluster nodes, PhysicalSurvey survey, SimulationRandom random)
    {
        var addresses = Enumerable.Range(0, nodes.Count).ToDictionary(nodes.Id, nodes.Address);
        var plan = survey.PlanAt(survey.Members.Select(member => addresses[member.Id]));

        // The product's cluster id does not follow from the seed.
        var ring = RestoredRing.Of(survey.Saved, RestoredRing.NewClusterId(random.NextUInt64()), addresses);
        return ManifestFile.ReadPlan("plan.json", ManifestFile.Write(plan with { Ring = WireCodec.EncodeRing(ring) }));
    }
}
