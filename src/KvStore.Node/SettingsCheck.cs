using Akka.Event;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Storage;

namespace KvStore.Node;

/// <summary>
/// Keeps a node from starting with settings that its cluster would ignore. Owned by the node's supervisor.
/// <para>Invariant: a start that is refused records nothing, so the next one is refused too.</para>
/// </summary>
internal sealed class SettingsCheck(NodeContext node, ILoggingAdapter log)
{
    private const string RackPath = "kv-store.node.rack";

    private ClusterSettings Cluster => node.Settings.Cluster;

    private string RackLine => $"{RackPath}={Cluster.Rack}";

    /// <summary>Checks a founder before it creates its data. Only the member list gives it a rack.</summary>
    /// <exception cref="SettingsException">The list has another rack for it.</exception>
    public static void CheckFounder(NodeSettings settings)
    {
        var rack = settings.Cluster.Rack;
        var listed = settings.Cluster.Members.FirstOrDefault(member => member.Id == settings.Id);
        if (listed is null || rack.Length == 0 || listed.Rack == rack) return;
        throw new SettingsException(
            [$"{RackPath}: is {rack}, but a founder takes its rack from kv-store.cluster.members. "
                + $"End this node's entry there with /{rack} on every founder, or remove the setting"]);
    }

    /// <summary>Returns why the node must not start with this ring, or null. It logs the allowed conflicts.</summary>
    public string? Refusal(Ring ring)
    {
        // Only the last start's settings tell an edit from a later change of the cluster, which is no mistake.
        var accepted = ReadAccepted();
        var refusal = FoundingSettings.Refusal(node.Settings, ring, node.First) ?? CheckRack(ring, accepted)
            ?? (accepted is null ? null : FoundingSettings.RefusalOfEdits(node.Settings, ring, accepted));
        if (refusal is not null) return refusal;
        if (ring.Contains(node.Self.Id) && FoundingSettings.Warning(node.Settings, ring) is { } warning)
            log.Warning("{Warning}", warning);
        string[] lines = [.. FoundingSettings.Lines(node.Settings, ring), RackLine];
        if (accepted?.SequenceEqual(lines) != true) Accept(lines);
        return null;
    }

    private string? CheckRack(Ring ring, string[]? accepted)
    {
        // An existing cluster turns on zones before its nodes are replaced. The pod logs its own warning.
        if (Cluster.Rack.Length == 0 || Cluster.RackFollowsZone) return null;
        if (ring.Member(node.Self.Id) is not { } member || member.Rack == Cluster.Rack) return null;
        var joined = member.Rack.Length == 0 ? "without a rack" : $"with the rack {member.Rack}";
        var conflict = $"{RackPath} is {Cluster.Rack}, but this node has joined {joined}, and a member's rack cannot change.";
        const string advice = "Remove the setting. To move the node, replace it by a new one in that rack (kv replace).";

        // A backup may be restored to other racks, and an existing founder may have had the setting from its first start.
        var mayHaveBegunSo = RestoredRing.IsRestored(ring.Cluster) || (Cluster.Members.Count > 0 && member.Rack.Length == 0);
        var isEdited = accepted is null ? !mayHaveBegunSo : !accepted.Contains(RackLine);
        if (isEdited) return $"{conflict} This node stops, and its data is intact. {advice}";
        log.Warning("{Conflict} {Advice}", conflict, advice);
        return null;
    }

    private string[]? ReadAccepted()
    {
        try
        {
            return node.Disk.Data.AcceptedSettings?.Split('\n');
        }
        catch (StorageException failure)
        {
            log.Warning("The settings of the last start cannot be read, and are not compared: {Cause}", failure.Message);
            return null;
        }
    }

    /// <summary>A node with a full disk must still start, to serve reads and deletes.</summary>
    private void Accept(string[] lines)
    {
        try
        {
            node.Disk.Data.AcceptSettings(string.Join('\n', lines));
        }
        catch (StorageException failure)
        {
            log.Warning("The settings of this start were not recorded: {Cause}", failure.Message);
        }
    }
}
